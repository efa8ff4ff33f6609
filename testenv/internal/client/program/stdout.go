package program

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/platform"
)

const (
	// readInterval is the pause between two reads of an empty pipe.
	readInterval = 10 * time.Millisecond
	// maxRounds limits the reads that try to empty the pipe of a process that never stops writing.
	maxRounds = 32
	// maxEarlyBytes limits the lines that are kept for [Stdout.Follow].
	maxEarlyBytes = 1 << 20
	// assumeHeldAfter is the time after which a write counts as held although the system does not show one. A process that
	// waits for the pipe in an event loop has none.
	assumeHeldAfter = time.Second
)

// filler is at least as large as a pipe. It consists of NUL bytes, which are removed from the output.
var filler = make([]byte, 1<<20)

// Stdout is the standard output of a program's processes. It is safe for concurrent use.
//
// It is also a valve. A write that has succeeded must count, so Stdout cannot hold back what it reads. It fills the pipe
// instead, which blocks the next write.
type Stdout struct {
	mu sync.Mutex
	// pipe is nil between two processes.
	pipe *stdoutPipe
	// closedAt is zero while the valve is open.
	closedAt time.Time
	// followers has the lines that each caller of Follow has not taken yet.
	followers []*[]string
	// early has the first lines, and earlyBytes is the size of all lines so far.
	early      []string
	earlyBytes int
}

// stdoutPipe is the standard output of one process.
type stdoutPipe struct {
	rawPipe
	// process is nil until it has started.
	process *Process
	// capacity is how much of the filler the empty pipe takes.
	capacity int
	buffer   []byte
	lines    lines
}

// drain reads what the pipe has, and reports whether any of it was not filler.
func (p *stdoutPipe) drain() (hasRead bool) {
	for range maxRounds {
		n := p.read(p.buffer)
		if n == 0 {
			break
		}
		for text := range bytes.FieldsFuncSeq(p.buffer[:n], func(c rune) bool { return c == 0 }) {
			_, _ = p.lines.Write(text)
			hasRead = true
		}
	}
	return hasRead
}

// fill returns how many bytes it has added to the pipe.
func (p *stdoutPipe) fill() (added int) {
	for _, data := range [][]byte{filler, filler[:1]} { // A short write may fit where a long one does not.
		for n := p.write(data); n > 0; n = p.write(data) {
			added += n
		}
	}
	return added
}

// block fills the pipe. It starts over if the process has written before the filler, because that write has to be read.
func (p *stdoutPipe) block() {
	for range maxRounds {
		p.drain()
		if p.fill() >= p.capacity {
			return
		}
	}
}

// hasBlockedWriter reports whether Linux shows a thread of the program in a write to a full pipe.
func (p *stdoutPipe) hasBlockedWriter() bool {
	for _, pid := range p.process.Members() {
		for _, file := range platform.ThreadFiles(pid, "wchan") {
			if function, _ := os.ReadFile(file); bytes.Contains(function, []byte("pipe_write")) {
				return true
			}
		}
	}
	return false
}

// launch is [Launch] for a process that writes to s. Both of its streams go to the log, line by line.
func (s *Stdout) launch(c supervisor.Command, dir string, log io.Writer) (*Process, error) {
	c.Stdout = filepath.Join(dir, "stdout")
	variables, err := withBlockingNode(c.Env, dir)
	if err != nil {
		return nil, err
	}
	c.Env = variables
	pipe, err := s.attach(c.Stdout, log)
	if err != nil {
		return nil, fmt.Errorf("make a named pipe: %w", err)
	}
	started, err := Launch(c, dir, &lines{emit: func(line []byte) {
		s.read() // This keeps the order of the two streams.
		writeLine(log, line)
	}}, nil)
	_ = os.Remove(c.Stdout) // The directory is removed in any case.
	if err != nil {
		s.detach()
		return nil, err
	}
	s.mu.Lock()
	pipe.process = started
	s.mu.Unlock()
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer s.detach()
		for !started.HasEnded() {
			if !s.read() {
				time.Sleep(readInterval)
			}
		}
	}()
	p := &Process{Began: started.Began, supervised: started.supervised, ended: make(chan struct{})}
	p.Follow(started.Execution, done)
	return p, nil
}

func writeLine(log io.Writer, line []byte) {
	if !bytes.HasSuffix(line, []byte("\n")) {
		line = append(line, '\n')
	}
	_, _ = log.Write(line)
}

func (s *Stdout) attach(path string, log io.Writer) (*stdoutPipe, error) {
	if err := makePipe(path); err != nil {
		return nil, err
	}
	raw, err := openRawPipe(path)
	if err != nil {
		return nil, err
	}
	p := &stdoutPipe{rawPipe: raw, buffer: make([]byte, 64<<10)}
	p.lines.emit = func(line []byte) {
		s.publish(line)
		writeLine(log, line)
	}
	p.capacity = p.fill()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closedAt.IsZero() {
		p.drain()
	}
	s.pipe = p
	return p, nil
}

// detach reads the last writes of a process that has ended.
func (s *Stdout) detach() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pipe.drain()
	s.pipe.lines.flush()
	s.pipe.close()
	s.pipe = nil
}

// read empties the pipe unless the valve is closed, and reports whether the process had written.
func (s *Stdout) read() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.pipe != nil && s.closedAt.IsZero() && s.pipe.drain()
}

// publish passes a line to the followers. One without its line break may have been cut off by a kill. The caller holds mu.
func (s *Stdout) publish(line []byte) {
	whole, isWhole := bytes.CutSuffix(line, []byte("\n"))
	if !isWhole {
		return
	}
	text := string(bytes.TrimSuffix(whole, []byte("\r")))
	s.earlyBytes += len(line)
	if s.earlyBytes <= maxEarlyBytes {
		s.early = append(s.early, text)
	}
	for _, unread := range s.followers {
		*unread = append(*unread, text)
	}
}

// writer returns the standard output of a process that has no pipe.
func (s *Stdout) writer() io.Writer {
	return &lines{emit: func(line []byte) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.publish(line)
	}}
}

// Follow returns a function that returns the lines which were written before its call, and which it has not returned yet.
func (s *Stdout) Follow() (take func() []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.earlyBytes > maxEarlyBytes {
		return nil, errors.New("the program has printed more than 1 MiB already: make this call directly after RunProgram")
	}
	unread := new(slices.Clone(s.early))
	s.followers = append(s.followers, unread)
	return func() []string {
		s.read()
		s.mu.Lock()
		defer s.mu.Unlock()
		taken := *unread
		*unread = nil
		return taken
	}, nil
}

// Close blocks the program's next write.
func (s *Stdout) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closedAt.IsZero() {
		return
	}
	s.closedAt = time.Now()
	if s.pipe != nil {
		s.pipe.block()
	}
}

// Held returns 1 if a write is blocked, and otherwise 0.
func (s *Stdout) Held() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closedAt.IsZero() || s.pipe == nil || s.pipe.process == nil {
		return 0
	}
	if time.Since(s.closedAt) >= assumeHeldAfter || s.pipe.hasBlockedWriter() {
		return 1
	}
	return 0
}

// Open releases all writes. The blocked write of a killed process has never reached the pipe.
func (s *Stdout) Open() {
	s.mu.Lock()
	s.closedAt = time.Time{}
	s.mu.Unlock()
	s.read()
}
