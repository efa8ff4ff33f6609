package conformance

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
)

// Goal is what a wait polls; see [workload.Goal].
type Goal = workload.Goal

// wait gives a client time to reach a goal. The same clock decides the wait and gives the reported recovery time. It
// runs slower while the broker itself is slow, and a client that keeps making progress never fails.
type wait struct {
	run   *Run
	check check.Check
	goal  Goal
	// stated says that the limit comes from the claim's text, and counts from the start of the wait. Otherwise it
	// counts from the client's latest progress.
	stated bool
	// broken, if it is not nil, returns an error that fails the wait even if the goal was reached.
	broken func() error
	// ruling is nil unless the goal applies the check's rule.
	ruling *report.Ruling
	// followsFailure says that a wait which ran beside this one has failed, and may have held this one up. A failure in
	// the background then does not count, and finish starts the clock again.
	followsFailure bool

	limit time.Duration
	clock *monitor.Stopwatch
	// leastLeft is the least remaining work that the goal has reported, and progressAt is when it did so.
	leastLeft  int
	progressAt time.Duration
	// reading is the longest time that has counted against the limit.
	reading time.Duration
	// harnessErr is the latest failure of the reference client, and harnessAt when it happened.
	harnessErr error
	harnessAt  time.Duration
	reachedAt  time.Time
	// ahead receives the result of a wait in the background, and is otherwise nil. Setting interrupted stops that wait.
	ahead       chan outcome
	interrupted atomic.Bool
}

// Limit returns the time limit of a check. A check that is listed as failing is not scaled, because the bug's effect
// might end in the extra time. The test of a deliberately faulty client may shorten the limit.
func (r *Run) Limit(c check.Check) time.Duration {
	d := max(c.Limit, r.client.Limits[c.ID])
	if t, ok := r.t.(interface{ Shortens(check string) bool }); ok && t.Shortens(c.ID) {
		return d / 8
	}
	if hooks.Of(r.env).Judge.IsListed(c.ID, c.Text) {
		return d
	}
	return r.Scaled(d)
}

// isEverListed reports whether a KnownBad entry expects a check to fail, with any version.
func (r *Run) isEverListed(c check.Check) bool {
	return slices.ContainsFunc(r.knownBad, func(bad testenv.Combination) bool { return bad.Check == c.ID })
}

func (w *wait) begin() {
	r, c := w.run, w.check
	var ping func(context.Context)
	if !r.isEverListed(c) { // more time could let a known bug pass
		ping = r.driver.Ping
	}
	w.limit = r.Limit(c)
	w.clock = monitor.NewStopwatch(ping)
	w.leastLeft = math.MaxInt
	w.harnessErr = nil
}

// look polls the goal once. over says that the wait has ended, with err as its result.
func (w *wait) look(ctx context.Context) (over bool, err error) {
	left, err := w.goal(ctx)
	if err == nil {
		w.reachedAt = time.Now()
		return true, nil
	}
	now := w.clock.Elapsed(ctx)
	// A client whose latest progress is at most this old counts as still making progress.
	steady := min(w.limit, w.run.Scaled(Period))
	if evidence.IsOfHarness(err) {
		w.harnessErr = err
		w.harnessAt = now
	}
	if left < w.leastLeft {
		w.leastLeft = left
		w.progressAt = now
	}
	reading := now - w.progressAt
	if w.stated && reading > steady {
		reading = now
	}
	if reading <= w.limit {
		w.reading = max(w.reading, reading)
		return poll.IsStopped(err), err
	}
	// The client cannot show any progress while the reference client fails, so the limit is extended. If the reference
	// client still fails after the extension, its error becomes the result.
	if w.harnessErr != nil && now-w.harnessAt <= steady {
		if reading <= w.limit+check.UsualLimit {
			return poll.IsStopped(err), err
		}
		err = w.harnessErr
	}
	// The deadline error makes it a stall, unless the check or the goal has another symptom.
	return true, testenv.Permanent(fmt.Errorf("%w (%w)", err, expired{w.limit, w.stated}))
}

type expired struct {
	limit  time.Duration
	stated bool
}

func (e expired) Error() string {
	if e.stated {
		return "it has not resumed within " + e.limit.String()
	}
	return "no progress for " + e.limit.String()
}

