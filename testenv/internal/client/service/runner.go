// Package service owns the service that a case runs as a function, and the dependencies of its handler. It has the steps
// of their faults, which leave the broker alone.
package service

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/record"
)

// Runner runs the instances of a service, one after another. It is safe for concurrent use.
type Runner struct {
	scope  *scope.Scope
	leases *lease.Set
	record *record.Record
	judge  *judge.Judge
	set    *Set
	body   Body

	current atomic.Pointer[Instance]
}

// Body is what the instances of a service run: a function, or a program.
type Body struct {
	// Run runs one instance, and asks it to stop once ctx is canceled. It returns when the instance has ended.
	Run func(ctx context.Context) error
	// Kill ends the process of the running instance immediately, and returns once it is gone. Run starts no other process, and
	// returns once its context is canceled. Kill is nil for a function.
	Kill func()
}

// Start starts the first instance. Each instance ends with the scope.
func (s *Set) Start(life *scope.Scope, leases *lease.Set, rec *record.Record, j *judge.Judge, body Body) *Runner {
	r := &Runner{scope: life, leases: leases, record: rec, judge: j, set: s, body: body}
	r.start()
	return r
}

// start returns once the goroutine of a new instance runs.
func (r *Runner) start() {
	i := &Instance{Runner: r, done: make(chan struct{})}
	i.ctx, i.cancel = context.WithCancel(r.scope.Context())
	r.current.Store(i)
	r.judge.NoteActivity()
	running := make(chan struct{})
	go func() {
		defer close(i.done)
		r.set.add(i)
		for _, t := range r.set.Topics() {
			t.Starting(i)
		}
		defer func() {
			i.isEnding.Store(true)
			for _, t := range r.set.Topics() {
				t.Stopped(i)
			}
		}()
		r.record.Timeline().Add("service", "an instance starts")
		r.set.runAs(i, func() {
			close(running)
			r.serve(i.ctx)
		})
	}()
	<-running
	r.scope.StopAtEnd("the service", func() { r.finish(i) })
}

// serve calls the service's function, and tells the judge if it panics or returns too early.
func (r *Runner) serve(ctx context.Context) {
	// This error remains if the function ends its goroutine with runtime.Goexit instead of returning.
	err := errors.New("its goroutine was ended, as require does")
	defer func() {
		if value := recover(); value != nil {
			r.noteExit(newCrash(value))
			return
		}
		switch {
		case ctx.Err() != nil:
			r.record.Timeline().Add("service", "the instance has stopped, and returned %v", err)
		case err == nil:
			r.noteExit(errors.New("the function of RunService returned nil before its context was canceled"))
		default:
			r.noteExit(fmt.Errorf("the function of RunService returned before its context was canceled: %w", err))
		}
	}()
	err = judge.RunService(ctx, r.body.Run)
}

func (r *Runner) noteExit(err error) {
	r.record.Timeline().Add("service", "%v", err)
	r.judge.NoteServiceExit(err)
}

// finish stops an instance when the clients are closed. If the service has panicked and no check has reported that,
// finish panics too, so that the clean-up reports it.
func (r *Runner) finish(i *Instance) {
	i.cancel()
	<-i.done
	if crashed := r.judge.TakeServicePanic(); crashed != nil {
		panic(crashed)
	}
}

// crash is the error of an instance that has panicked. It blames the client, and has the stack for the log.
type crash struct {
	client *panicking.Client
	stack  *poll.Panicked
}

// newCrash must be called while the goroutine is panicking.
func newCrash(value any) crash {
	at, _ := panicking.Where()
	return crash{
		client: &panicking.Client{Function: "the service", Value: value, At: at},
		stack:  &poll.Panicked{Value: value, At: at, Stack: debug.Stack()},
	}
}

func (c crash) Error() string   { return c.client.Error() }
func (c crash) Unwrap() []error { return []error{c.client, c.stack} }

// restart is the time at which a new instance was started, and the number of the clients' connections until then.
type restart struct {
	at        time.Time
	connected int64
}

// Redeploy returns a fault that stops the running instance at work. Healing it starts the next one.
func (r *Runner) Redeploy() fault.Steps {
	var stopped atomic.Pointer[Instance]
	var restarted atomic.Pointer[restart]
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			i, err := r.cancelCurrent(ctx)
			stopped.Store(i)
			restarted.Store(nil)
			return err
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
				restarted.Store(&restart{at: time.Now(), connected: r.leases.ClientCounts().Connected})
				r.start()
			}
			return nil
		},
		Effect: func() string { return r.effectSince(restarted.Load()) },
	}
}

// cancelCurrent cancels the context of the running instance. If it consumes a workload's topic, it first gets messages to hold.
func (r *Runner) cancelCurrent(ctx context.Context) (*Instance, error) {
	i := r.current.Load()
	switch {
	case i.ctx.Err() != nil:
		return nil, errors.New("the service is stopped already: heal that fault first")
	case i.hasReturned():
		return nil, errors.New("the service is not running")
	}
	if topics := seq.Filter(r.set.Topics(), func(t Topic) bool { return t.Supplies(i) }); len(topics) > 0 {
		release, err := i.fill(ctx, topics)
		if err != nil {
			release()
			return nil, err
		}
		state := "holds messages that it has received and not finished"
		if !i.hold.Load().inBurst.isReached.Load() {
			state = "holds no message, because other members of its group have handled them all"
		}
		r.record.Timeline().Add("service", "the instance %s", state)
		defer i.releaseAfterCancel(release)
	}
	i.cancel()
	return i, nil
}

// effectSince returns what the links have seen of a new client, or "". If a function only uses a consumer that was opened
// elsewhere, its restart does nothing to that consumer.
func (r *Runner) effectSince(s *restart) string {
	if s == nil {
		return ""
	}
	if opened := r.leases.ClientCounts().Connected - s.connected; opened > 0 {
		return "opened " + evidence.Plural(opened, "connection") + " after its restart"
	}
	return fault.EffectIf(r.leases.Tally().Read().HasStartedSince(s.at), "began anew on its old connections")
}
