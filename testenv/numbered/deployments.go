package numbered

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// deployments is the [service.Topic] of a topic.
type deployments struct {
	topic *Topic
	// isCalm says that the consumer had recovered when the latest restart began.
	isCalm atomic.Bool
	// target is the service whose calls of Handled may be held, together with those of unknown callers.
	target atomic.Pointer[service.Runner]

	mu sync.Mutex
	// consumers has the services whose goroutines have called Handled. Any other caller counts as nil.
	consumers map[*service.Runner]bool
}

// Starting implements [service.Topic].
func (d *deployments) Starting(i *service.Instance) {
	d.topic.noteUnflushed(i)
	if d.isCalm.Load() {
		d.topic.noteFloor()
	}
	d.topic.endStops(i)
	d.topic.history.Append(history.Event{Kind: history.Started, Actor: i.Number})
}

// Stopped implements [service.Topic].
func (d *deployments) Stopped(s service.Stop) {
	t := d.topic
	if t.env.Context().Err() != nil {
		return
	}
	t.noteEnd()
	if s.IsKill && s.IsProgram() {
		t.handledAtStop = nil // A killed process does not close.
	}
	if s.IsHeld || s.IsKill {
		t.noteUnfinished(s)
	}
	t.history.Append(history.Event{Kind: history.Stopped, Actor: s.Number})
	t.notePending(s)
}

// Supplies implements [service.Topic].
func (d *deployments) Supplies(i *service.Instance) bool {
	return d.mayConsume(i.Runner) && d.topic.canReceive.Load()
}

// mayConsume reports whether a service may be the topic's consumer. It is, unless each call of Handled is known to be another
// service's, or the service is known only as a producer.
func (d *deployments) mayConsume(r *service.Runner) bool {
	isRead := d.topic.results.isDeclared() && d.topic.history.Query(hasDeliveries)
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.consumers[r] || (d.consumers[nil] || isRead) && !d.topic.sends.has(r)
}

// hasConsumer reports whether a caller of Handled meets a condition.
func (d *deployments) hasConsumer(meets func(*service.Runner) bool) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Keys(d.consumers)), meets)
}

// Handlers implements [service.Topic].
func (d *deployments) Handlers(i *service.Instance) []*aim.Point {
	if d.topic.results.isDeclared() {
		return nil
	}
	d.target.Store(i.Runner)
	return []*aim.Point{&d.topic.handler}
}

// HoldWork implements [service.Topic].
func (d *deployments) HoldWork(ctx context.Context, h *service.Hold) (bool, error) {
	return d.topic.holdWork(ctx, h)
}

// StepsAt implements [service.Topic].
func (d *deployments) StepsAt(ctx context.Context, p *aim.Point) ([]aim.Step, error) {
	t := d.topic
	if !t.canReceive.Load() || !t.history.Query(hasDeliveries) {
		return nil, nil
	}
	return t.stepsAt(ctx, p)
}

// Strike implements [service.Topic].
func (d *deployments) Strike(ctx context.Context, s aim.Strike) (*aim.Shot, func(context.Context) error) {
	return d.topic.strike(ctx, s)
}

// CommitsWithin implements [service.Topic].
func (d *deployments) CommitsWithin(ctx context.Context) time.Duration {
	return d.topic.watchCommits(ctx)
}

// CheckKill implements [service.Topic].
func (d *deployments) CheckKill(i *service.Instance) error {
	t := d.topic
	const advice = ", so a function cannot show what a kill would lose: run the service with RunProgram, or use Redeploy"
	switch {
	case t.spec.OnlyQueues && len(t.sentBy(i)) > 0:
		return errors.New("the producer only queues its messages, and a function cannot show whether they survive a kill: use Redeploy")
	case !d.Supplies(i):
		return nil
	case t.spec.OwnOffsets || !t.hasJoined():
		return errors.New("the consumer keeps its position outside the group" + advice)
	case t.hidesAcknowledgements() && t.owners.Leases.Tally().Read().Unreadable:
		return errors.New("the links cannot read the consumer's acknowledgements" + advice)
	}
	return nil
}

// admit reports whether a call of Handled counts. It blocks while a fault needs the message to be in hand.
func (d *deployments) admit(id history.ID) bool {
	caller := d.topic.owners.Services.Starter()
	d.mu.Lock()
	d.consumers[caller] = true
	d.mu.Unlock()
	d.topic.stops.noteReport()
	if caller == nil || caller == d.target.Load() {
		// Whether a message is dropped depends on its commit, and not on the hold.
		if handler := &d.topic.handler; handler.IsAiming() {
			handler.Call([]byte(d.topic.wireNumber(id)), nil)
		}
	}
	return !d.topic.stops.dropsReport(id, caller)
}

// noteUnfinished records the messages that the group has committed at a stop, and that are not handled.
func (t *Topic) noteUnfinished(at service.Stop) {
	if !t.deployments.mayConsume(at.Runner) {
		return
	}
	t.updatePosition()
	topic, err := t.readWithoutAppending(waits.BestEffort)
	if err != nil {
		t.owners.Record.Timeline().Add("note", "%q could not be read when the instance had stopped: %v", t.Name, err)
		return
	}
	committed := t.findUnfinished(topic)
	find := func() []check.Placed {
		t.pollDeadLetters()
		return seq.Filter(committed, func(p check.Placed) bool { return !t.history.IsHandled(p.ID) })
	}
	usual := poll.In(t.usualLag() + t.scaled(waits.Idle))
	isHeld := func(p check.Placed) bool { return t.shots.isHeld(p.ID) }
	isComplete := func() bool {
		unfinished := find()
		return len(unfinished) == 0 || usual.HasPassed() && slices.ContainsFunc(unfinished, isHeld) // That one cannot show.
	}
	if !t.awaitReports(at, isComplete) {
		return
	}
	s := &stop{Stop: at, unfinished: setOf(seq.Map(find(), func(p check.Placed) history.ID { return p.ID }))}
	if len(s.unfinished) == 0 {
		return
	}
	s.latest = history.ID(t.history.Len())
	s.succeeded = make(chan struct{})
	s.succeed = sync.OnceFunc(func() { close(s.succeeded) })
	t.stops.all.Store(new(append(slices.Clip(t.stops.list()), s)))
	t.owners.Record.Timeline().Add("service", "the group has committed %s of %q that the instance has not handled",
		evidence.Plural(len(s.unfinished), "message"), t.Name)
}

// endStops records that a service has its next instance. The results that its predecessor has stored are read first.
func (t *Topic) endStops(next *service.Instance) {
	for _, s := range t.stops.list() {
		if s.Runner == next.Runner && !s.isOver.Load() {
			if t.results.isDeclared() && !s.IsProgram() {
				poll.Sleep(t.env.Context(), t.usualLag())
			}
			_ = t.results.readResults() // A check reports the results that cannot be read.
			s.isOver.Store(true)
		}
	}
}

// awaitReports lets the history catch up with what a service has stored, while its outputs are held. It reports whether that
// has succeeded.
func (t *Topic) awaitReports(at service.Stop, isComplete func() bool) bool {
	if t.results.readResults() != nil {
		return false
	}
	// Whatever a program has stored counts, however late it shows.
	mayLag := !at.IsAtHandler && (!at.IsProgram() || !t.results.isDeclared())
	if mayLag {
		t.run(t.env.Context(), goal{holds: isComplete, budget: t.scaled(waits.Lag)})
	}
	return t.env.Context().Err() == nil
}
