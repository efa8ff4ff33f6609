package program

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Log keeps the end of a log. Its methods return text with the secrets hidden and the color codes removed.
type Log struct {
	Secrets *Secrets

	mu      sync.Mutex
	text    []byte
	written int
}

const tailBytes = 1 << 20

func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.written += len(p)
	l.text = append(l.text, p...)
	if len(l.text) > 2*tailBytes {
		// Drop the partial first line. It might begin in the middle of a secret, which could then not be hidden.
		_, lines, _ := bytes.Cut(l.text[len(l.text)-tailBytes:], []byte("\n"))
		l.text = slices.Clone(lines)
	}
	return len(p), nil
}

// Size returns how many bytes have been written.
func (l *Log) Size() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.written
}

// terminalCommand matches the control sequences of ECMA-48, such as colors.
var terminalCommand = regexp.MustCompile(`\x1b\[[0-?]*[ -/]*[@-~]`)

func (l *Log) String() string { return l.Between(0, math.MaxInt) }

// Between returns the retained lines between two byte offsets of the log.
func (l *Log) Between(from, to int) string {
	l.mu.Lock()
	startOfLine := func(size int) int {
		if size >= l.written {
			return len(l.text)
		}
		return bytes.LastIndexByte(l.text[:max(0, size-l.written+len(l.text))], '\n') + 1
	}
	text := string(l.text[startOfLine(min(from, to)):startOfLine(to)])
	l.mu.Unlock()
	return l.Secrets.HideInExcerpt(terminalCommand.ReplaceAllString(text, ""))
}

// ExcerptLines limits the lines of a log that a failure shows.
const ExcerptLines = 6

// ShortLine returns a line as an excerpt shows it. Indented lines, such as stack frames, are not shown.
func ShortLine(line string) (short string, isShown bool) {
	const maxBytes = 240
	short = evidence.Shorten(strings.TrimRight(line, "\r"), maxBytes, 0)
	return short, strings.TrimSpace(line) != "" && !strings.HasPrefix(line, "\t")
}

// LastLines returns the end of the log as a failure shows it.
func (l *Log) LastLines() string {
	var lines []string
	for _, line := range slices.Backward(strings.Split(l.String(), "\n")) {
		if isGoCrash(line) {
			lines = nil // Go prints the cause before the stacks.
		}
		if short, isShown := ShortLine(line); isShown && len(lines) < ExcerptLines {
			lines = append(lines, short)
		}
	}
	slices.Reverse(lines)
	return cmp.Or(strings.Join(lines, "\n"), "(empty)")
}

func isGoCrash(line string) bool {
	return strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")
}

// Mirror copies the log to a file until ctx ends, so that an interrupt loses at most its last second.
func (l *Log) Mirror(ctx context.Context, path string) {
	defer os.Remove(path) //nolint:errcheck // The Env then writes the whole log, and reports if it cannot.
	for copied := 0; ctx.Err() == nil; poll.Sleep(ctx, time.Second) {
		if size := l.Size(); size > copied {
			copied = size
			if os.WriteFile(path+".new", []byte(l.String()), 0o600) == nil {
				_ = os.Rename(path+".new", path)
			}
		}
	}
}
