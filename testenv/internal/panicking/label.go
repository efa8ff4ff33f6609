package panicking

import (
	"context"
	"runtime/pprof"
)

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
