//go:build unix

package program

import "syscall"

func makePipe(path string) error { return syscall.Mkfifo(path, 0o600) }

// rawPipe has both ends of a named pipe, and never blocks. An os.File would wait until the pipe is ready.
type rawPipe int

func openRawPipe(path string) (rawPipe, error) {
	fd, err := syscall.Open(path, syscall.O_RDWR|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	return rawPipe(fd), err
}

// read returns zero if the pipe is empty.
func (p rawPipe) read(into []byte) int {
	n, _ := syscall.Read(int(p), into)
	return max(0, n)
}

// write returns zero if the pipe is full.
func (p rawPipe) write(data []byte) int {
	n, _ := syscall.Write(int(p), data)
	return max(0, n)
}

func (p rawPipe) close() { _ = syscall.Close(int(p)) }
