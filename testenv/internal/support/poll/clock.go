package poll

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// tick is how often the process notes that it runs.
	tick = 250 * time.Millisecond
	// minStop is the shortest gap between two ticks that counts as a stop. A busy machine delays a tick by much less.
	minStop = 2 * time.Second
)

// IsVirtual reports whether the caller runs on the virtual clock of package synctest, as the harness's own tests do.
func IsVirtual() bool {
	now := time.Now()
	return now == now.Round(0) //nolint:staticcheck // Only that clock has no monotonic reading.
}

// RequireRealClock returns an error if the caller runs on the virtual clock.
func RequireRealClock() error {
	if IsVirtual() {
		return errors.New("a synctest bubble cannot use a real broker or process, because its clock does not wait for them: " +
			"run this test without synctest.Test")
	}
	return nil
}

// stop is a time in which the process has not run, as under SIGSTOP or at a debugger's breakpoint.
type stop struct{ from, to time.Time }

// stopLog finds the stops of the process, as gaps between its readings of the clock.
type stopLog struct {
	mu    sync.Mutex
	all   []stop
	seen  time.Time
	timer *time.Timer
}

var stops stopLog

// noteRunning records that the process runs now. Each reader calls it first, because all expired timers fire together when
// the process resumes, and the tick need not be the first. The caller holds mu.
func (l *stopLog) noteRunning() {
	now := time.Now()
	switch {
	case IsVirtual():
		return
	case l.timer == nil: // A timer leaves no goroutine for a leak detector to find.
		l.timer = time.AfterFunc(tick, l.tick)
	case now.Sub(l.seen) >= minStop:
		l.all = append(l.all, stop{l.seen, now})
	}
	l.seen = now
}

func (l *stopLog) tick() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.noteRunning()
	l.timer.Reset(tick)
}

// Stopped returns for how long the process was stopped between two times. Stops are known from the process's first wait on.
func Stopped(from, to time.Time) (total time.Duration) {
	stops.mu.Lock()
	defer stops.mu.Unlock()
	stops.noteRunning()
	for _, s := range slices.Backward(stops.all) {
		if !s.to.After(from) {
			break
		}
		total += max(0, min(s.to.Sub(s.from), s.to.Sub(from), to.Sub(s.from), to.Sub(from)))
	}
	return total
}

// Between is to.Sub(from) without the time in which the process was stopped. Every budget, and every rule that asks how
// long a client has taken, measures with it, because a client cannot work while its process is stopped.
func Between(from, to time.Time) time.Duration { return to.Sub(from) - Stopped(from, to) }

// Since is [time.Since] on the clock of [Between].
func Since(t time.Time) time.Duration { return Between(t, time.Now()) }

// Deadline is the end of a budget on the clock of [Between], so a stop of the process postpones it.
type Deadline struct {
	From   time.Time
	Budget time.Duration
}

// In returns the deadline of a budget that begins now.
func In(budget time.Duration) Deadline { return Deadline{time.Now(), budget} }

// Left returns the rest of the budget, which is negative after the deadline.
func (d Deadline) Left() time.Duration {
	return max(d.Budget, 0) - Since(d.From) // A budget far below zero, such as time.Until of the zero time, would overflow.
}

// HasPassed reports whether the budget is used up.
func (d Deadline) HasPassed() bool { return d.Left() <= 0 }

// Time returns when the deadline comes, unless the process is stopped again.
func (d Deadline) Time() time.Time { return d.From.Add(d.Budget + Stopped(d.From, time.Now())) }

// afterFunc calls f on another goroutine once the deadline has passed, unless cancel is called first.
func (d Deadline) afterFunc(f func()) (cancel func()) {
	var mu sync.Mutex
	var timer *time.Timer
	var isCanceled bool
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(d.Left(), func() {
		mu.Lock()
		defer mu.Unlock()
		switch left := d.Left(); {
		case isCanceled:
		case left > 0:
			timer.Reset(left)
		default:
			f()
		}
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		isCanceled = true
		timer.Stop()
	}
}

// WithTimeout is [context.WithTimeout] on the clock of [Between].
func WithTimeout(parent context.Context, budget time.Duration) (context.Context, context.CancelFunc) {
	return In(budget).context(parent)
}

func (d Deadline) context(parent context.Context) (context.Context, context.CancelFunc) {
	inner, cancel := context.WithCancel(parent)
	c := &budgetContext{Context: parent, inner: inner, deadline: d}
	expire := func() {
		c.hasExpired.Store(inner.Err() == nil)
		cancel()
	}
	if d.HasPassed() {
		expire()
		return c, cancel
	}
	stopTimer := d.afterFunc(expire)
	return c, func() {
		stopTimer()
		cancel()
	}
}

// budgetContext ends with its parent or at a [Deadline]. It takes its values from the parent, and so hides inner from
// package context. Otherwise derived contexts would end with inner's error, and not with DeadlineExceeded.
type budgetContext struct {
	context.Context

	inner      context.Context
	deadline   Deadline
	hasExpired atomic.Bool
}

func (c *budgetContext) Done() <-chan struct{} { return c.inner.Done() }

func (c *budgetContext) Err() error {
	err := c.inner.Err()
	if err != nil && c.hasExpired.Load() {
		return context.DeadlineExceeded
	}
	return err
}

func (c *budgetContext) Deadline() (time.Time, bool) {
	own := c.deadline.Time()
	if outer, has := c.Context.Deadline(); has && outer.Before(own) {
		return outer, true
	}
	return own, true
}

// AfterFunc spares each derived context a goroutine.
func (c *budgetContext) AfterFunc(f func()) (stop func() bool) { return context.AfterFunc(c.inner, f) }
