package conformance

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// A client that backs off stays below these rates on any machine, since load only slows it down.
const (
	attemptsPerSecond = 100 // for each producer and consumer
	attemptsPerRecord = 5
)

// Load also slows down a loop that waits for the broker. While that could hide one, the fault is extended,
// and the links respond to repeated lookups in the broker's place.
const (
	extension     = 2 * time.Second
	maxExtensions = 30
	// minLoop is the fewest requests that look like a loop.
	minLoop = 16
)

// window is what a client did during a part of a fault.
type window struct {
	took time.Duration
	// attempts are requests and connections, and limit is how many of them are allowed.
	requests, attempts, limit int
	// roundTrip is the mean response time of the broker, or zero if that was not measured.
	roundTrip time.Duration
	// extends says that the previous window looked like a loop.
	extends bool
}

func (w window) isStorm() bool { return w.attempts > w.limit }

func (w window) noStorm(context.Context) error {
	if w.isStorm() {
		return fmt.Errorf("%d connections and requests in %v; the limit is %d", w.attempts, w.took.Round(time.Millisecond), w.limit)
	}
	return nil
}

// mayHideStorm reports whether the client kept up with a broker that was too slow for a loop to exceed the limit.
// The client's round trips pass a link, so they may take some times longer than the measured ones.
// Only a prompt broker clears a suspect: on an overloaded machine, even a loop may make just a few requests.
func (w window) mayHideStorm() bool {
	const detour = 4
	keepsUp := time.Duration(w.requests)*detour*w.roundTrip >= w.took
	if w.extends {
		return !w.isStorm() && (keepsUp || detour*w.roundTrip > promptResponse)
	}
	return !w.isStorm() && keepsUp && w.requests >= minLoop
}

// backsOff lets the latest fault last, and checks the rate of connections and lookups. failing counts the
// requests that the fault hits, if those are metered too. It may be nil.
func (r *run) backsOff(d time.Duration, failing func() int) {
	extend := func() window { return r.meter(extension, failing, true) }
	if w, ok := conclusive(r.meter(d, failing, false), extend, r.env.Note); ok {
		r.expect("retries/back-off", "retries/back-off").Check("the client backs off between retries", w.noStorm)
	}
	r.awaitBusyLoops()
}

// conclusive returns the first window that shows whether the client backs off, or false if there is none.
func conclusive(w window, extend func() window, note func(format string, args ...any)) (window, bool) {
	for i := 0; w.mayHideStorm(); i++ {
		if i == maxExtensions {
			note("the back-off is not checked, because the machine stayed overloaded")
			return w, false
		}
		note("%d requests while the broker needs %v for a response, which could hide a retry loop", w.requests, w.roundTrip.Round(time.Millisecond))
		w = extend()
	}
	note("%d connections and requests; the limit is %d", w.attempts, w.limit)
	return w, true
}

func (r *run) meter(d time.Duration, failing func() int, extends bool) window {
	w := window{extends: extends}
	if extends {
		defer hooks.CacheLookups(r.driver.Links())()
	}
	counter, counts := r.driver.(Counter)
	lookups, failed := growth(nil), growth(failing)
	if counts {
		lookups = growth(counter.Lookups)
	}
	dials := growth(func() int { made, _ := r.driver.Links().ConnectionCounts(); return made })
	records := growth(func() int { return int(r.records.Load()) })
	requests := func() int { return max(lookups(), failed()) }

	began, roundTrip := time.Now(), make(chan time.Duration, 1)
	ctx, cancel := context.WithTimeout(r.env.Context(), d)
	defer cancel()
	go func() {
		var total, pings time.Duration
		for ; ctx.Err() == nil; sleep(ctx, 100*time.Millisecond) {
			if sent := time.Now(); counts && (extends || requests() >= minLoop/4) {
				counter.Ping(ctx)
				total, pings = total+time.Since(sent), pings+1
			}
		}
		roundTrip <- total / max(1, pings)
	}()
	r.latestFault().Last(d)
	w.requests, w.attempts, w.took = requests(), max(dials()+lookups(), failed()), time.Since(began)
	// The extra second allows for immediate first retries.
	w.limit = int((w.took.Seconds()+1)*attemptsPerSecond)*(1+len(r.members)) + records()*attemptsPerRecord
	w.roundTrip = <-roundTrip
	return w
}

// growth returns a function that reports how much a count has grown. A nil count stays zero.
func growth(count func() int) func() int {
	if count == nil {
		return func() int { return 0 }
	}
	before := count()
	return func() int { return count() - before }
}
