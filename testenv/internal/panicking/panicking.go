// Package panicking finds the line that panics.
package panicking

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strings"
)

// Where says where the goroutine panics, if it does: its caller is deferred. Package testing runs a test's
// clean-up before it looks for a panic, so that the test has not failed by then: only
// the stack, on top of which the clean-up runs, shows it.
func Where() (where string, is bool) {
	pcs := make([]uintptr, 256)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(1, pcs)])
	for {
		frame, more := frames.Next()
		// What the runtime itself panics with, a nil map among it, has frames of its own.
		if is && !strings.HasPrefix(frame.Function, "runtime.") && !strings.HasPrefix(frame.Function, "internal/runtime/") {
			return fmt.Sprintf("%s:%d", filepath.Base(frame.File), frame.Line), true
		}
		if frame.Function == "runtime.gopanic" {
			is = true
		}
		if !more {
			return "an unknown place", is
		}
	}
}

// Client is a panic of a function of the client under test, which would have ended its service.
type Client struct {
	// Function is "Consume".
	Function string
	Value    any
	// At is where: "bus.go:34".
	At string
}

func (p *Client) Error() string {
	return fmt.Sprintf("%s panicked at %s: %v", p.Function, p.At, p.Value)
}

// BusyLoop begins the message with which episodes panic on behalf of a client. The name of a function follows.
const BusyLoop = "busy loop in"

// TestLabel is the key of the pprof label that names a goroutine's test. With GODEBUG=tracebacklabels=1, a
// crash prints it, which tells faultgate which of several concurrent cases panicked.
const TestLabel = "brokerfault.test"

// Label assigns the calling goroutine, and all that it starts, to a test. Code that sets further labels has to
// derive them from the returned context.
func Label(test string) context.Context {
	ctx := pprof.WithLabels(context.Background(), pprof.Labels(TestLabel, test))
	pprof.SetGoroutineLabels(ctx)
	return ctx
}
