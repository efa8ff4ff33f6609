package judge

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// RunCall makes one call of a busy client. Its stack frame identifies that call in a goroutine profile. A pprof label
// could not, because the goroutines that the client starts would inherit it.
func RunCall(ctx context.Context, call poll.Probe) error { return call(ctx) }

// runProbe calls the probe of a wait, and marks its stack as [RunCall] does.
func runProbe(ctx context.Context, probe poll.Probe) error { return probe(ctx) }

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
	if !errors.Is(err, poll.ErrHung) || began == nil || time.Since(*began) < budget/2 || j.c.Client.Module == "" {
		return ""
	}
	return j.functionInProbe()
}

func (j *Judge) functionInProbe() string { return j.functionBelow(runProbe, j.c.Client.Module) }

// describeHungCall returns the clause that names the function in which the call of a busy client hangs, or "".
func (j *Judge) describeHungCall(err error) string {
	if !errors.Is(err, ErrCallHangs) || j.c.Client.Module == "" {
		return ""
	}
	library, _ := j.c.Library() // The library's function says more than the wrapper's.
	if function := j.functionBelow(RunCall, library, j.c.Client.Module); function != "" {
		return "; it hangs in " + function
	}
	return ""
}

// functionBelow finds a goroutine of the test whose stack contains caller, and returns the outermost function on that
// stack that belongs to one of the modules, or "". Earlier modules take precedence.
func (j *Judge) functionBelow(caller func(context.Context, poll.Probe) error, modules ...string) string {
	frame := panicking.FunctionName(caller) + "+0x"
	for stack := range strings.SplitSeq(string(j.record.OwnGoroutines()), "\n\n") {
		if !strings.Contains(stack, frame) {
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

// outermostFunction returns the outermost function of module in a goroutine profile's stack, or "". It skips test code,
// which is part of the module if the client is a wrapper.
func outermostFunction(stack, module string) string {
	for _, line := range slices.Backward(strings.Split(stack, "\n")) {
		fields := strings.Fields(line) // "#", the address, function+offset and file:line
		if len(fields) < 4 || strings.Contains(line, "_test.go:") {
			continue
		}
		// The linker escapes the dots in the last element of a package's path.
		function, _, _ := strings.Cut(strings.ReplaceAll(fields[2], "%2e", "."), "+0x")
		if strings.HasPrefix(function, module+"/") || strings.HasPrefix(function, module+".") {
			return path.Base(function)
		}
	}
	return ""
}
