// Package service owns the services that a case runs as functions or programs, and the dependencies of their handlers.
// It has the steps of their faults, which leave the broker alone.
package service

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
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
	// Another returns the body for a process that runs beside this one. It is nil for a function.
	Another func() (Body, error)

	// origin is nil unless [Runner.ScaleOut] has started the body.
	origin *Runner
}

// Start starts the first instance. Each instance ends with the scope.
func (s *Set) Start(life *scope.Scope, leases *lease.Set, rec *record.Record, j *judge.Judge, body Body) *Runner {
	r := &Runner{scope: life, leases: leases, record: rec, judge: j, set: s, body: body}
	s.noteCase()
	r.start()
	return r
}

// Current returns the latest instance.
func (r *Runner) Current() *Instance { return r.current.Load() }

func (r *Runner) scaled(w waits.Wait) time.Duration { return r.leases.Scaled(time.Duration(w)) }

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
			if noteReturn := i.atReturn.Load(); noteReturn != nil {
				(*noteReturn)()
			}
		}()
		r.record.Timeline().Add("service", "an instance starts")
		r.set.runAs(i, func(ctx context.Context) {
			close(running)
			r.serve(ctx)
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
