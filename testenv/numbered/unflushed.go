package numbered

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

const (
	// leftoverLimit is how long the next instance waits to learn whether its predecessor's goroutines send their buffer.
	leftoverLimit = 5 * time.Second
	// unconfirmedDelay is how long a broker may take to store a request that it does not respond to.
	unconfirmedDelay = 500 * time.Millisecond
)

// unflushed finds the messages that an instance has reported as sent, and that were stored only after its stop, by the
// goroutines which it has left behind. A real process would have lost them. It is safe for concurrent use.
type unflushed struct {
	*base
	linkView *linkView
	reader   *reader
	blame    *blame
	producer *producer

	// canReceive says that no active fault keeps the clients from the broker.
	canReceive atomic.Bool

	mu sync.Mutex
	// pending has the messages that were not stored at the latest stop of a service.
	pending map[*service.Runner][]history.ID
	// isFlushed says that all messages of a service were stored at its latest stop.
	isFlushed map[*service.Runner]bool
}

// AwaitsResponses implements [service.Topic].
func (d *deployments) AwaitsResponses() bool {
	return d.topic.producer.sends.read().queued > 0 && d.topic.unflushed.canReceive.Load() && !d.topic.linkView.sendsUnconfirmed()
}

// HasResumed implements [service.Topic].
func (d *deployments) HasResumed(i *service.Instance) bool {
	t := d.topic
	t.unflushed.mu.Lock()
	isFlushed := t.unflushed.isFlushed[i.Runner]
	t.unflushed.mu.Unlock()
	sent := t.producer.sentBy(i)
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
func (u *unflushed) notePending(s service.Stop) {
	u.mu.Lock()
	delete(u.isFlushed, s.Runner)
	u.mu.Unlock()
	if u.producer.sends.read().acknowledged == 0 || !u.canReceive.Load() {
		return
	}
	asOf := u.history.Now()
	if u.linkView.sendsUnconfirmed() { // No response orders such a request before the stop.
		poll.Sleep(u.env.Context(), u.scaled(unconfirmedDelay))
	}
	ctx, cancel := u.limited(bestEffortLimit + u.reader.messages.timeToRead())
	defer cancel()
	topic, err := u.reader.messages.Peek(ctx)
	if err != nil {
		u.owners.Record.Timeline().Add("note", "%q could not be read when the instance had stopped: %v", u.name, err)
		return
	}
	isMissing := setOf(idsOf(lost(check.Peek(u.history, asOf, topic.Read.Partitions))))
	own := slices.DeleteFunc(u.producer.sentBy(s.Instance), func(id history.ID) bool { return !isMissing[id] })
	isLeftBehind := len(own) > 0 && s.HasGoroutines() // Those of a closed client have ended by now.
	u.mu.Lock()
	defer u.mu.Unlock()
	u.isFlushed[s.Runner] = len(own) == 0
	if isLeftBehind {
		u.pending[s.Runner] = own
	}
}

// noteUnflushed records the pending messages that are stored before the next instance of their service runs.
func (u *unflushed) noteUnflushed(next *service.Instance) {
	u.mu.Lock()
	pending := setOf(u.pending[next.Runner])
	delete(u.pending, next.Runner)
	u.mu.Unlock()
	var late []check.Placed
	deadline := poll.In(u.scaled(leftoverLimit))
	for len(pending) > 0 && len(late) == 0 && !deadline.HasPassed() && poll.Sleep(u.env.Context(), time.Second) {
		if topic, err := u.reader.readWithoutAppending(bestEffortLimit); err == nil {
			late = placedWhere(topic, func(_ *check.View, p check.Placed) bool { return pending[p.ID] })
		}
	}
	for _, p := range late {
		u.history.Append(history.Event{Kind: history.Unflushed, Span: history.One(p.ID)})
	}
}

func (u *unflushed) judgeUnflushed(topic *check.Topic) {
	u.report.T.Helper()
	if len(topic.Evaluate(check.ServiceFlushes).Violations) > 0 {
		u.blame.judgeWith(topic, check.ServiceFlushes, func(*check.Topic, history.ID) verdict.Signs {
			return verdict.Signs{ClientAct: "it has stopped before its producer had sent them"}
		})
	}
}
