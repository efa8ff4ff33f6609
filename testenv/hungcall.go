package testenv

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
const probeFrame, callFrame = ".(*Env).observed.", ".callOnce."

// hungCall returns the client's function in which the probe of a failed wait hangs, or "". A probe that began in the
// second half of the wait does not count, because its call may be about to time out.
func (e *Env) hungCall(err error) string {
	var budget time.Duration
	if late, is := errors.AsType[*poll.NotWithin](err); is {
		budget = late.Budget
	} else if broken, is := errors.AsType[*poll.NotHeld](err); is {
		budget = broken.Budget
	}
	began := e.probeBegan.Load()
	if !errors.Is(err, poll.ErrHung) || began == nil || time.Since(*began) < budget/2 || e.c.Client.Module == "" {
		return ""
	}
	return e.clientFunctionBelow(probeFrame)
}

// describeHungCall returns the clause that names the function in which the call of a busy client hangs, or "".
func (e *Env) describeHungCall(err error) string {
	if !errors.Is(err, errCallHangs) || e.c.Client.Module == "" {
		return ""
	}
	if function := e.clientFunctionBelow(callFrame); function != "" {
		return "; it hangs in " + function
	}
	return ""
}

// clientFunctionBelow returns the client's function that a goroutine with a frame has called, or "".
func (e *Env) clientFunctionBelow(frame string) string {
	library := e.c.Client.Module
	if frame == callFrame { // The library's function says more than the wrapper's.
		library, _ = e.library()
	}
	for stack := range strings.SplitSeq(string(e.ownGoroutines()), "\n\n") {
		if function := cmp.Or(calledBy(frame, stack, library), calledBy(frame, stack, e.c.Client.Module)); function != "" {
			return function
		}
	}
	return ""
}

// calledBy returns the outermost function of a module in a stack that has a frame, or "". The stack is one of a
// goroutine profile. Test code does not count, although it is part of the module if the client is a wrapper.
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
