package backend

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/framing"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// kafkaTopic has a consumer group or a share group.
type kafkaTopic struct {
	plain
	store store.Kafka
}

func (t *kafkaTopic) Traits() Traits {
	traits := t.plain.Traits()
	traits.Fetches = true
	traits.Rebalances = true
	traits.HashesKeys = true
	traits.Compacts = t.HasKeys // A compacted topic rejects messages without keys.
	traits.HasReplicas = len(t.store.Broker.IDs()) > 1
	return traits
}

func (t *kafkaTopic) AppendAt(ctx context.Context, partition int, values []string) ([]int64, error) {
	return t.store.AppendAt(ctx, partition, values)
}

func (t *kafkaTopic) Sibling(name string) store.Topic {
	s := t.store
	s.Topic = name
	return s
}

// CreateDeadLetters creates as many partitions as the topic has, because a service may write to that of its message.
func (t *kafkaTopic) CreateDeadLetters(name string, reformat func(store.Encoding) store.Encoding) (DeadLetters, error) {
	s := t.store
	s.Topic = name
	s.Encoding = reformat(s.Encoding)
	return DeadLetters{s, t.Partitions, new(atomic.Bool)}, s.Broker.CreateTopic(t.Env.Context(), name, t.Partitions)
}

func (t *kafkaTopic) Source(partition int) tally.Source {
	return tally.Partition{Topic: t.Name, Number: int64(partition)}.Source(t.Group)
}

func (t *kafkaTopic) Watch(note tally.Watcher) {
	t.tally().Watch(tally.Source{Group: t.Group, Topic: t.Name}, func(m tally.Move) func() {
		if m.Partition < 0 || m.Partition >= t.Partitions {
			return nil
		}
		return note(m)
	})
}

func (t *kafkaTopic) Deliveries() Deliveries { return deliveriesByPlace(t.tally(), t) }

func (t *kafkaTopic) RecordConfirmations(_ context.Context, read func() (*check.Topic, error)) error {
	if !t.HidesDelivered() {
		return nil
	}
	delivered := t.Deliveries()
	return confirm(t.History, read, func(p check.Placed) bool { return !delivered.Of(p).Acknowledged.IsZero() })
}

// Describe leaves out the member that the harness may have.
func (t *kafkaTopic) Describe(ctx context.Context, since time.Time) (Group, error) {
	described, err := t.store.Client.Describe(ctx, t.Group)
	g := t.groupOf(described.Clients, tally.Source{Group: t.Group}, since)
	g.IsRebalancing = described.Clients > 0 && !described.Stable
	return g, err
}

// HasMember asks the links only if the broker is silent, because they also count a client that asks for the group's position.
func (t *kafkaTopic) HasMember(ctx context.Context) bool {
	if g, err := t.store.Client.Describe(ctx, t.Group); err == nil {
		return g.Clients > 0
	}
	return t.plain.HasMember(ctx)
}

func (t *kafkaTopic) Mode() Mode {
	return Mode{Unordered: seq.When(t.HidesDelivered(), "a share group has no order")}
}

func (t *kafkaTopic) Survey(ctx context.Context, partition int, read func(store.Record)) (reference.Layout, error) {
	return t.store.Survey(ctx, partition, read)
}

func (t *kafkaTopic) OnRemoval(note func(isExpiry bool)) {
	hooks.OnRemoval(t.store.Broker, t.Name, func(how kafka.Removal) { note(how == kafka.Expired) })
}

func (t *kafkaTopic) Nodes() (all, storing *testenv.Broker) {
	return t.store.Broker.Broker, t.store.Broker.Broker
}

func (t *kafkaTopic) Disturbances(ctx context.Context) (all []Disturbance) {
	g, err := t.store.Client.Describe(ctx, t.Group)
	if err != nil || g.Clients == 0 || g.Share || g.Streams {
		return nil
	}
	// In a group of KIP-848, only a member that loses a partition rebalances.
	if g.Assignor != "stream" && (!g.ServerSide || t.Partitions > g.Clients) {
		all = append(all, Disturbance{Name: "a rebalance", Fault: t.store.Broker.Rebalance(t.Group).For(waits.AtShot), WhileBusy: true})
	}
	return append(all, Disturbance{Name: "an eviction", Fault: t.store.Broker.EvictMembers(t.Group)})
}

