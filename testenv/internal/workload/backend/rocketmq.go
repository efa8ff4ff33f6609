package backend

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// MaxRetries replaces RocketMQ's 16 retries, which would take longer than a usual budget.
const MaxRetries = 3

// WithoutFIFO is why neither the producer nor the consumer of an ordinary RocketMQ topic has to keep the order.
const WithoutFIFO = "RocketMQ promises no order without FIFO"

// rocketMQTopic has consumers behind the proxy, for which the broker hides delivered messages, or remoting consumers.
type rocketMQTopic struct {
	plain
	store store.RocketMQ
	// queues is the number of partitions on each master.
	queues int
}

func (t *rocketMQTopic) broker() *testenv.RocketMQ { return t.Broker.(*testenv.RocketMQ) }

func (t *rocketMQTopic) Traits() Traits {
	traits := t.plain.Traits()
	traits.Recovery = waits.Hidden
	traits.RunsAhead = true
	traits.SendsSingly = true
	traits.DeadLetterTopic = "%DLQ%" + t.Group
	traits.MovesDeadLetters = true
	return traits
}

func (t *rocketMQTopic) CreateDeadLetters(name string, reformat func(store.Encoding) store.Encoding) (DeadLetters, error) {
	lacksOrigin := new(atomic.Bool)
	s := t.store
	s.Topic = name
	s.Encoding = reformat(s.Encoding)
	s.Skips = func(m rocketmq.Message) bool { // A group has one queue for all of its topics.
		origin := m.Origin(t.Group)
		if origin == "" {
			lacksOrigin.Store(true)
		}
		return origin != "" && origin != t.Name
	}
	t.Env.Note("the harness limits the group %q to %d retries of a message", t.Group, MaxRetries)
	group := testenv.RocketMQGroup{Name: t.Group, Orderly: s.FIFO, MaxRetries: MaxRetries, Backoff: time.Second}
	err := errors.Join(t.broker().CreateGroup(t.Env.Context(), group),
		t.broker().CreateTopic(t.Env.Context(), testenv.RocketMQTopic{Name: name, Queues: s.Queues}))
	return DeadLetters{s, t.Partitions, lacksOrigin}, err
}

func (t *rocketMQTopic) Watch(note tally.Watcher) {
	// The number as text means the same message as its value.
	t.tally().Shorten(t.Source(0), func(body []byte) []byte { return []byte(history.Clip(t.Form.Value(body))) })
	t.tally().FollowPulls(t.Group)
	t.tally().Watch(t.Source(0), func(m tally.Move) func() {
		partition, isKnown := t.partitionOf(m)
		if !isKnown {
			return nil
		}
		m.Partition = partition
		return note(m)
	})
}

// partitionOf returns the partition of a move, and reports whether that is known.
func (t *rocketMQTopic) partitionOf(m tally.Move) (partition int, isKnown bool) {
	if t.queues == t.Partitions {
		return m.Partition, m.Partition >= 0 && m.Partition < t.Partitions
	}
	for master := range t.Partitions / t.queues {
		id := master + 1
		isAtNode := m.Node == rocketmq.NodeName(id) || m.Node == rocketmq.ReplicaName(id)
		if m.Broker == rocketmq.BrokerName(id) || m.Broker == "" && isAtNode {
			return master*t.queues + m.Partition, m.Partition < t.queues
		}
	}
	return 0, false
}

// Deliveries identifies the messages by their values, because the proxy names neither queues nor offsets. An acknowledgement
// without a response counts if later ones have worked, or if its message has not come again.
func (t *rocketMQTopic) Deliveries() Deliveries {
	d := Deliveries{ByNumber: map[history.ID]tally.Message{}, applied: map[history.ID]bool{}}
	var worked time.Time
	for _, m := range t.tally().MessagesOf(t.Source(0)) {
		number := t.Form.Value(m.Body)
		id := t.History.Query(func(s *history.State) history.ID { return s.Find(number) })
		m.Deliveries += d.ByNumber[id].Deliveries
		d.ByNumber[id] = m
		worked = tally.Later(worked, m.Acknowledged)
	}
	for id, m := range d.ByNumber {
		if m.IsInDoubt && (worked.After(m.Delivered) || poll.Since(m.Due) > t.scaled(waits.Redelivery/2)) {
			d.applied[id] = true
		}
	}
	return d
}

func (t *rocketMQTopic) Pulls(m check.Placed) []tally.Pulled {
	pulls := t.tally().Pulls(t.Group)
	isOriginal := func(p tally.Pulled) bool {
		partition, isKnown := t.partitionOf(p.Move)
		return p.Topic == t.Name && isKnown && partition == m.Partition && p.Offset == m.Offset
	}
	first := seq.Find(pulls, isOriginal)
	return seq.Filter(pulls, func(p tally.Pulled) bool {
		return isOriginal(p) || p.Topic == "%RETRY%"+t.Group && p.Identity == first.Identity
	})
}

// RecordConfirmations leaves out a late acknowledgement, which may succeed although the message is about to come again.
func (t *rocketMQTopic) RecordConfirmations(context.Context, func() (*check.Topic, error)) error {
	for id, m := range t.Deliveries().ByNumber {
		isInTime := id > 0 && !m.Acknowledged.IsZero() && m.Due.Sub(m.Acknowledged) > t.scaled(waits.Settle)
		if isInTime && t.History.Query(func(s *history.State) bool { return s.Record(id).AckConfirmed == 0 }) {
			t.History.Append(history.Event{Kind: history.AckConfirmed, Span: history.One(id)})
		}
	}
	return nil
}

// Describe has only the links, because the broker does not list the consumers of its proxy.
func (t *rocketMQTopic) Describe(_ context.Context, since time.Time) (Group, error) {
	seen := t.tally().Membership(tally.Source{Group: t.Group}, since)
	return Group{Joins: seen.Joins, Members: seen.Size, AtMost: seen.Connections, Size: max(1, seen.Size)}, nil
}

func (t *rocketMQTopic) Mode() Mode {
	return Mode{Unordered: seq.When(t.Promises().AnyOrder, WithoutFIFO)}
}

// Nodes spares the proxy, after whose restart the consumers of rocketmq-clients stall.
func (t *rocketMQTopic) Nodes() (all, storing *testenv.Broker) {
	return t.broker().Broker, t.broker().BrokerNode()
}

func (t *rocketMQTopic) CanFailOver() bool { return t.Partitions > t.queues }

func (t *rocketMQTopic) NodeOf(_ context.Context, partition int) (*testenv.Broker, error) {
	return t.broker().Node(1 + partition/t.queues), nil
}

func (t *rocketMQTopic) HoldWrites(_ context.Context, p *aim.Point) error {
	hooks.OfRocketMQ(t.broker()).HoldWrites(t.Name, p)
	return nil
}
