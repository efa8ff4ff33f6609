package up

import (
	"errors"
	"flag"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
)

// owner stands in for the test that owns an Env. With a real test, a fault that calls Fatal would end the broker too.
type owner struct {
	testing.TB // nil: it only satisfies the interface's unexported method

	progress func(line string)

	mu       sync.Mutex
	cleanups []func()
	fatal    string
}

// initTesting lets the Env ask for the flags of go test, which otherwise panics outside a test binary.
var initTesting = sync.OnceFunc(func() {
	if !flag.Parsed() {
		testing.Init()
		_ = flag.CommandLine.Parse(nil) // There is nothing to reject.
	}
})

// run calls f, and returns the message of the Fatal or Skip that has ended it, if any.
func (o *owner) run(f func()) error {
	initTesting()
	returned := false
	var call sync.WaitGroup
	call.Go(func() {
		f()
		returned = true
	})
	if call.Wait(); returned {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return errors.New(o.fatal)
}

// end runs the clean-ups, the last first.
func (o *owner) end() {
	for _, f := range slices.Backward(o.cleanups) {
		_ = o.run(f) // The verdict of the Env is of no interest.
	}
}

// Log passes on those lines of the timeline that explain a wait or a leftover.
func (o *owner) Log(args ...any) {
	if words := strings.Fields(fmt.Sprint(args...)); len(words) > 2 && slices.Contains([]string{"prepare", "broker", "cleanup"}, words[1]) {
		o.progress(strings.Join(words[2:], " "))
	}
}

func (o *owner) Fatalf(format string, args ...any) {
	o.mu.Lock()
	o.fatal = fmt.Sprintf(format, args...)
	o.mu.Unlock()
	runtime.Goexit()
}

// ArtifactDir is called only in a test binary with -artifacts. The Env still stops its brokers.
func (o *owner) ArtifactDir() string {
	o.Fatal("a broker of up has no directory for artifacts")
	return ""
}

func (o *owner) Cleanup(f func())                 { o.cleanups = append(o.cleanups, f) }
func (o *owner) Fatal(args ...any)                { o.Fatalf("%s", fmt.Sprint(args...)) }
func (o *owner) Skip(args ...any)                 { o.Fatal(args...) }
func (o *owner) Skipf(format string, args ...any) { o.Fatalf(format, args...) }
func (o *owner) FailNow()                         { runtime.Goexit() }
func (o *owner) SkipNow()                         { runtime.Goexit() }
func (*owner) Name() string                       { return "faultgate-up" }
func (*owner) Failed() bool                       { return false }
func (*owner) Skipped() bool                      { return false }
func (*owner) Attr(string, string)                {}
func (*owner) Error(...any)                       {}
func (*owner) Errorf(string, ...any)              {}
func (*owner) Fail()                              {}
func (*owner) Helper()                            {}
func (*owner) Logf(string, ...any)                {}
