package judge

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// probeFrame is in the stack of each probe of a wait, and callFrame in that of each call of a busy client, also if
// their functions are inlined.
const probeFrame, callFrame = ".(*Judge).observed.", ".callOnce."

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
	return j.clientFunctionBelow(probeFrame)
}

// describeHungCall returns the clause that names the function in which the call of a busy client hangs, or "".
func (j *Judge) describeHungCall(err error) string {
	if !errors.Is(err, ErrCallHangs) || j.c.Client.Module == "" {
		return ""
	}
	if function := j.clientFunctionBelow(callFrame); function != "" {
		return "; it hangs in " + function
	}
	return ""
}

// clientFunctionBelow returns the client function called by a goroutine whose stack contains frame, or "".
func (j *Judge) clientFunctionBelow(frame string) string {
	library := j.c.Client.Module
	if frame == callFrame { // The library's function says more than the wrapper's.
		library, _ = j.c.Library()
	}
	for stack := range strings.SplitSeq(string(j.record.OwnGoroutines()), "\n\n") {
		if function := cmp.Or(calledBy(frame, stack, library), calledBy(frame, stack, j.c.Client.Module)); function != "" {
			return function
		}
	}
	return ""
}

// calledBy returns the outermost function of module in a goroutine profile's stack, or "" if the stack lacks frame. It
// skips test code, which is part of the module if the client is a wrapper.
func calledBy(frame, stack, module string) string {
	if !strings.Contains(stack, frame) {
		return ""
	}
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
