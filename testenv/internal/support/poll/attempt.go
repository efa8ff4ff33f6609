package poll

import (
	"context"
	"errors"
	"os"
	"reflect"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

// outcome is the result of one probe's goroutine. It is sent once, on a buffered channel, and
// never touched again, so an abandoned probe shares no state with the wait.
type outcome struct {
	err error
	end time.Time
	// broken is set if the probe panicked or ended its goroutine.
	broken bool
}

// attempt runs one probe, and waits until the probe returns, the outer context ends, or the grace period expires. A
// non-nil error ends the wait.
func (w *wait) attempt(p Probe) (outcome, error) {
	w.result.Probes++
	done := make(chan outcome, 1)
	go run(w.probes, p, done)

	hung := make(chan struct{})
	defer Deadline{w.deadline.From, w.deadline.Budget + w.options.Grace}.afterFunc(func() { close(hung) })()
	var out outcome
	select {
	case out = <-done:
	case <-w.outer.Done():
		// A probe that had finished when the context ended still counts.
		select {
		case out = <-done:
		default:
			w.result.Took = Since(w.start)
			return outcome{}, w.ended(context.Cause(w.outer))
		}
	case <-hung:
		select {
		case out = <-done:
		default:
			w.result.Took = Since(w.start)
			w.result.Hung = true
			w.result.Last = after(ErrHung, w.result.Last)
			return outcome{}, w.result.Last
		}
	}
	return out, w.judge(out)
}

// judge records an outcome, and returns an error if the outcome ends both Until and Holds.
func (w *wait) judge(out outcome) error {
	w.result.Took = Between(w.start, out.end)
	var stop *stopped
	switch {
	case out.err == nil:
		w.result.Last = nil
		return nil
	case out.broken:
		w.result.Last = out.err
		return w.ended(out.err)
	case errors.As(out.err, &stop) && !w.cutShort(out):
		// Unwrap the outermost error only: what a caller wrapped around Stop adds information.
		w.result.Last = out.err
		if top, ok := out.err.(*stopped); ok { //nolint:errorlint // only the outermost is unwrapped
			w.result.Last = top.err
		}
		return w.ended(w.result.Last)
	}
	if !w.cutShort(out) || w.result.Last == nil {
		w.result.Last = out.err
	}
	if w.outer.Err() != nil {
		return w.ended(context.Cause(w.outer))
	}
	return nil
}

// cutShort reports whether a probe failed only because its context had ended. A connection whose
// deadline comes from that context fails with os.ErrDeadlineExceeded.
func (w *wait) cutShort(out outcome) bool {
	if !w.late(out) {
		return false
	}
	return errors.Is(out.err, context.DeadlineExceeded) || errors.Is(out.err, context.Canceled) ||
		errors.Is(out.err, os.ErrDeadlineExceeded)
}

// late reports whether a probe's context ended before the probe did.
func (w *wait) late(out outcome) bool { return w.lateness(out) >= 0 || w.probes.Err() != nil }

// lateness returns how long after the deadline a probe has ended.
func (w *wait) lateness(out outcome) time.Duration {
	return Between(w.deadline.From, out.end) - w.deadline.Budget
}

// probeEntry is the name of [run].
var probeEntry = runtime.FuncForPC(reflect.ValueOf(run).Pointer()).Name()

// RunsProbe reports whether a goroutine that has begun with a function runs the probe of a wait.
func RunsProbe(entry string) bool { return entry == probeEntry }

func run(ctx context.Context, p Probe, done chan<- outcome) {
	returned := false
	var err error
	defer func() {
		out := outcome{err: err, end: time.Now()}
		if !returned {
			out.broken = true
			// A panic is returned to the wait as an error, because the test's clean-up, which
			// stops the brokers, still has to run.
			if value := recover(); value != nil {
				at, _ := panicking.Where()
				out.err = &Panicked{Value: value, At: at, Stack: debug.Stack()}
			} else {
				out.err = ErrGoexit
			}
		}
		done <- out
	}()
	err = p(ctx)
	returned = true
}
