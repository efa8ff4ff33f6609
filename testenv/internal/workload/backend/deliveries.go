package backend

import (
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

// Deliveries has what the links have seen of the messages that a broker has chosen for a group. It is empty for consumers that
// choose their messages: a Kafka consumer group, and the remoting consumers of RocketMQ.
type Deliveries struct {
	// ByPlace has them if the frames name offsets, and otherwise ByNumber.
	ByPlace  map[Place]tally.Message
	ByNumber map[history.ID]tally.Message
	// applied has the messages of ByNumber whose acknowledgement counts, although no response has confirmed it.
	applied map[history.ID]bool
}

// Place is an offset of a partition.
type Place struct {
	Partition int
	Offset    int64
}

// deliveriesByPlace returns the deliveries of a topic whose frames name offsets.
func deliveriesByPlace(counted *tally.Tally, t Topic) Deliveries {
	d := Deliveries{ByPlace: map[Place]tally.Message{}}
	for p := range t.Traits().Partitions {
		for _, m := range counted.MessagesOf(t.Source(p)) {
			d.ByPlace[Place{p, m.ID}] = m
		}
	}
	return d
}

// Of returns the deliveries of a stored message.
func (d Deliveries) Of(p check.Placed) tally.Message {
	if d.ByNumber != nil {
		return d.ByNumber[p.ID]
	}
	return d.ByPlace[Place{p.Partition, p.Offset}]
}

// All returns the delivered messages in any order.
func (d Deliveries) All() []tally.Message {
	return slices.AppendSeq(slices.Collect(maps.Values(d.ByPlace)), maps.Values(d.ByNumber))
}

// IsEmpty reports whether the links have seen no delivery.
func (d Deliveries) IsEmpty() bool { return len(d.ByPlace)+len(d.ByNumber) == 0 }

// RecordAcknowledgements appends a [history.AckSent] for each message of a read that the client has tried to acknowledge, and
// that the group's position does not cover.
func (d Deliveries) RecordAcknowledgements(h *history.History, read *check.Topic) {
	if d.IsEmpty() {
		return
	}
	var previous check.Placed
	index := 0 // The messages of a Pulsar batch share an offset.
	record(h, read, history.AckSent, func(v *check.View, p check.Placed) bool {
		index++
		if previous.ID == 0 || p.Partition != previous.Partition || p.Offset != previous.Offset {
			index = 0
		}
		previous = p
		switch m := d.Of(p); {
		case v.IsCommitted(p):
			return false
		case d.ByNumber != nil:
			return !m.Acknowledged.IsZero() || d.applied[p.ID]
		default:
			return m.Deliveries > 0 && !m.Owes(index)
		}
	})
}

// RecordRedeliveries appends a [history.Redelivered] for each of some messages that the broker has delivered again, and as often
// as it was handled. Read the messages from the history first, because the links count a delivery before the handler gets it.
func (d Deliveries) RecordRedeliveries(h *history.History, messages []check.Placed) {
	for _, p := range messages {
		if !p.Redelivered && d.Of(p).Deliveries >= max(2, len(p.Deliveries)) {
			h.Append(history.Event{Kind: history.Redelivered, Span: history.One(p.ID)})
		}
	}
}

// confirm appends a [history.AckConfirmed] for each message that meets a condition.
func confirm(h *history.History, read func() (*check.Topic, error), isConfirmed func(check.Placed) bool) error {
	topic, err := read()
	if err == nil {
		record(h, topic, history.AckConfirmed, func(_ *check.View, p check.Placed) bool { return p.AckConfirmed == 0 && isConfirmed(p) })
	}
	return err
}

// record appends an event for each message of a read that meets a condition.
func record(h *history.History, read *check.Topic, kind history.Kind, meets func(*check.View, check.Placed) bool) {
	for _, p := range read.Select(meets) {
		h.Append(history.Event{Kind: kind, Span: history.One(p.ID)})
	}
}
