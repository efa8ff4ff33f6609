package backend

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// pulsarTopic has a subscription as its group.
type pulsarTopic struct {
	plain
	store store.Pulsar
	// types has the types that the broker has reported for the subscription. After reloading the topic, it knows the type only
	// once a consumer has reconnected.
	types sync.Map
}

func (t *pulsarTopic) Traits() Traits {
	traits := t.plain.Traits()
	traits.Recovery = waits.Nack
	traits.Pushes = true
	return traits
}

func (t *pulsarTopic) Sibling(name string) store.Topic {
	s := t.store
	s.Topic = name
	s.Partitioned = false
	return s
}

func (t *pulsarTopic) CreateDeadLetters(name string, reformat func(store.Encoding) store.Encoding) (DeadLetters, error) {
	s, err := store.CreatePulsar(t.Env, t.store.Broker, store.Spec{Name: name, Encoding: reformat(t.store.Encoding)})
	return DeadLetters{s, 1, new(atomic.Bool)}, err
}

func (t *pulsarTopic) Source(partition int) tally.Source {
	return tally.Source{Group: t.Group, Topic: t.store.Partition(partition)}
}

// Watch gives a seek the position that the subscription had, because its frame has no offset.
func (t *pulsarTopic) Watch(note tally.Watcher) {
	for p := range t.Partitions {
		t.tally().Watch(t.Source(p), func(m tally.Move) func() {
			m.Partition = p
			if position := t.History.Query((*history.State).Committed); position != nil {
				m.Offset = position[p]
			}
			return note(m)
		})
	}
}

func (t *pulsarTopic) Deliveries() Deliveries { return deliveriesByPlace(t.tally(), t) }

// RecordConfirmations asks the broker, because most clients want no response to an acknowledgement.
func (t *pulsarTopic) RecordConfirmations(ctx context.Context, read func() (*check.Topic, error)) error {
	ranges, err := store.ReadEach(ctx, t.Partitions, t.store.Acknowledged)
	if err != nil || len(slices.Concat(ranges...)) == 0 {
		return err
	}
	return confirm(t.History, read, func(p check.Placed) bool {
		return slices.ContainsFunc(ranges[p.Partition], func(r store.Range) bool { return r.First <= p.Offset && p.Offset <= r.Last })
	})
}

func (t *pulsarTopic) Describe(ctx context.Context, since time.Time) (Group, error) {
	members, err := t.Members(ctx)
	return t.groupOf(len(members), t.Source(0), since), err
}

func (t *pulsarTopic) Groups() []string { return t.tally().GroupsOf(t.store.Partition(0)) }

func (t *pulsarTopic) HasMember(context.Context) bool { return slices.Contains(t.Groups(), t.Group) }

func (t *pulsarTopic) ReadMode(ctx context.Context) error {
	name, err := t.store.SubscriptionType(ctx)
	t.types.Store(name, nil)
	return err
}

func (t *pulsarTopic) Mode() (m Mode) {
	own := t.modesOf(t.Group)
	has := func(name string) bool {
		_, isReported := t.types.Load(name)
		return isReported || slices.ContainsFunc(own, func(seen tally.Mode) bool { return seen.Type == name })
	}
	switch {
	case has("Shared"):
		m.Unordered = "a Shared subscription has no order"
	case has("Key_Shared") && !t.HasKeys:
		m.Unordered = "a Key_Shared subscription has no order without Keys"
	}
	seen := own
	if len(own) == 0 {
		seen = t.modesOf("")
	}
	m.IsUnseen = len(seen) == 0
	m.ReadsCompacted = slices.ContainsFunc(seen, func(seen tally.Mode) bool { return seen.ReadsCompacted })
	return m
}

// modesOf returns the modes in which a subscription's consumers have asked for the topic, or for an empty name its readers.
func (t *pulsarTopic) modesOf(subscription string) (modes []tally.Mode) {
	for p := range t.Partitions {
		modes = append(modes, t.tally().Modes(tally.Source{Group: subscription, Topic: t.store.Partition(p)})...)
	}
	return modes
}

func (t *pulsarTopic) LeftOut(ctx context.Context, partition int) ([]string, error) {
	return t.store.LeftOut(ctx, partition)
}

func (t *pulsarTopic) Nodes() (all, storing *testenv.Broker) {
	return t.store.Broker.Broker, t.store.Broker.Broker
}

func (t *pulsarTopic) Disturbances(context.Context) []Disturbance {
	if hooks.OfBroker(t.store.Broker).IsAttached() {
		return nil
	}
	return []Disturbance{{Name: "an unloading of the topic", Fault: t.store.Broker.Unload(t.store.Partition(0))}}
}

func (t *pulsarTopic) CanFailOver() bool {
	_, err := hooks.OfBroker(t.store.Broker).Part(pulsar.Topology{Brokers: 2}.BrokerName(2))
	return err == nil
}

func (t *pulsarTopic) NodeOf(ctx context.Context, partition int) (*testenv.Broker, error) {
	id, err := t.store.Broker.Owner(ctx, t.store.Partition(partition))
	if err != nil {
		return nil, err
	}
	return t.store.Broker.Node(id), nil
}

func (t *pulsarTopic) HoldWrites(_ context.Context, p *aim.Point) error {
	var partitions []string
	for n := range t.Partitions {
		partitions = append(partitions, t.store.Partition(n))
	}
	hooks.OfBroker(t.store.Broker).Frames().AddGate(frames.Gate(partitions, p))
	return nil
}
