package tally

import (
	"maps"
	"slices"
	"time"
)

// consumer identifies a Pulsar consumer.
type consumer struct {
	conn *Conn
	id   uint64
}

type consumerState struct {
	source     Source
	subscribed time.Time
	hasPermits bool
}

// Deletion is a Pulsar subscription that the client has deleted.
type Deletion struct {
	Source
	// Highest is the highest ID of the messages that the subscription had delivered.
	Highest int64
	// Subscribed is when the consumer that deleted it had subscribed.
	Subscribed time.Time
	// Recreated is when the client asked for the subscription again, or zero. IsAtEnd says that it then began after the
	// stored messages.
	Recreated time.Time
	IsAtEnd   bool
}

// Subscribe notes that the broker has accepted a consumer. isAtEnd says that a new subscription begins after the stored
// messages.
func (c *Conn) Subscribe(id uint64, source Source, isAtEnd bool) {
	c.update(func(t *Tally, now time.Time) {
		if t.consumers == nil {
			t.consumers = map[consumer]*consumerState{}
			t.summary.Consumers = map[string]int{}
		}
		// A consumer that repeats its request keeps its permits.
		if at := (consumer{c, id}); t.consumers[at] == nil && len(t.consumers) < maxKeys && len(t.summary.Consumers) < maxKeys {
			t.consumers[at] = &consumerState{source: source, subscribed: now}
			t.summary.Consumers[source.Group] = 0
			t.arrivalsOf(source).joins.add(now, 1)
		}
		deletions := t.summary.Deletions
		if i := slices.IndexFunc(deletions, func(d Deletion) bool { return d.Source == source && d.Recreated.IsZero() }); i >= 0 {
			deletions[i].Recreated = c.asked
			deletions[i].IsAtEnd = isAtEnd
		}
	})
}

// GrantPermits notes that a consumer has asked for messages.
func (c *Conn) GrantPermits(id uint64) {
	c.update(func(t *Tally, _ time.Time) {
		if state := t.consumers[consumer{c, id}]; state != nil {
			state.hasPermits = true
		}
	})
}

// CloseConsumer notes that the client or the broker has closed a consumer.
func (c *Conn) CloseConsumer(id uint64) {
	c.update(func(t *Tally, _ time.Time) { delete(t.consumers, consumer{c, id}) })
}

// Unsubscribe notes that the broker has deleted a subscription at the request of its consumer.
func (c *Conn) Unsubscribe(id uint64, source Source) {
	c.update(func(t *Tally, now time.Time) {
		d := Deletion{Source: source, Highest: t.stream(source).highest, Subscribed: now}
		if state := t.consumers[consumer{c, id}]; state != nil {
			d.Subscribed = state.subscribed
		}
		if len(t.summary.Deletions) < maxKeys {
			t.summary.Deletions = append(t.summary.Deletions, d)
		}
	})
	c.CloseConsumer(id)
}

func (c *Conn) forgetConsumers() {
	if c.tally != nil {
		c.tally.mu.Lock()
		defer c.tally.mu.Unlock()
		delete(c.tally.kafka.fetchers, c)
		for _, a := range c.tally.arrivals {
			delete(a.consumers, c)
		}
		maps.DeleteFunc(c.tally.consumers, func(at consumer, _ *consumerState) bool { return at.conn == c })
	}
}

// countConsumers returns [Reading.Consumers]. A consumer of several partitions counts once.
func (t *Tally) countConsumers() map[string]int {
	ofGroup := maps.Clone(t.summary.Consumers)
	ofSource := map[Source]int{}
	for at, state := range t.consumers {
		if at.conn.link.IsOfClient() {
			source := state.source
			ofSource[source]++
			ofGroup[source.Group] = max(ofGroup[source.Group], ofSource[source])
		}
	}
	return ofGroup
}

// findWithoutPermits returns [Reading.WithoutPermits].
func (t *Tally) findWithoutPermits() map[Source]time.Time {
	found := map[Source]time.Time{}
	hasPermits := map[Source]bool{}
	for at, state := range t.consumers {
		if at.conn.link.IsOfClient() {
			source := state.source
			found[source] = Later(found[source], state.subscribed)
			hasPermits[source] = hasPermits[source] || state.hasPermits
		}
	}
	maps.DeleteFunc(found, func(source Source, _ time.Time) bool { return hasPermits[source] })
	return found
}
