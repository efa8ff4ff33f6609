package program

import "bytes"

// maxLineBytes bounds the memory for a program that writes no line break.
const maxLineBytes = 16 << 20

// lines is a writer that passes on whole lines, so that the two streams of a process never cut each other's secrets.
type lines struct {
	// emit gets each line with its line break, which only the last line and the parts of a huge one lack. It must not keep the bytes.
	emit    func(line []byte)
	partial []byte
}

func (l *lines) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		l.partial = append(l.partial, part...)
		if part[len(part)-1] == '\n' || len(l.partial) > maxLineBytes {
			l.flush()
		}
	}
	return len(p), nil
}

func (l *lines) flush() {
	if len(l.partial) > 0 {
		l.emit(l.partial)
		l.partial = l.partial[:0]
	}
}
