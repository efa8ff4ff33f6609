package conformance

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// trap makes the handler misbehave for the next new record, its victim.
type trap struct {
	victim atomic.Pointer[string]
	// bait is the only record that may become the victim. Empty is any.
	bait string
	// hangs blocks every delivery of the victim until release is closed. With all, later records
	// are blocked too, or fail at their first delivery.
	hangs, all bool
	release    chan struct{}
	// fails is how many deliveries of the victim return an error. More than one could send it to a dead-letter queue.
	fails      int64
	deliveries atomic.Int64
	// takes is how long the handler needs for every record.
	takes time.Duration
}

var errHandler = errors.New("injected handler failure")

// spring is the part of the handler that hangs or fails.
func (r *run) spring(value string, first bool) error {
	if t := r.trap.Load(); t != nil {
		if first && (t.bait == "" || t.bait == value) {
			t.victim.CompareAndSwap(nil, &value)
		}
		victim := t.victim.Load()
		caught := victim != nil && *victim == value
		fails := caught && t.deliveries.Add(1) <= t.fails || t.all && first && t.fails > 0
		time.Sleep(t.takes)
		if t.hangs && (caught || t.all && victim != nil) {
			<-t.release
		}
		if fails {
			r.history.reject(value)
			return errHandler
		}
	}
	if r.history.wasRejected(value) {
		r.awaitObservation() // a quick redelivery must not hide that the record was committed
	}
	return nil
}

func (r *run) hangHandler() { r.setTrap("the handler hangs on one record", &trap{hangs: true}) }
func (r *run) failHandler() { r.setTrap("the handler fails on one record", &trap{fails: 1}) }

func (r *run) failAllHandlers() {
	r.setTrap("the handler fails once on every record", &trap{fails: 1, all: true})
}

// slowHandler gives the consumer work for some seconds, and time to fetch it.
func (r *run) slowHandler() {
	const takes, perPartition = 25 * time.Millisecond, 100
	r.setTrap("the handler is slow", &trap{takes: takes})
	r.burstSize.Store(min(r.burstSize.Load(), 2*perPartition*r.partitions.Load()))
	r.Do((*run).backlog, last(time.Second))
}

func (r *run) setTrap(name string, t *trap) {
	t.release = make(chan struct{})
	r.inject(testenv.Fault{
		Name: name, BitesWithin: consumerPatience,
		Apply: func(ctx context.Context) error {
			if t.fails > 0 && r.client.Key != nil { // only records with the victim's key can overtake it
				values := r.issueWithOneKey()
				t.bait = values[0]
				r.trap.Store(t)
				return r.appendTo(ctx, 0, values)
			}
			r.trap.Store(t)
			_, err := r.appendToAll(ctx, 5)
			return err
		},
		Bites: func(context.Context) error {
			if t.victim.Load() == nil {
				return errors.New("no record was delivered")
			}
			return nil
		},
		Heal: func(context.Context) error { r.releaseHandler(); return nil },
	})
}

func (r *run) releaseHandler() {
	if t := r.trap.Swap(nil); t != nil {
		close(t.release)
	}
}

// awaitRedelivery gives the client time to deliver the victim more often than it fails.
func (r *run) awaitRedelivery() {
	t := r.trap.Load()
	r.Allow(2*period, func() bool { return t.deliveries.Load() > t.fails })
}

// keepFailing fails a record more often than the usual limits of attempts, and checks that it is not dropped.
func (r *run) keepFailing() {
	t := &trap{fails: 6}
	r.setTrap("the handler keeps failing on one record", t)
	r.Do((*run).awaitRedelivery, Heal)
	v, victim := r.readTopic(), *t.victim.Load()
	if v == nil || t.deliveries.Load() < 2 { // the other checks report a record that is dropped at its first error
		return
	}
	dropped := func(v *validator) []string {
		return v.where(func(p placed) bool { return p.Value == victim && p.handled == 0 && v.committedAt(p) > 0 })
	}
	r.awaitsCommits.Store(true)
	defer r.awaitsCommits.Store(false)
	r.Allow(r.scaled(consumerPatience), func() bool { return r.history.isHandled(victim) || len(v.list(dropped)) > 0 })
	const id = "consumer/keeps-failed-record"
	if !r.expect(id).Check("a record whose handler keeps failing is not committed", func(context.Context) error {
		err := offence(fmt.Sprintf("committed after %d errors", t.deliveries.Load()), v.list(dropped))
		return testenv.WithSymptom(testenv.Loss, r.hinted(id, err))
	}) {
		r.history.finish(victim)
		r.history.forgetCommits()
	}
}

// failAtClose has the handler fail after its consumer was told to stop.
func (r *run) failAtClose() {
	r.Do(FailHandlerAfter((*run).cancelMembers, last(time.Second)), Heal, (*run).leaveAll, (*run).rejoin)
}
