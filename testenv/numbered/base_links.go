package numbered

import (
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
)

func (b *base) topicOnTheWire() string {
	if b.backend.kind == onPulsar {
		return b.backend.pulsar.Partition(0)
	}
	return b.name
}

// demands returns what the links have seen of the group's fetches in each partition of a Kafka topic.
func (b *base) demands() []tally.Demand {
	all := make([]tally.Demand, b.backend.partitions)
	for p := range all {
		all[p] = b.owners.Leases.Tally().Demand(b.groupName, tally.Partition{Topic: b.name, Number: int64(p)})
	}
	return all
}

func (b *base) dispatched() map[int64]tally.Message {
	all := map[int64]tally.Message{}
	messages := b.owners.Leases.Tally().Messages(b.groupName)
	if b.backend.kind == onRocketMQ { // The group's other topics have messages too.
		messages = b.owners.Leases.Tally().MessagesOf(b.sourceOf(0))
	}
	for _, m := range messages {
		if m.Body != nil {
			m.ID = int64(b.find(b.form.Value(m.Body)))
		}
		m.Deliveries += all[m.ID].Deliveries
		all[m.ID] = m
	}
	return all
}

// hasReconnected reports whether the latest fault has closed the client's connections. The broker then redelivers every
// message whose acknowledgement was lost, so a correct consumer leaves no gap.
func (b *base) hasReconnected() bool {
	i := b.owners.Faults.Recovering()
	if i == nil || i.Read == nil {
		return false
	}
	o := i.Observe()
	hitsAllNodes := o.HitsNodes && !o.SparesNodes
	hasLostConnections := o.Now.Hit.Lost > o.Start.Hit.Lost // Hit counts the connections to the fault's target nodes.
	return hitsAllNodes && hasLostConnections
}

func (b *base) readDeliveries() (d deliveries) {
	if b.backend.kind == onRocketMQ {
		d.byNumber = b.dispatched()
		for _, m := range d.byNumber {
			d.worked = tally.Later(d.worked, m.Acknowledged)
		}
		return d
	}
	d.byPlace = map[location]tally.Message{}
	for p := range b.backend.partitions {
		for _, m := range b.owners.Leases.Tally().MessagesOf(b.sourceOf(p)) {
			d.byPlace[location{p, m.ID}] = m
		}
	}
	return d
}

// sourceOf returns the name by which the links know a partition of a group that acknowledges single messages.
func (b *base) sourceOf(partition int) tally.Source {
	switch b.backend.kind {
	case onKafka:
		return tally.Partition{Topic: b.name, Number: int64(partition)}.Source(b.groupName)
	case onPulsar:
		return tally.Source{Group: b.groupName, Topic: b.backend.pulsar.Partition(partition)}
	case onRocketMQ: // All queues have one source.
	}
	return tally.Source{Group: b.groupName, Topic: b.name}
}

// modesOf returns the modes in which a Pulsar subscription's consumers have asked for this topic, as the links have
// seen them. For an empty name, it returns the modes of the topic's readers.
func (b *base) modesOf(subscription string) (modes []tally.Mode) {
	if b.backend.kind != onPulsar {
		return nil
	}
	for p := range b.backend.partitions {
		source := tally.Source{Group: subscription, Topic: b.backend.pulsar.Partition(p)}
		modes = append(modes, b.owners.Leases.Tally().Modes(source)...)
	}
	return modes
}

// consumerModes returns how the topic's subscription has asked for messages, or else its readers. It returns nil if the
// links have seen neither.
func (b *base) consumerModes() []tally.Mode {
	if modes := b.modesOf(b.groupName); len(modes) > 0 {
		return modes
	}
	return b.modesOf("")
}

func (b *base) readsCompacted() bool {
	return slices.ContainsFunc(b.consumerModes(), func(m tally.Mode) bool { return m.ReadsCompacted })
}

// watchReceived returns a function that reports whether the links had seen, by the time of this call, that a Kafka
// consumer holds one of the reference client's messages.
func (b *base) watchReceived() func(history.ID) bool {
	demands := b.demands()
	return func(id history.ID) bool {
		at := b.pace.locationOf(id)
		return at != nil && demands[at.partition].Holds(at.offset)
	}
}

func (b *base) sendsUnconfirmed() bool {
	return slices.Contains(b.owners.Leases.Observed().Values(observed.Acks), "0")
}

// deliveries has what the links have seen of the messages that the broker has dispatched to the group. A Kafka consumer
// group and a remoting consumer of RocketMQ have none, because they choose their messages.
type deliveries struct {
	// byPlace is indexed by partition and offset. RocketMQ's proxy names neither, so its messages are in byNumber.
	byPlace  map[location]tally.Message
	byNumber map[int64]tally.Message
	// worked is the time of the latest successful acknowledgement.
	worked time.Time
}

func (d deliveries) of(p check.Placed) tally.Message {
	if d.byNumber != nil {
		return d.byNumber[int64(p.ID)]
	}
	return d.byPlace[location{p.Partition, p.Offset}]
}

// acknowledged returns the messages at or beyond a position that the client has tried to acknowledge. A failed attempt
// counts if the client's acknowledgements have worked since.
func (d deliveries) acknowledged(topic *check.Topic, position []int64) []history.ID {
	var previous check.Placed
	index := 0 // The messages of a Pulsar batch share an offset.
	return idsOf(topic.Query(func(v *check.View) []check.Violation {
		return v.Where(func(p check.Placed) bool {
			index++
			if previous.ID == 0 || p.Partition != previous.Partition || p.Offset != previous.Offset {
				index = 0
			}
			previous = p
			m := d.of(p)
			if d.byNumber != nil {
				return !m.Acknowledged.IsZero() || m.IsInDoubt && d.worked.After(m.Delivered)
			}
			return m.Deliveries > 0 && !m.Owes(index) && !p.Below(position)
		})
	}))
}

// describeWork says what the links have seen of a consumer that has handled nothing, as in "the consumer has fetched messages".
// It returns "" unless a consumer has got messages.
func (b *base) describeWork() string {
	counted := b.owners.Leases.Tally()
	if counted.Read().Delivered.IsZero() || len(counted.GroupsOf(b.topicOnTheWire())) == 0 {
		return ""
	}
	var called []string
	for _, d := range b.owners.Leases.Dependencies() {
		if d.Link.Clients().Sent > 0 {
			called = append(called, d.Name)
		}
	}
	if len(called) == 0 {
		return "the consumer has fetched messages"
	}
	return "the consumer has fetched messages, and has called " + strings.Join(called, " and ")
}
