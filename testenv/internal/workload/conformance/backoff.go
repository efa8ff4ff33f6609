package conformance

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// Load slows down a retry loop that waits for the broker's responses. As long as that could hide such a loop, the
// fault is extended, and the links respond to repeated lookups in the broker's place.
const (
	// extension is how long each further window lasts.
	extension     = 2 * time.Second
	maxExtensions = 30
	// detour is how many times longer a client's request may take than a measured one, because it passes through a proxy.
	detour = 4
)

// Last returns the step that keeps the latest fault active for d, and checks that the client backs off meanwhile.
func Last(d time.Duration) Step { return func(r *Run) { r.BacksOff(d, nil) } }

// BacksOff keeps the latest fault active for d, and checks the rate of connections and lookups. failing, unless nil,
// counts the requests that the fault hits, whose rate is checked too.
func (r *Run) BacksOff(d time.Duration, failing func() int) {
	extend := func() window { return r.meter(extension, failing, true) }
	if w, isConclusive := conclusive(r.meter(d, failing, false), extend, r.env.Note); isConclusive {
		r.JudgeRetries(check.RetriesBackOff, w.Retries)
	} else {
		hooks.Of(r.env).Judge.NotChecked(check.RetriesBackOff.ID, "the machine stayed overloaded: run fewer tests at a time")
	}
	awaitBusyLoops(r)
}

// JudgeRetries appends a sample of retries to the history, and applies a variant of [check.RetriesBackOff] to it.
func (r *Run) JudgeRetries(c check.Check, retries history.Retries) {
	r.t.Helper()
	r.sampler.AddRetries(retries)
	r.judgeSamples(c)
}

// window is what a client did during a part of a fault.
type window struct {
	history.Retries
	// awaited counts the requests that had to wait for the broker, whose mean response time was roundTrip, or zero if that
	// was not measured.
	awaited   int
	roundTrip time.Duration
	// extends says that the previous window looked like a loop.
	extends bool
}

// mayHideStorm reports whether the broker was too slow for a retry loop to exceed the limit. Only a fast broker clears a
// suspect: on an overloaded machine, even a loop may make just a few requests.
func (w window) mayHideStorm() bool {
	if w.awaited >= check.MinLoop {
		w.Stalled = time.Duration(w.awaited) * detour * w.roundTrip
	}
	staysSuspect := w.extends && detour*w.roundTrip > monitor.PromptResponse && !check.IsStorm(w.Retries)
	return staysSuspect || check.MayHideStorm(w.Retries)
}

// conclusive calls extend until a window shows whether the client backs off, and returns that window, or false if none does.
func conclusive(w window, extend func() window, note func(format string, args ...any)) (window, bool) {
	for i := 0; w.mayHideStorm(); i++ {
		if i == maxExtensions {
			return w, false
		}
		note("%d requests while the broker needs %v for a response, which could hide a retry loop",
			w.awaited, w.roundTrip.Round(time.Millisecond))
		w = extend()
	}
	note("%d connections and requests in %v", w.Requests, w.Took.Round(time.Millisecond))
	return w, true
}

// meter keeps the latest fault active for d, and measures the client's attempts and the broker's round trip meanwhile.
// extends says that this window follows one that was inconclusive.
func (r *Run) meter(d time.Duration, failing func() int, extends bool) window {
	w := window{extends: extends}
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
			if extends || requests() >= check.MinLoop/4 {
				r.driver.Ping(ctx)
				total += time.Since(sent)
				pings++
			}
		}
		roundTrip <- total / max(1, pings)
	}()
	r.LatestFault().Last(d)
	w.awaited = requests()
	w.Requests = max(dials()+lookups(), failed())
	w.Took = time.Since(began)
	w.Clients = 1 + len(r.group.Members)
	w.Calls = records()
	w.roundTrip = <-roundTrip
	return w
}
