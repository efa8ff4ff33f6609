package testenv

import (
	"bytes"
	"strings"
	"sync"
)

// Log keeps the lines of a client's log. It is an io.Writer that many goroutines can write
// to. [Env.Log] returns one that is kept with the evidence.
type Log struct {
	mu   sync.Mutex
	text bytes.Buffer
}

// Write appends to the log.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// Count returns the number of lines that contain a text; upper and lower case are the same.
func (l *Log) Count(text string) int {
	text = strings.ToLower(text)
	n := 0
	for line := range strings.Lines(l.String()) {
		if strings.Contains(strings.ToLower(line), text) {
			n++
		}
	}
	return n
}

// String returns the whole log.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// CountLogLines registers texts to be counted in a log of a client when the test
// ends or fails: from the name of the count to the text.
func (e *Env) CountLogLines(log string, texts map[string]string) {
	for name, text := range texts {
		e.record.CountLater(name, func() int { return e.Log(log).Count(text) })
	}
}