func (t *kafkaTopic) Rejection() (testenv.Fault, bool) {
	broker := t.store.Broker
	tooLarge := frames.Failure{Key: kmsg.Produce, Code: kerr.MessageTooLarge.Code}
	// The links count no responses inside TLS that they do not terminate, and a producer with acks=0 gets none.
	if broker.Before(0, 10) || broker.Answers(tooLarge.Key.Int16()) == 0 {
		return testenv.Fault{}, false
	}
	first := kafka.Frames{Key: tooLarge.Key.Int16(), Nth: 1, Topic: t.Name}
	steps := hooks.OfKafka(broker).OnFrames(first, "rejected", framing.Edit(tooLarge.Editor(frames.AllPartitions)))
	return testenv.Fault{Name: "a send is rejected with " + tooLarge.Name(), Apply: steps.Apply, Bites: steps.Proof, Heal: steps.Heal}, true
}

func (t *kafkaTopic) CanFailOver() bool { return len(t.store.Broker.IDs()) >= 3 }

// NodeOf fails until all replicas are in sync.
func (t *kafkaTopic) NodeOf(ctx context.Context, partition int) (*testenv.Broker, error) {
	id, err := t.store.Broker.Leader(ctx, t.Name, partition)
	if err = errors.Join(err, t.store.Broker.InSync(ctx)); err != nil {
		return nil, err
	}
	return t.store.Broker.Node(id), nil
}

func (t *kafkaTopic) HoldWrites(ctx context.Context, p *aim.Point) error {
	return hooks.OfKafka(t.store.Broker).HoldWrites(ctx, t.Name, p)
}

// EvictDead keeps the members from blocking the group for a session timeout.
func (t *kafkaTopic) EvictDead() {
	ctx := t.Env.Context()
	if ctx.Err() != nil {
		return
	}
	counted := t.tally()
	isAlone := t.owners.Services.Count() == 1
	areGone := poll.That("a member is connected", func() bool { return len(counted.MembersOf(t.Group).Connected) == 0 })
	_, _ = poll.Until(ctx, poll.Options{Budget: t.scaled(waits.Disconnect)}, areGone) // The members of other instances stay connected.
	members := counted.MembersOf(t.Group)
	dead := members.Closed
	if isAlone { // Otherwise a member that has lost its connection may be about to reconnect.
		dead = append(dead, members.Lost...)
	}
	isDead := func(id string) bool { return slices.Contains(dead, id) }
	if isAlone && counted.Read().Unreadable {
		// TLS hides the members' IDs. This choice is right only until the next process has started.
		_ = t.evict(func(id string) bool {
			return !strings.HasPrefix(id, reference.ID) && !slices.Contains(members.Connected, id)
		})
	}
	if len(dead) == 0 || t.evict(isDead) == nil {
		return
	}
	// A broker that is down restores the members when it returns.
	t.Env.Go(func(ctx context.Context) {
		for poll.Sleep(ctx, waits.AtTopic) {
			if t.evict(isDead) == nil {
				return
			}
		}
	})
}

// evict removes the group's members for which isDead is true.
func (t *kafkaTopic) evict(isDead func(id string) bool) error {
	ctx, cancel := poll.WithTimeout(t.Env.Context(), t.scaled(waits.Eviction))
	defer cancel()
	g, err := t.store.Client.Describe(ctx, t.Group)
	dead := seq.Filter(g.Members, isDead)
	if err != nil || len(dead) == 0 {
		return err
	}
	for _, id := range dead {
		if err := t.store.Client.Evict(ctx, t.Group, g, id); err != nil {
			return err
		}
	}
	t.owners.Record.Timeline().Add("service", "the reference client removes %s of an ended process from the group %q",
		evidence.Plural(len(dead), "member"), t.Group)
	return nil
}
