package conformance

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// Last returns the step that keeps the latest fault active for d, and checks that the client backs off meanwhile.
func Last(d time.Duration) Step { return func(r *Run) { r.BacksOff(d, nil) } }

// BacksOff keeps the latest fault active for d, and checks the rate of connections and lookups. failing, unless nil,
// counts the requests that the fault hits, whose rate is checked too.
func (r *Run) BacksOff(d time.Duration, failing func() int) {
	extend := func() monitor.Window { return r.meter(monitor.Extension, failing, true) }
	w, isConclusive := monitor.Conclusive(r.meter(d, failing, false), extend, r.env.Note)
	if !isConclusive {
		hooks.Of(r.env).Judge.NotChecked(check.RetriesBackOff.ID, "the machine stayed overloaded: run fewer tests at a time")
	} else if !r.Verify(check.RetriesBackOff, w.NoStorm) {
		r.busy.Excuse()
	}
	awaitBusyLoops(r)
}

// meter keeps the latest fault active for d, and measures the client's attempts and the broker's round trip meanwhile.
// extends says that this window follows one that was inconclusive.
func (r *Run) meter(d time.Duration, failing func() int, extends bool) monitor.Window {
	w := monitor.Window{Extends: extends}
	if extends {
		defer r.instruments.CacheLookups()()
	}
	lookups := monitor.Growth(r.driver.Lookups)
	failed := monitor.Growth(failing)
	dials := monitor.Growth(func() int { made, _ := r.instruments.ConnectionCounts(); return made })
	records := monitor.Growth(func() int { return int(r.producers.Records.Load()) })
	requests := func() int { return max(lookups(), failed()) }

	began := time.Now()
	roundTrip := make(chan time.Duration, 1)
	ctx, cancel := context.WithTimeout(r.env.Context(), d)
	defer cancel()
	go func() {
		var total, pings time.Duration
		for ; ctx.Err() == nil; poll.Sleep(ctx, 100*time.Millisecond) {
			sent := time.Now()
			if extends || requests() >= monitor.MinLoop/4 {
				r.driver.Ping(ctx)
				total += time.Since(sent)
				pings++
			}
		}
		roundTrip <- total / max(1, pings)
	}()
	r.LatestFault().Last(d)
	w.Requests = requests()
	w.Attempts = max(dials()+lookups(), failed())
	w.Took = time.Since(began)
	w.Limit = monitor.AttemptLimit(w.Took, 1+len(r.group.Members), records())
	w.RoundTrip = <-roundTrip
	return w
}

// maxQuietEvents is the most events between two profiles for which the client counts as nearly idle.
const maxQuietEvents = 600

type busyLoops struct {
	monitor.BusyLoops
	// profiles counts all goroutine profiles, sampled or not.
	profiles atomic.Int64
}

func (r *Run) watchBusyLoops(ctx context.Context) {
	for ctx.Err() == nil {
		before := r.history.Now()
		running := r.instruments.Running(r.shared.Owner)
		if r.history.Now()-before <= maxQuietEvents {
			r.busy.Sample(running)
		}
		r.busy.profiles.Add(1)
	}
}

// observed returns the goal that enough further profiles have been taken to notice a new busy loop.
func (b *busyLoops) observed() Goal {
	enough := b.profiles.Load() + 2
	return Until(func() bool { return b.profiles.Load() >= enough })
}

func awaitBusyLoops(r *Run) { r.Allow(check.UsualLimit, Until(r.busy.Decided)) }
