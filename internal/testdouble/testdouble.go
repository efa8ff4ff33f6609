// Package testdouble has this repository's double of [testing.TB], for the tests that read what a case reports:
//
//	d := testdouble.Run(t, func(d *testdouble.T) {
//		testenv.New(d, testenv.Case{NoFault: true}).Check("it sends", fails)
//	})
//	d.RequireVerdict(t, "not recovered")
//
// [Run] keeps the case apart from the real test. [Wrap] and [Subtest] leave it on the goroutine of a real test, which the
// harness recognizes by its stack, and let its failures count.
package testdouble

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// T is a test that records what it is told. Set its fields before you pass it on. Its methods are safe for concurrent use.
type T struct {
	// TB is the real test, which provides Helper, Setenv, Chdir and TempDir.
	testing.TB

	// Alias, if set, replaces the name of the real test.
	Alias string
	// Artifacts, if set, replaces the artifact directory of the real test.
	Artifacts string
	// Shortened has the IDs of the checks that are meant to fail, for which a claim need not wait long.
	Shortened []string

	// MayPanic keeps a panic in [Run] from failing the real test.
	MayPanic bool
	// MayFail keeps every failure of a wrapped test from the real test. A fatal one skips it.
	MayFail bool
	// SkipsOnFatal turns Fatal and Fatalf, with which an Env ends a case, into Skip. A failed assertion still counts.
	SkipsOnFatal bool
	// ShowsAttrs passes the attributes of a wrapped test on to go test, so that faultgate reads it as a case.
	ShowsAttrs bool

	isWrapper bool
	ctx       context.Context

	mu              sync.Mutex
	attrs           map[string]string
	log             []string
	cleanups        []func()
	failed, skipped bool
	panicked        any
}

// Run runs a test and its clean-up on a new goroutine, and returns when they have ended. Its failure does not fail t. Run
// works inside a bubble of package synctest.
func Run(t testing.TB, test func(d *T)) *T {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background()) // The context of t may belong outside the caller's bubble.
	d := &T{TB: t, ctx: ctx, attrs: map[string]string{}}
	done := make(chan struct{})
	go func() {
		defer close(done)
		// As in package testing, the clean-up runs while the goroutine is still panicking, and before that fails the test.
		defer func() { d.notePanic(recover()) }()
		defer d.cleanUp()
		defer cancel()
		test(d)
	}()
	<-done
	return d
}

// Wrap returns a test that records what it passes on to t. The record is complete when the clean-up of t has run.
func Wrap(t testing.TB) *T {
	return &T{TB: t, isWrapper: true, ctx: t.Context(), attrs: map[string]string{}}
}

// Subtest runs a wrapped subtest, which must not be parallel, to its end. If -run leaves it out, its
// attributes are nil.
func Subtest(t *testing.T, name string, test func(d *T)) *T {
	t.Helper()
	d := &T{TB: t}
	t.Run(name, func(t *testing.T) {
		d = Wrap(t)
		test(d)
	})
	return d
}

// cleanUp calls the clean-up functions, the latest first. Each of them may add another, panic, or end the goroutine.
func (d *T) cleanUp() {
	d.mu.Lock()
	all := d.cleanups
	d.cleanups = all[:max(0, len(all)-1)]
	d.mu.Unlock()
	if len(all) > 0 {
		defer d.cleanUp()
		all[len(all)-1]()
	}
}

func (d *T) notePanic(value any) {
	if value == nil {
		return
	}
	d.Fail()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.panicked = value
	if !d.MayPanic {
		d.TB.Errorf("panic: %v\n%s", value, debug.Stack())
	}
}

// Attrs returns a copy of the attributes so far, such as "verdict". A value that was reported in parts is whole.
func (d *T) Attrs() map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.attrs)
}

// Messages returns the messages that have been logged so far.
func (d *T) Messages() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.log)
}

// Text returns the log as one text.
func (d *T) Text() string { return strings.Join(d.Messages(), "\n") }

// Panic returns the value with which the test of [Run] has panicked, or nil.
func (d *T) Panic() any {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.panicked
}

