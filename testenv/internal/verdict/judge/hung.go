package judge

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// RunCall makes one call of a busy client. Its stack frame identifies that call in a goroutine profile. A pprof label
// could not, because the goroutines that the client starts would inherit it.
func RunCall(ctx context.Context, call poll.Probe) error { return call(ctx) }

// runProbe calls the probe of a wait, and marks its stack as [RunCall] does.
func runProbe(ctx context.Context, probe poll.Probe) error { return probe(ctx) }

// RunGoroutine calls the function of Env.Go, and marks its stack as [RunCall] does.
func RunGoroutine(ctx context.Context, f func(context.Context)) { f(ctx) }

// IsUsersPanic reports whether the goroutine is panicking in a function of [RunGoroutine] that is not the harness's. Call
// it from a deferred function.
func IsUsersPanic() bool {
	_, panics := panicking.Where()
	frames := ownFrames()
	mark := slices.IndexFunc(frames, func(f runtime.Frame) bool { return f.Function == panicking.FunctionName(RunGoroutine) })
	return panics && (mark <= 0 || !isHarness(frames[mark-1]))
}

// ErrCallHangs is the error of a busy client whose call is still in progress.
var ErrCallHangs = errors.New("a call has not returned")

// hungCall returns the client's function in which the probe of a failed wait hangs, or "". A probe that began in the
// second half of the wait does not count, because its call may be about to time out.
func (j *Judge) hungCall(err error) string {
	var budget time.Duration
	if late, is := errors.AsType[*poll.NotWithin](err); is {
		budget = late.Budget
	} else if broken, is := errors.AsType[*poll.NotHeld](err); is {
		budget = broken.Budget
	}
	began := j.probeBegan.Load()
	if !errors.Is(err, poll.ErrHung) || j.c.Tested().Module == "" {
		return ""
	}
	if began == nil || poll.Since(*began) < budget/2 {
		return ""
	}
	return j.functionInProbe()
}

func (j *Judge) functionInProbe() string { return j.functionBelow(runProbe, j.c.Tested().Module) }

// describeHungCall returns the clause that names the function in which the call of a busy client hangs, or "".
func (j *Judge) describeHungCall(err error) string {
	if !errors.Is(err, ErrCallHangs) || j.c.Tested().Module == "" {
		return ""
	}
	library, _ := j.c.Library() // The library's function says more than the wrapper's.
	if function := j.functionBelow(RunCall, library, j.c.Tested().Module); function != "" {
		return "; it hangs in " + function
	}
	return ""
}

// functionBelow finds a goroutine of the test whose stack contains caller, and returns the outermost function on that
// stack that belongs to one of the modules, or "". Earlier modules take precedence.
func (j *Judge) functionBelow(caller func(context.Context, poll.Probe) error, modules ...string) string {
	name := panicking.FunctionName(caller)
	for _, stack := range j.record.OwnStacks() {
		if !slices.ContainsFunc(stack, func(f runtime.Frame) bool { return f.Function == name }) {
			continue
		}
		for _, module := range modules {
			if function := outermostFunction(stack, module); function != "" {
				return function
			}
		}
	}
	return ""
}

// outermostFunction returns the outermost function of module in a stack, or "". It skips test code, which is part of the
// module if the client is a wrapper.
func outermostFunction(stack []runtime.Frame, module string) string {
	for _, f := range slices.Backward(stack) {
		if !isTestCode(f) && pins.Within(built.PackageOf(f.Function), module) {
			return shortName(f)
		}
	}
	return ""
}
