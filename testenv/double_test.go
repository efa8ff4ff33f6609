package testenv

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// double replaces the test that an Env reports to, so that its reports can be read. Methods that
// it does not replace are those of the real test.
type double struct {
	testing.TB

	mu              sync.Mutex
	attrs           map[string]string
	log             []string
	cleanups        []func()
	failed, skipped bool
}

// ExpectsWarnings keeps the warnings of the case out of the output of go test.
func (*double) ExpectsWarnings() {}

// scenario calls run with a double, and then runs the cleanups. If the
// scenario panics, it returns the panic value.
func scenario(t testing.TB, run func(tb testing.TB)) (d *double, panicked any) {
	t.Helper()
	d = &double{TB: t, attrs: map[string]string{}}
	done := make(chan struct{})
	go func() {
		defer close(done)
		// As in package testing, the cleanups of a panicking test run before the
		// panic is recovered and the test is marked as failed.
		defer func() {
			if panicked = recover(); panicked != nil {
				d.Fail()
			}
		}()
		defer func() {
			for _, f := range d.cleanups {
				defer f() // A cleanup may skip the test.
			}
		}()
		run(d)
	}()
	select {
	case <-done:
	case <-time.After(5 * time.Minute): // Some scenarios start brokers.
		t.Fatal("the scenario did not end")
	}
	return d, panicked
}

// timedScenario is scenario on a virtual clock, so that a busy machine cannot change what happens within a
// budget. The scenario must use no socket and no process.
func timedScenario(t *testing.T, run func(tb testing.TB)) (d *double) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		var panicked any
		d, panicked = scenario(t, run)
		require.Nil(t, panicked)
		time.Sleep(time.Hour) // Let abandoned probes finish.
	})
	return d
}

// withoutClient begins a case that tests a fault or a broker, so no client has to meet the fault.
func withoutClient(t testing.TB, c Case) *Env {
	t.Helper()
	c.Client = NoClient
	return New(t, c)
}

// Name returns a subtest's name if the scenario is nested.
func (d *double) Name() string {
	if parent, is := d.TB.(*double); is {
		return parent.Name() + "/double"
	}
	return "double"
}

func (d *double) Helper()                           {}
func (d *double) Cleanup(f func())                  { d.cleanups = append(d.cleanups, f) }
func (d *double) Log(args ...any)                   { d.note(fmt.Sprint(args...)) }
func (d *double) Logf(format string, args ...any)   { d.note(fmt.Sprintf(format, args...)) }
func (d *double) Error(args ...any)                 { d.Log(args...); d.Fail() }
func (d *double) Errorf(format string, args ...any) { d.Logf(format, args...); d.Fail() }
func (d *double) Fatal(args ...any)                 { d.Error(args...); runtime.Goexit() }
func (d *double) Fatalf(format string, args ...any) { d.Errorf(format, args...); runtime.Goexit() }
func (d *double) FailNow()                          { d.Fail(); runtime.Goexit() }
func (d *double) Skip(args ...any)                  { d.Log(args...); d.SkipNow() }
func (d *double) Skipf(format string, args ...any)  { d.Logf(format, args...); d.SkipNow() }

func (d *double) SkipNow() {
	d.mu.Lock()
	d.skipped = true
	d.mu.Unlock()
	runtime.Goexit()
}

func (d *double) Fail() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failed = true
}

func (d *double) Failed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.failed
}

func (d *double) Skipped() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.skipped
}

func (d *double) Attr(key, value string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.attrs[key] = value
}

func (d *double) note(line string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.log = append(d.log, line)
}

func (d *double) text() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return strings.Join(d.log, "\n")
}

func (d *double) requireVerdict(t testing.TB, want string) {
	t.Helper()
	require.Equal(t, want, d.attrs["verdict"], d.text())
}
