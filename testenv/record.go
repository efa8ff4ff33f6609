package testenv

import (
	"bytes"
	"runtime"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// Note writes a formatted line to the test's timeline.
func (e *Env) Note(format string, args ...any) {
	e.t.Helper()
	// The short timeline of a failure has the case's own notes, and not those of the workloads.
	if _, file, _, _ := runtime.Caller(1); judge.IsHarnessFile(file) {
		e.record.Note(format, args...)
	} else {
		e.record.NoteBriefly(format, args...)
	}
}

// RecordCount records a count that the report shows.
func (e *Env) RecordCount(name string, n int) {
	e.t.Helper()
	e.record.Count(name, n)
}

// CountAcknowledged records that n more messages have just been acknowledged. The HTML report plots
// the total over time. It may be called from any goroutine.
func (e *Env) CountAcknowledged(n int) { e.record.Timeline().Count(n, 0) }

// CountConsumed is like [Env.CountAcknowledged] for messages that a consumer received for the first time.
func (e *Env) CountConsumed(n int) { e.record.Timeline().Count(0, n) }

// Log returns the named client's log, an io.Writer to give to its logger. It is saved with the test's other logs, and
// its lines can be counted.
func (e *Env) Log(name string) *Log { return e.record.Log(name, new(Log)).(*Log) }

// Log keeps the lines of a client's log. It is an io.Writer that many goroutines can write to. [Env.Log] returns one
// that is saved with the test's other logs.
type Log struct {
	mu   sync.Mutex
	text bytes.Buffer
	// ofProgram is nil unless this is the log of a program.
	ofProgram *program.Log
}

func (l *Log) follow(log *program.Log) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ofProgram = log
}

// Write appends to the log.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// Count returns the number of lines that contain text, ignoring case.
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
	if l.ofProgram != nil {
		return l.text.String() + l.ofProgram.String()
	}
	return l.text.String()
}

// CountLogLines counts matching lines in the named client log when the test ends or fails. texts maps the name of each
// count to the text to look for.
func (e *Env) CountLogLines(log string, texts map[string]string) {
	for name, text := range texts {
		e.record.CountLater(name, func() int { return e.Log(log).Count(text) })
	}
}
