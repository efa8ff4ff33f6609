package servicetest

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// tail keeps the end of a log. What it returns has neither secrets nor colors.
type tail struct {
	secrets *secrets

	mu      sync.Mutex
	text    []byte
	written int
}

const tailBytes = 1 << 20

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.written += len(p)
	if t.text = append(t.text, p...); len(t.text) > 2*tailBytes {
		// The rest of a line might begin in the middle of a secret.
		_, lines, _ := bytes.Cut(t.text[len(t.text)-tailBytes:], []byte("\n"))
		t.text = slices.Clone(lines)
	}
	return len(p), nil
}

func (t *tail) size() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.written
}

// terminalCommand matches the control sequences of ECMA-48, such as colors.
var terminalCommand = regexp.MustCompile(`\x1b\[[0-?]*[ -/]*[@-~]`)

func (t *tail) String() string {
	t.mu.Lock()
	text := string(t.text)
	t.mu.Unlock()
	return t.secrets.hideInExcerpt(terminalCommand.ReplaceAllString(text, ""))
}

// lastLines returns the end of the log for a message. Of an indented block, such as a stack, it has only the heading.
func (t *tail) lastLines() string {
	const maxLines, maxLineBytes = 6, 240
	var lines []string
	for _, line := range slices.Backward(strings.Split(t.String(), "\n")) {
		if strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ") {
			lines = nil // Go prints the cause before the stacks.
		}
		if len(lines) < maxLines && strings.TrimSpace(line) != "" && !strings.HasPrefix(line, "\t") {
			lines = append(lines, strings.ToValidUTF8(strings.TrimRight(line[:min(len(line), maxLineBytes)], "\r"), "?"))
		}
	}
	slices.Reverse(lines)
	return cmp.Or(strings.Join(lines, "\n"), "(empty)")
}

// reportLog shows the end of the service's log with a failure. It is no part of the reason, which has one line.
func (r *run) reportLog() {
	log := r.instances[0].log
	if log.size() == 0 {
		return
	}
	excerpt := "the service's log ends with:\n" + log.lastLines()
	if os.Getenv(evidence.ServiceCommand) != "" {
		r.t.Attr(evidence.ServiceLogAttr, strconv.Quote(excerpt))
	} else if r.t.Failed() {
		r.t.Log(excerpt)
	}
}

// artifactDir returns where the evidence of a test is kept, or "" if it is not.
func artifactDir(t testing.TB) string {
	if f := flag.Lookup("test.artifacts"); f == nil || f.Value.String() != "true" {
		return ""
	}
	return t.ArtifactDir()
}

// mirror copies the log to a file until ctx ends, so that an interrupt loses at most its last second.
func (t *tail) mirror(ctx context.Context, path string) {
	defer os.Remove(path) //nolint:errcheck // The Env then writes the whole log, and reports if it cannot.
	for copied := 0; ctx.Err() == nil; sleep(ctx, time.Second) {
		if size := t.size(); size > copied {
			copied = size
			if os.WriteFile(path+".new", []byte(t.String()), 0o600) == nil {
				_ = os.Rename(path+".new", path)
			}
		}
	}
}

// hideInBrokerLogs covers the values that the service has sent to the broker, such as the name of a user.
func (s *secrets) hideInBrokerLogs(t testing.TB, dir string) {
	files, _ := os.ReadDir(dir)
	for _, f := range files {
		if !strings.HasPrefix(f.Name(), "broker-") && !strings.HasPrefix(f.Name(), "threads-") {
			continue
		}
		path := filepath.Join(dir, f.Name())
		text, err := os.ReadFile(path)
		if hidden := s.hide(string(text)); err == nil && hidden != string(text) {
			err = os.WriteFile(path, []byte(hidden), 0o600)
		}
		if err != nil {
			t.Logf("hide the values of variables: %v", err)
			_ = os.Remove(path)
		}
	}
}
