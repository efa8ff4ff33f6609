package tally

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// This file lets a failure follow a message through its retries. No rule of a verdict reads it.

const (
	// maxPulled bounds the messages that are kept for one group.
	maxPulled = 50_000
	// maxDeliveryTimes bounds [Message.Times].
	maxDeliveryTimes = 8
)

// Relay is a partition of Kafka or Pulsar that the clients both write and read, as they do with a retry topic.
type Relay struct {
	// The group is empty unless exactly one reads a Kafka partition. On Pulsar, the topic names the partition.
	Source
	Partition int
}

// Relays returns the relays, sorted.
func (t *Tally) Relays() (all []Relay) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for p, l := range t.kafka.logs {
		r := Relay{Source{Topic: p.Topic}, int(p.Number)}
		if groups := slices.Collect(maps.Keys(l.groups)); len(groups) == 1 {
			r.Group = groups[0]
		}
		all = append(all, r)
	}
	for source := range t.modes {
		all = append(all, Relay{Source: source})
	}
	all = slices.DeleteFunc(all, func(r Relay) bool { return t.sent[r.Topic] == 0 })
	slices.SortFunc(all, func(a, b Relay) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Group, b.Group))
	})
	return all
}

// Pulled is a delivery of a message to a remoting consumer of RocketMQ.
type Pulled struct {
	// Move has the queue and the message's offset in it.
	Move
	// LogOffset is its place in the broker's commit log.
	LogOffset int64
	Identity  Identity
	// SentBack is when the broker accepted it for a retry, and Committed when a commit of a retry topic covered it. Zero is never.
	Delivered, SentBack, Committed time.Time
}

// Identity is what a RocketMQ message has in common with its copies in the retry topic.
type Identity struct {
	Checksum uint32
	Born     int64
}

// FollowPulls makes the tally keep the messages that a group pulls from now on.
func (t *Tally) FollowPulls(group string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pulled == nil {
		t.pulled = map[string][]Pulled{}
	}
	if _, isFollowed := t.pulled[group]; !isFollowed {
		t.pulled[group] = nil
	}
}

// Pulls returns the deliveries to a followed group in order, or nil if there were too many.
func (t *Tally) Pulls(group string) []Pulled {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.pulled[group])
}

// Pull notes the messages of a response to a group, unless a fault drops it. It calls read only for a followed group.
func (c *Conn) Pull(group string, read func() []Pulled) {
	if c.link.Condition().DropsResponses {
		return
	}
	c.update(func(t *Tally, now time.Time) {
		if _, isFollowed := t.pulled[group]; !isFollowed {
			return
		}
		for _, m := range read() {
			m.Node = c.node
			m.Delivered = now
			t.pulled[group] = append(t.pulled[group], m)
		}
		if len(t.pulled[group]) > maxPulled {
			delete(t.pulled, group)
		}
	})
}

// SendBack notes that the broker has accepted a pulled message for a retry.
func (c *Conn) SendBack(group string, logOffset int64) {
	c.update(func(t *Tally, now time.Time) {
		for i, m := range slices.Backward(t.pulled[group]) {
			if m.LogOffset == logOffset && m.Node == c.node {
				t.pulled[group][i].SentBack = now
				return
			}
		}
	})
}

// CommitRetries notes a successful commit in a queue of a group's retry topic.
func (c *Conn) CommitRetries(commit Move) {
	c.update(func(t *Tally, now time.Time) {
		pulled := t.pulled[commit.Group]
		for i := range pulled {
			m := &pulled[i]
			isOfQueue := m.Topic == commit.Topic && m.Partition == commit.Partition && m.Node == c.node
			if isOfQueue && m.Offset < commit.Offset && m.Committed.IsZero() {
				m.Committed = now
			}
		}
	})
}

// AskAgain is [Conn.Resume] for a request for redeliveries.
func (c *Conn) AskAgain() {
	c.Resume()
	c.update(func(t *Tally, now time.Time) { t.summary.AskedAgain = now })
}

// timesWith returns [Message.Times] after a further delivery.
func (m Message) timesWith(now time.Time) []time.Time {
	switch {
	case m.Deliveries == 0, m.Deliveries >= maxDeliveryTimes:
		return nil
	case m.Deliveries == 1:
		return []time.Time{m.Delivered, now}
	}
	return append(slices.Clip(m.Times), now)
}
