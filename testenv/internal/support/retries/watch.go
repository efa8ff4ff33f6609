package retries

import (
	"context"
	"sync"
	"time"
)

const (
	// tick is the shortest pause that the limits of the attempts allow.
	tick = 10 * time.Millisecond
	// timerSlack is how late a timer may fire on an idle machine.
	timerSlack = time.Millisecond
	// loopDelays is how many of a timer's delays a loop may have to wait, because schedulers prefer a thread that has slept.
	loopDelays = 15
)

// afterFunc is replaced by the tests, which simulate a busy machine.
var afterFunc = time.AfterFunc

// Watch tells the pauses of a client from the delays of a busy machine. It is safe for concurrent use.
//
// Load does not slow a retry loop down evenly, but interrupts it: the attempts come in bursts. A Watch therefore notes the gaps
// between the ticks in which there were attempts, and how late the machine has run those ticks.
type Watch struct {
	ctx      context.Context
	attempts func() int

	mu sync.Mutex
	// counted is the number of attempts at the latest tick.
	counted, ticks int
	late           time.Duration
	// burstAt is the time of the latest tick that has found attempts, or zero.
	burstAt time.Time
	gaps    []time.Duration
	isOver  bool
}

// StartWatch watches a growing count of attempts, until Stop is called or ctx ends. Any goroutine may call attempts.
func StartWatch(ctx context.Context, attempts func() int) *Watch {
	w := &Watch{ctx: ctx, attempts: attempts, counted: attempts()}
	w.schedule()
	return w
}

// schedule uses timers, because a goroutine would be taken for one of the client's.
func (w *Watch) schedule() {
	due := time.Now().Add(tick)
	afterFunc(tick, func() {
		attempts := w.attempts()
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.isOver || w.ctx.Err() != nil {
			return
		}
		now := time.Now()
		w.ticks++
		w.late += now.Sub(due)
		if attempts != w.counted {
			if !w.burstAt.IsZero() {
				w.gaps = append(w.gaps, now.Sub(w.burstAt))
			}
			w.counted = attempts
			w.burstAt = now
		}
		w.schedule()
	})
}

// Stop ends the watch.
func (w *Watch) Stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.isOver = true
}

// pace returns the number of ticks so far, and their mean delay, which is zero on an idle machine.
func (w *Watch) pace() (ticks int, delay time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.ticks, max(0, w.late/time.Duration(max(1, w.ticks))-timerSlack)
}

// Stalled returns how much of the time between the attempts the machine's delays can explain. The rest is the client's own.
func (w *Watch) Stalled() (stalled time.Duration) {
	_, delay := w.pace()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, gap := range w.gaps {
		own := max(0, tick-delay, gap-loopDelays*delay)
		stalled += gap - own
	}
	return stalled
}
