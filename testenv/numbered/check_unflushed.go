package numbered

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// unflushed has the messages that an instance has reported as sent, and that may be stored only after its stop, by the
// goroutines which it has left behind. A real process would have lost them. It is safe for concurrent use.
type unflushed struct {
	// canReceive says that no active fault keeps the clients from the broker.
	canReceive atomic.Bool

	pendingMu sync.Mutex
	// pending has the messages that were not stored at the latest stop of a service.
	pending map[*service.Runner][]history.ID
	// isFlushed says that all messages of a service were stored at its latest stop.
	isFlushed map[*service.Runner]bool
}

// AwaitsResponses implements [service.Topic].
func (d *deployments) AwaitsResponses() bool {
	return d.topic.sends.read().queued > 0 && d.topic.canReceive.Load() && !d.topic.sendsUnconfirmed()
}

// HasResumed implements [service.Topic].
func (d *deployments) HasResumed(i *service.Instance) bool {
	t := d.topic
	t.pendingMu.Lock()
	isFlushed := t.isFlushed[i.Runner]
	t.pendingMu.Unlock()
	sent := t.sentBy(i)
	return isFlushed && t.history.Query(func(s *history.State) bool {
		return slices.ContainsFunc(sent, func(id history.ID) bool {
			outcome, _ := s.Outcome(id)
			return outcome == history.Acknowledged
		})
	})
}

// notePending records the messages of a stopped instance that are not stored yet. The links hold the clients' requests
// meanwhile. An instance without goroutines cannot store them any more: either they are lost, or they wait in a store that
// survives, such as an outbox.
func (t *Topic) notePending(s service.Stop) {
	t.pendingMu.Lock()
	delete(t.isFlushed, s.Runner)
	t.pendingMu.Unlock()
	if t.sends.read().acknowledged == 0 || !t.canReceive.Load() {
		return
	}
	asOf := t.history.Now()
	if t.sendsUnconfirmed() { // No response orders such a request before the stop.
		poll.Sleep(t.env.Context(), t.scaled(waits.Unconfirmed))
	}
	ctx, cancel := t.limited(time.Duration(waits.BestEffort) + t.reference.timeToRead())
	defer cancel()
	topic, err := t.reference.Peek(ctx)
	if err != nil {
		t.owners.Record.Timeline().Add("note", "%q could not be read when the instance had stopped: %v", t.name, err)
		return
	}
	isMissing := setOf(idsOf(lost(check.Peek(t.history, asOf, topic.Read.Partitions))))
	own := slices.DeleteFunc(t.sentBy(s.Instance), func(id history.ID) bool { return !isMissing[id] })
	var isLeftBehind bool
	if len(own) > 0 {
		isLeftBehind, err = s.HasGoroutines() // Those of a closed client have ended by now.
	}
	if err != nil {
		t.owners.Judge.LeftOut(check.ServiceFlushes.ID, err.Error())
	}
	t.pendingMu.Lock()
	defer t.pendingMu.Unlock()
	t.isFlushed[s.Runner] = len(own) == 0
	if isLeftBehind {
		t.pending[s.Runner] = own
	}
}

// noteUnflushed records the pending messages that are stored before the next instance of their service runs.
func (t *Topic) noteUnflushed(next *service.Instance) {
	t.pendingMu.Lock()
	pending := setOf(t.pending[next.Runner])
	delete(t.pending, next.Runner)
	t.pendingMu.Unlock()
	if len(pending) == 0 {
		return
	}
	var late []check.Placed
	t.run(t.env.Context(), goal{budget: t.scaled(waits.Leftover), every: waits.AtTopic, holds: func() bool {
		if topic, err := t.readWithoutAppending(waits.BestEffort); err == nil {
			late = topic.Select(func(_ *check.View, p check.Placed) bool { return pending[p.ID] })
		}
		return len(late) > 0
	}})
	for _, p := range late {
		t.history.Append(history.Event{Kind: history.Unflushed, Span: history.One(p.ID)})
	}
}
