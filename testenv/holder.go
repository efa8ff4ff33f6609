package testenv

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// holder owns the broker handles of a test or of faultgate up. Its exported methods are those that up calls.
type holder struct {
	lease.Options

	leases    *lease.Set
	scheduler *scheduler.Scheduler
	// end reports a mistake in a call that has no error result, such as asking for a fault that the broker does not
	// support. Neither end nor skip returns.
	end  func(reason error)
	skip func(format string, args ...any)

	// ordinary is the test of a holder from [StartKafka] or its siblings, or nil. Each of those calls has its own holder,
	// and earlierClusters counts the test's earlier calls.
	ordinary        *ordinaryTest
	earlierClusters int
}

func newHolder(o lease.Options, end func(error)) *holder {
	return &holder{
		Options: o, leases: lease.NewSet(o), scheduler: processScheduler, end: end,
		skip: func(format string, args ...any) { end(fmt.Errorf(format, args...)) },
	}
}

// Init prepares a holder from [hooks.NewHolder], which has no test to end. Call methods that may end a test through Try.
func (h *holder) Init(o lease.Options) {
	*h = *newHolder(o, func(reason error) { panic(rejectedCall{reason}) })
}

// rejectedCall is the panic value that unwinds the stack to Try. It takes the place of t.Fatal if there is no test.
type rejectedCall struct{ reason error }

// Try runs call, and returns the error with which a method of a broker would have ended a test, or nil.
func (h *holder) Try(call func()) (err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case rejectedCall:
			err = p.reason
		default:
			panic(p)
		}
	}()
	call()
	return nil
}

func (h *holder) Leases() *lease.Set { return h.leases }

// Begin returns the injection of a fault, without applying it.
func (h *holder) Begin(f Fault) *lifecycle.Injection {
	steps := h.stepsOf(f)
	steps.Read = h.watch(f)
	return lifecycle.Begin(steps)
}

// watch returns a function that reads the links' counters for a fault.
func (h *holder) watch(f Fault) func() lifecycle.Reading {
	read := h.leases.Watch(f.hits.selection())
	return func() lifecycle.Reading {
		r := read()
		r.OnlyDenials = f.ofAccess
		return r
	}
}

func (h *holder) endIf(reason error) {
	if reason != nil {
		h.Helper()
		h.end(reason)
	}
}

func (h *holder) environmentf(kind evidence.ReasonKind, format string, args ...any) {
	h.Helper()
	h.end(evidence.Environmentf(kind, format, args...))
}

// observe records the client settings that requests reveal, unless the test writes those requests itself.
func (h *holder) observe(watch func(*observed.Clients, *framing.Rules), rules *framing.Rules) {
	if !h.Case.Client.IsNone {
		watch(h.leases.Observed(), rules)
	}
}
