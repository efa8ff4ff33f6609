package poll

import (
	"context"
	"fmt"
	"time"
)

// Holds runs the probe again and again for the whole budget, and succeeds if every probe returns
// nil.
//
// The first failure ends the wait with a *NotHeld. The probe in flight when the budget ends may
// finish within its grace. If it fails only because the budget's own context ended, that is no
// failure, but at least one probe must have succeeded. Clients say that in errors of their own, so
// a probe that fails then with another error is run once more. So is one that had waited for much
// longer than those before it: a client may have stopped in the middle of the budget. A hung probe is
// a failure (errors.Is ErrHung). As with Until, an *Ended means that the wait could not continue.
func Holds(ctx context.Context, o Options, p Probe) (Result, error) {
	w, cancel, err := begin(ctx, o)
	if err != nil {
		return Result{}, err
	}
	defer cancel()

	succeeded := false
	var longest time.Duration // that a probe took to succeed
	for {
		if ctx.Err() != nil {
			return w.result, w.ended(context.Cause(ctx))
		}
		began := time.Now()
		out, err := w.attempt(p)
		switch {
		case w.result.Hung:
			return w.result, w.notHeld()
		case err != nil:
			return w.result, err
		case out.err == nil:
			succeeded = true
			longest = max(longest, out.end.Sub(began))
		case w.late(out) && succeeded:
			took := out.end.Sub(began)
			stopped := took > 2*longest+unusual
			if w.cutShort(out) && !stopped {
				w.result.Last = nil
				return w.result, nil
			}
			err := w.again(p, took, stopped)
			return w.result, err
		default:
			return w.result, w.notHeld()
		}
		if !w.pause() && ctx.Err() == nil {
			return w.result, nil
		}
	}
}

const (
	// unusual is how much longer than the others a probe may take on a busy machine.
	unusual = time.Second
	// ample is enough for a client that has not stopped.
	ample = 10 * time.Second
)

// again judges by one more probe, whose context ends later than the last one took. If the client seems to have stopped,
// this probe has to succeed.
func (w *wait) again(p Probe, took time.Duration, stopped bool) error {
	given := took
	if stopped {
		given = max(took, ample)
	}
	w.deadline = time.Now().Add(given + w.options.Grace)
	probes, cancel := context.WithDeadline(w.outer, w.deadline)
	defer cancel()
	w.probes = probes
	out, err := w.attempt(p)
	switch {
	case w.result.Hung:
		return w.notHeld()
	case err != nil:
		return err
	case out.err != nil && stopped && w.late(out):
		w.result.Last = fmt.Errorf("neither of the last two probes was done after %s: %w", short(took), out.err)
		return w.notHeld()
	case out.err != nil && !w.late(out):
		return w.notHeld()
	}
	w.result.Last = nil
	return nil
}

func (w *wait) notHeld() error {
	return &NotHeld{Budget: w.options.Budget, Result: w.result}
}