// RequireVerdict ends t unless the case has reported this verdict.
func (d *T) RequireVerdict(t testing.TB, want string) {
	t.Helper()
	require.Equal(t, want, d.Attrs()["verdict"], d.Text())
}

// IsDouble tells the harness that the case is no real test, so that go test may cache the result of the test around it.
func (*T) IsDouble() {}

// Shortens tells the conformance engine to wait less for a check that is meant to fail.
func (d *T) Shortens(check string) bool { return slices.Contains(d.Shortened, check) }

// Name implements [testing.TB].
func (d *T) Name() string { return cmp.Or(d.Alias, d.TB.Name()) }

// Context implements [testing.TB].
func (d *T) Context() context.Context { return d.ctx }

// ArtifactDir implements [testing.TB].
func (d *T) ArtifactDir() string {
	if d.Artifacts != "" {
		return d.Artifacts
	}
	return d.TB.ArtifactDir()
}

// Attr implements [testing.TB].
func (d *T) Attr(key, value string) {
	if d.ShowsAttrs {
		d.TB.Attr(key, value)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	// Only packages below testenv may import evidence.Continues. A test of that package keeps the two in agreement.
	if of, continues := strings.CutPrefix(key, "more."); continues {
		d.attrs[of] += strings.TrimSuffix(strings.TrimPrefix(value, `"`), `"`)
		return
	}
	d.attrs[key] = value
}

// Cleanup implements [testing.TB].
func (d *T) Cleanup(f func()) {
	if d.isWrapper {
		d.Helper()
		d.TB.Cleanup(f)
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.cleanups = append(d.cleanups, f)
}

// Log implements [testing.TB].
func (d *T) Log(args ...any) {
	d.Helper()
	message := strings.TrimSuffix(fmt.Sprintln(args...), "\n")
	if d.isWrapper {
		d.TB.Log(message)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.log = append(d.log, message)
}

// Logf implements [testing.TB].
func (d *T) Logf(format string, args ...any) {
	d.Helper()
	d.Log(fmt.Sprintf(format, args...))
}

// Output implements [testing.TB]. Each write becomes a message of the log.
func (d *T) Output() io.Writer { return output{d} }

type output struct{ test *T }

func (o output) Write(text []byte) (int, error) {
	o.test.Log(strings.TrimSuffix(string(text), "\n"))
	return len(text), nil
}

// Fail implements [testing.TB].
func (d *T) Fail() {
	if d.isWrapper && !d.MayFail {
		d.TB.Fail()
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failed = true
}

// Failed implements [testing.TB].
func (d *T) Failed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failed || d.isWrapper && d.TB.Failed()
}

// FailNow implements [testing.TB].
func (d *T) FailNow() {
	d.Fail()
	switch {
	case !d.isWrapper:
		runtime.Goexit()
	case d.MayFail:
		d.TB.SkipNow()
	default:
		d.TB.FailNow()
	}
}

// Error implements [testing.TB].
func (d *T) Error(args ...any) {
	d.Helper()
	d.Log(args...)
	d.Fail()
}

// Errorf implements [testing.TB].
func (d *T) Errorf(format string, args ...any) {
	d.Helper()
	d.Error(fmt.Sprintf(format, args...))
}

// Fatal implements [testing.TB].
func (d *T) Fatal(args ...any) {
	d.Helper()
	d.Log(args...)
	if d.SkipsOnFatal {
		d.SkipNow()
	}
	d.FailNow()
}

// Fatalf implements [testing.TB].
func (d *T) Fatalf(format string, args ...any) {
	d.Helper()
	d.Fatal(fmt.Sprintf(format, args...))
}

// SkipNow implements [testing.TB].
func (d *T) SkipNow() {
	d.mu.Lock()
	d.skipped = true
	d.mu.Unlock()
	if d.isWrapper {
		d.TB.SkipNow()
	}
	runtime.Goexit()
}

// Skipped implements [testing.TB].
func (d *T) Skipped() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.skipped
}

// Skip implements [testing.TB].
func (d *T) Skip(args ...any) {
	d.Helper()
	d.Log(args...)
	d.SkipNow()
}

// Skipf implements [testing.TB].
func (d *T) Skipf(format string, args ...any) {
	d.Helper()
	d.Skip(fmt.Sprintf(format, args...))
}
