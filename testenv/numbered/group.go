package numbered

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// readLimit is how long a case waits for a new reading of the group's position. The broker may be down.
const readLimit = time.Second

// group records in the history what the broker and the links show of a topic's consumer group.
type group struct {
	poller *workload.Commits
	// err is the error of the latest reading.
	err atomic.Pointer[error]
	// isAtRisk says that a fault has begun which may undo the group's commits.
	isAtRisk atomic.Bool
}

// watchGroup records the group's position and its commits until the test ends.
func (t *Topic) watchGroup() {
	t.group.poller = workload.NewCommits(t.history, t.readPosition)
	t.group.poller.WatchClosely()
	t.env.Go(t.group.poller.Run)
	counted := t.owners.Leases.Tally()
	if t.backend.kind == onRocketMQ { // The number as text means the same message as its value.
		counted.Shorten(t.sourceOf(0), func(body []byte) []byte { return []byte(history.Clip(t.form.Value(body))) })
	}
	if t.backend.kind != onPulsar {
		counted.Watch(tally.Source{Group: t.Group, Topic: t.Name}, t.noteMove)
		return
	}
	for p := range t.backend.partitions {
		counted.Watch(t.sourceOf(p), func(m tally.Move) func() {
			m.Partition = p
			if position := t.position(); position != nil {
				m.Offset = position[p]
			}
			return t.noteMove(m)
		})
	}
}

// readPosition returns the group's position, or nil if that says nothing about the consumer.
func (t *Topic) readPosition(ctx context.Context) ([]int64, error) {
	if !t.used.Load() || t.spec.OwnOffsets || t.hidesAcknowledgements() {
		return nil, nil
	}
	offsets, err := t.Committed(ctx)
	t.group.err.Store(&err)
	if err != nil || t.backend.promises.KeepsCommits {
		return offsets, err
	}
	for p, former := range t.position() {
		if offsets[p] < 0 { // A subscription is not listed while its topic loads.
			offsets[p] = former
		}
	}
	return offsets, nil
}

// position returns the latest reading of the group's position, or nil.
func (t *Topic) position() []int64 { return t.history.Query((*history.State).Committed) }

func (t *Topic) updatePosition() {
	ctx, cancel := t.limited(readLimit)
	defer cancel()
	t.group.poller.Observe(ctx)
}

// noteMove is the [tally.Watcher] of the group.
func (t *Topic) noteMove(m tally.Move) (confirm func()) {
	partition, isKnown := t.backend.partitionOf(m)
	// The case's own fault may reset the offsets through the links. The readings show what it has done.
	mayBeFault := m.IsAnonymous && t.group.isAtRisk.Load()
	if !isKnown || mayBeFault || t.spec.OwnOffsets {
		return nil
	}
	kinds := [...]history.Kind{tally.Commit: history.CommitSent, tally.Position: history.Positioned, tally.Seek: history.Sought}
	sent := t.history.Append(history.Event{
		Kind: kinds[m.Kind], Actor: partition, Offsets: []int64{m.Offset}, Name: seq.When(m.IsTentative, history.Tentative),
		Text: seq.When(m.Instance > 0, fmt.Sprint("instance ", m.Instance)),
	})
	return func() { t.history.Append(history.Event{Kind: history.CommitConfirmed, Ref: sent}) }
}

// noteFloor records that the messages which are committed by now must not come again.
func (t *Topic) noteFloor() {
	t.updatePosition()
	position := t.position()
	if t.hidesAcknowledgements() {
		for id, m := range t.dispatched() {
			// A late acknowledgement may succeed although the broker is about to deliver the message again.
			if id > 0 && !m.Acknowledged.IsZero() && m.Due.Sub(m.Acknowledged) > settleFor {
				t.noteOnce(history.AckConfirmed, history.ID(id), func(r *history.Record) bool { return r.AckConfirmed > 0 })
			}
		}
	}
	t.awaitResults()
	t.history.Append(history.Event{Kind: history.Floor, Offsets: position})
}

// noteOnce appends an event about a message, unless its record shows that the history has one.
func (t *Topic) noteOnce(kind history.Kind, id history.ID, isNoted func(*history.Record) bool) {
	if !t.history.Query(func(s *history.State) bool { return isNoted(s.Record(id)) }) {
		t.history.Append(history.Event{Kind: kind, Span: history.One(id)})
	}
}

// noteAcknowledgements records which of a read's uncommitted messages the client has tried to acknowledge.
func (t *Topic) noteAcknowledgements(topic *check.Topic) {
	if len(topic.Glance(check.ConsumerCommits).Violations) == 0 {
		return
	}
	for _, id := range t.readDeliveries().acknowledged(topic, t.position()) {
		t.noteOnce(history.AckSent, id, func(r *history.Record) bool { return r.AckSent })
	}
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

func (t *Topic) readDeliveries() (d deliveries) {
	if t.backend.kind == onRocketMQ {
		d.byNumber = t.dispatched()
		for _, m := range d.byNumber {
			d.worked = tally.Later(d.worked, m.Acknowledged)
		}
		return d
	}
	d.byPlace = map[location]tally.Message{}
	for p := range t.backend.partitions {
		for _, m := range t.owners.Leases.Tally().MessagesOf(t.sourceOf(p)) {
			d.byPlace[location{p, m.ID}] = m
		}
	}
	return d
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

// sourceOf returns the name by which the links know a partition of a group that acknowledges single messages.
func (t *Topic) sourceOf(partition int) tally.Source {
	switch t.backend.kind {
	case onKafka:
		return tally.Partition{Topic: t.Name, Number: int64(partition)}.Source(t.Group)
	case onPulsar:
		return tally.Source{Group: t.Group, Topic: t.backend.pulsar.Partition(partition)}
	case onRocketMQ: // All queues have one source.
	}
	return tally.Source{Group: t.Group, Topic: t.Name}
}

// hidesAcknowledgements reports whether the group's position runs ahead of its acknowledgements, as with RocketMQ's
// proxy. The position of a Kafka share group does not, because it waits for the acknowledgements.
func (t *Topic) hidesAcknowledgements() bool {
	return t.backend.kind == onRocketMQ && t.backend.store.HidesDelivered()
}

// hasJoined reports whether the consumer is a member of the topic's group, or has a position in it.
func (t *Topic) hasJoined() bool {
	t.updatePosition()
	if slices.ContainsFunc(t.position(), func(offset int64) bool { return offset >= 0 }) {
		return true
	}
	if t.backend.kind == onKafka {
		// The links also count a client that only asks for the group's position, so they decide only if the broker is silent.
		if n, err := t.countConsumers(); err == nil {
			return n > 0
		}
	}
	return slices.Contains(t.owners.Leases.Tally().GroupsOf(t.topicOnTheWire()), t.Group)
}
