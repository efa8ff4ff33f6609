package service

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// Stop is the moment at which a fault ends an instance: its kill, or the return from a graceful stop. The instance's
// outputs are held meanwhile, so its later work follows this moment in the history.
type Stop struct {
	*Instance
	IsKill bool
	// IsHeld says that an output is held, and IsAtHandler that this output is the call of Handled.
	IsHeld, IsAtHandler bool
}

// IsProgram reports whether the instance is a process, which does nothing after its end.
func (i *Instance) IsProgram() bool { return i.Runner.body.Kill != nil }

// Redeploy returns a fault that stops the running instance gracefully, while it is at work. Healing it starts the next one.
func (r *Runner) Redeploy() fault.Steps { return r.restartAfter(r.terminate) }

// Kill returns a fault that kills the running instance, while it is at work. Healing it starts the next one.
func (r *Runner) Kill() fault.Steps { return r.restartAfter(r.kill) }

// restart is the start of an instance after a fault, and the number of the clients' connections until then.
type restart struct {
	at        time.Time
	connected int64
	instance  *Instance
}

func (r *Runner) restartAfter(stop func(context.Context, *Instance) error) fault.Steps {
	var stopped atomic.Pointer[Instance]
	var restarted atomic.Pointer[restart]
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			stopped.Store(nil)
			restarted.Store(nil)
			i := r.current.Load()
			switch {
			case i.ctx.Err() != nil:
				return errors.New("the service is stopped already: heal that fault first")
			case i.hasReturned():
				return errors.New("the service is not running")
			}
			if err := stop(ctx, i); err != nil {
				return err
			}
			stopped.Store(i)
			return nil
		},
		Proof: func(context.Context) error {
			if !stopped.Load().hasReturned() {
				return judge.ErrServiceHangs
			}
			return nil
		},
		Heal: func(context.Context) error {
			// An instance that hangs gets no successor, which would only hang too.
			if i := stopped.Swap(nil); i != nil && i.hasReturned() {
				s := restart{at: time.Now(), connected: r.leases.ClientCounts().Connected}
				r.start()
				s.instance = r.current.Load()
				restarted.Store(&s)
			}
			return nil
		},
		Effect: func() string { return r.effectSince(restarted.Load()) },
	}
}

// Occupy keeps the running instance from finishing a message, until release is called. It does nothing if it cannot.
func (r *Runner) Occupy(ctx context.Context) (release func()) {
	h, err := r.holdWork(ctx, r.current.Load(), 0)
	if err != nil {
		return func() {}
	}
	return h.Open
}

// terminate asks an instance to stop. Its outputs are held for a moment longer, and again from its return until the topics
// have recorded that.
func (r *Runner) terminate(ctx context.Context, i *Instance) error {
	h, err := r.holdWork(ctx, i, 0)
	if err != nil {
		return err
	}
	holdRequests := r.requestHolder()
	if h.IsEmpty() { // Otherwise the last commit would keep the function from returning while its outputs are held.
		holdRequests()
	}
	var isRecording sync.Mutex
	i.atReturn.Store(new(func() {
		isRecording.Lock()
		holdRequests()
		h.Close()
		r.noteStop(h, false)
		r.release(h)
	}))
	i.cancel()
	select {
	case <-i.done:
	case <-time.After(r.scaled(waits.Cancel)):
	}
	if isRecording.TryLock() { // Otherwise the instance has returned, and releases the outputs itself.
		r.release(h)
		isRecording.Unlock()
	}
	return nil
}

// kill kills a program, and drops what its outputs hold. A function cannot be killed. The topics record what a kill would
// lose at this moment, and the function then stops gracefully.
func (r *Runner) kill(ctx context.Context, i *Instance) error {
	for _, t := range r.set.Topics() {
		if i.IsProgram() {
			break
		}
		if err := t.CheckKill(i); err != nil {
			return err
		}
	}
	h, err := r.holdWork(ctx, i, r.timeToCommit(ctx, i))
	if err != nil {
		return err
	}
	defer r.release(h)
	defer i.cancel()
	if i.IsProgram() {
		r.body.Kill()
		defer h.drop()
	} else {
		h.Close()
		r.requestHolder()()
	}
	r.noteStop(h, true)
	return nil
}

// timeToCommit returns how long an instance has to be held, so that a timer of its client commits meanwhile.
func (r *Runner) timeToCommit(ctx context.Context, i *Instance) time.Duration {
	d := r.scaled(waits.UsualHold)
	for _, t := range r.set.Topics() {
		if t.Supplies(i) {
			d = max(d, t.CommitsWithin(ctx)+r.scaled(waits.Commit))
		}
	}
	return min(d, r.scaled(waits.LongestHold))
}

// requestHolder returns a function that holds the clients' requests to the brokers, if a producer waits for their responses.
// The topics can then read what was stored before a stop.
func (r *Runner) requestHolder() (holdRequests func()) {
	if !slices.ContainsFunc(r.set.Topics(), Topic.AwaitsResponses) {
		return func() {}
	}
	for _, l := range r.leases.Links() {
		l.SetValve(&r.set.requests)
	}
	return r.set.requests.Close
}

func (r *Runner) release(h *Hold) {
	h.Open()
	r.set.requests.Open()
}

func (r *Runner) noteStop(h *Hold, isKill bool) {
	isHeld := !h.IsEmpty()
	for _, t := range r.set.Topics() {
		t.Stopped(Stop{Instance: h.Instance, IsKill: isKill, IsHeld: isHeld, IsAtHandler: h.IsAtHandler})
	}
}

// effectSince returns what shows that the restart has reached the client, or "". If a function only uses a consumer that was
// opened elsewhere, its restart does nothing to that consumer.
func (r *Runner) effectSince(s *restart) string {
	if s == nil {
		return ""
	}
	if opened := r.leases.ClientCounts().Connected - s.connected; opened > 0 {
		return "opened " + evidence.Plural(opened, "connection") + " after its restart"
	}
	if r.leases.Tally().Read().HasStartedSince(s.at) {
		return "began anew on its old connections"
	}
	topics := r.set.Topics()
	hasResumed := slices.ContainsFunc(topics, func(t Topic) bool { return t.HasResumed(s.instance) })
	onlyProduces := seq.All(topics, func(t Topic) bool { return !t.Supplies(s.instance) })
	return fault.EffectIf(hasResumed && onlyProduces, "had sent all its messages, and sent new ones on its old connections")
}
