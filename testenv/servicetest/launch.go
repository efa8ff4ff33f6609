package servicetest

import (
	"context"
	"runtime"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// starting has a slot for each copy of a service that is starting. A start takes far more CPU time than the work
// that follows, so many concurrent ones would starve each other and the running copies.
var starting = make(chan struct{}, runtime.GOMAXPROCS(0))

// launch starts an instance when a slot is free. hasStarted succeeds once the process has connected to the broker or
// exited, or Startup has elapsed.
func (r *run) launch(i *instance) (hasStarted testenv.Probe) {
	r.t.Helper()
	ctx := r.env.Context()
	select {
	case starting <- struct{}{}:
	case <-ctx.Done():
		r.must(context.Cause(ctx))
	}
	dials := r.dials()
	if err := i.Start(); err != nil {
		<-starting
		r.must(err)
	}
	p := i.Process()
	hasStarted = poll.That("the service has not connected", func() bool {
		return r.dials() != dials || p.HasEnded() || poll.Since(p.Began) >= r.scaled(r.Startup)
	})
	r.env.Go(func(ctx context.Context) {
		defer func() { <-starting }()
		// The slot is also released after three idle samples in a row, because a service that only waits uses no CPU.
		for idle := 0; idle < 3 && hasStarted(ctx) != nil && ctx.Err() == nil; poll.Sleep(ctx, pollInterval) {
			idle++
			if p.IsBusy() {
				idle = 0
			}
		}
	})
	return hasStarted
}

// awaitExit waits up to the grace period for an instance to exit. A timeout is not a failure.
func (r *run) awaitExit(i *instance) {
	select {
	case <-i.Process().Ended():
	case <-time.After(r.scaled(r.Grace)):
	}
}

// restart replaces the process of the first instance. The time to recover begins when the new one has started.
func (r *run) restart() {
	r.t.Helper()
	first := r.instances[0]
	first.Kill()
	r.require("the service is evicted", func(ctx context.Context) error { return r.broker.evict(ctx, r.names) })
	hasStarted := r.launch(first)
	r.inject(testenv.Fault{Name: "the service is restarted", Apply: nothing, Bites: hasStarted, BitesWithin: 2 * r.Startup})
}

// revive restarts the service after a fault has ended it.
func (r *run) revive() {
	r.t.Helper()
	r.noteEnd()
	r.restart()
}