func (expired) Unwrap() error { return context.DeadlineExceeded }

// outcome is the end of a wait that ran in the background. over is false if it was only interrupted.
type outcome struct {
	over bool
	err  error
}

// runAhead polls the goal in the background, so that the wait's clock is right while the test's goroutine is busy with
// another check. finish stops the polling.
func (w *wait) runAhead() {
	w.ahead = make(chan outcome, 1)
	w.run.env.Go(func(ctx context.Context) {
		var o outcome
		for !o.over && !w.interrupted.Load() && ctx.Err() == nil {
			poll.Sleep(ctx, workload.PollInterval)
			o.over, o.err = w.look(ctx)
		}
		w.ahead <- o
	})
}

// finish completes the wait and reports its result as the check's.
func (w *wait) finish() bool {
	r, ahead := w.run, w.ahead
	r.t.Helper()
	w.interrupted.Store(true)
	look := func(ctx context.Context) (bool, error) {
		if ahead != nil {
			o := <-ahead
			ahead = nil
			switch {
			case o.over && (o.err == nil || !w.followsFailure):
				return true, o.err
			case w.followsFailure:
				w.begin()
			}
		}
		return w.look(ctx)
	}
	reached := r.reporter().Within(r.forClient(w.check), judge.SuiteWaitLimit, w.ruling, func(ctx context.Context) error {
		fatal := r.shared.Fatal.Load()
		if errors.Is(fatal, errors.ErrUnsupported) {
			return nil // The claim ends as not run after the wait.
		}
		if fatal != nil {
			return testenv.Permanent(fatal)
		}
		if w.broken != nil {
			if err := w.broken(); err != nil {
				return testenv.Permanent(err)
			}
		}
		over, err := look(ctx)
		if !over {
			poll.Sleep(ctx, workload.PollInterval)
		}
		return err
	})
	if fatal := r.shared.Fatal.Load(); errors.Is(fatal, errors.ErrUnsupported) {
		r.env.Unsupported("%v", fatal)
	}
	return reached
}

// Await checks that the client reaches a goal. It fails after the check's limit without progress.
func (r *Run) Await(c check.Check, g Goal) bool {
	r.t.Helper()
	w := &wait{run: r, check: c, goal: g}
	w.begin()
	return w.finish()
}

// awaitRule waits until no record violates a rule. After each failed attempt it calls meanwhile, which may be nil.
func (r *Run) awaitRule(topic *check.Topic, c check.Check, meanwhile func(context.Context)) bool {
	r.t.Helper()
	ruling := r.reporter().Ruling(topic, c)
	goal := func(ctx context.Context) (int, error) {
		left, err := ruling.Goal(ctx)
		if err != nil && meanwhile != nil {
			meanwhile(ctx)
		}
		return left, err
	}
	w := &wait{run: r, check: c, ruling: ruling, goal: goal}
	w.begin()
	return w.finish()
}

// awaitCensus takes censuses until the rule of a check holds.
func (r *Run) awaitCensus(c check.Check, take func() history.Census) bool {
	r.t.Helper()
	ruling := r.reporter().Ruling(check.Peek(r.history, 0, nil), c)
	goal := func(ctx context.Context) (int, error) {
		census := take()
		r.sampler.AddCensus(census)
		left, err := ruling.Goal(ctx)
		for _, n := range census.Held {
			left += n
		}
		return left, err
	}
	w := &wait{run: r, check: c, ruling: ruling, goal: goal}
	w.begin()
	return w.finish()
}

// Allow gives the client some time to reach a goal. A timeout is not a failure.
func (r *Run) Allow(limit time.Duration, g Goal) bool {
	ctx, cancel := poll.WithTimeout(r.env.Context(), limit)
	defer cancel()
	for ; ctx.Err() == nil && r.shared.Fatal.Load() == nil; poll.Sleep(ctx, workload.PollInterval) {
		if _, err := g(ctx); err == nil {
			return true
		}
	}
	return false
}

// Succeeds returns the goal that a probe succeeds.
func Succeeds(probe testenv.Probe) Goal {
	return func(ctx context.Context) (int, error) { return 1, probe(ctx) }
}

// Until returns the goal that a condition holds.
func Until(holds func() bool) Goal { return Succeeds(poll.That("not yet", holds)) }
