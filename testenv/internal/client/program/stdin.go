package program

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"
)

// Stdin is a named pipe that outlasts the processes, so a restart loses no unread line.
type Stdin struct {
	Path string
	// keeper is never read. It keeps the pipe's content while no process has it open.
	keeper *os.File
	// writing keeps the partial writes of one line together.
	writing sync.Mutex

	mu     sync.Mutex
	writer *os.File // nil after the end of the input
}

// NewStdin creates the pipe in dir.
func NewStdin(dir string) (s *Stdin, err error) {
	s = &Stdin{Path: filepath.Join(dir, "stdin")}
	s.keeper, s.writer, err = openPipe(s.Path)
	return s, err
}

func (s *Stdin) open() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.writer == nil {
		s.writer, err = os.OpenFile(s.Path, os.O_WRONLY|syscall.O_NONBLOCK, 0)
	}
	return err
}

// End closes the input, which interrupts a write to a full pipe.
func (s *Stdin) End() {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.writer.Close()
	s.writer = nil
}

// WriteLine blocks while the pipe is full.
func (s *Stdin) WriteLine(line []byte) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.mu.Lock()
	writer := s.writer
	s.mu.Unlock()
	// Go does not poll named pipes on macOS, where End could not interrupt a write that blocks.
	for rest := append(line, '\n'); ; time.Sleep(10 * time.Millisecond) {
		n, err := writer.Write(rest)
		if err == nil {
			return nil
		}
		rest = rest[n:]
		if !errors.Is(err, syscall.EAGAIN) {
			return fmt.Errorf("write to stdin: %w", err)
		}
	}
}

// Close discards the unread lines.
func (s *Stdin) Close() {
	s.End()
	s.keeper.Close()
}
