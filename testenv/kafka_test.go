package testenv

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
)

// kafkaOn returns the handle of a cluster that has not been started. b may be nil.
func kafkaOn(b *Broker, c *kafka.Cluster) *Kafka {
	c.Target, c.Wire, c.Security = b.selection(), frames.New(), new(kafka.Security)
	return &Kafka{Broker: b, control: c}
}

func TestBrokersThatAreAwayTogetherComeBackOneByOne(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := withoutClient(t, Case{Name: "testenv/one-by-one", Claim: "a broker is ready while another one is still down", Shares: true})
	k := e.StartKafka(KafkaSpec{Brokers: 3})
	// Without this wait, the missing replicas below could be those of new topics.
	e.Within("all three are in sync at first", 30*time.Second, k.InSync)
	second := e.Inject(k.Node(2).Kill())
	e.Within("its replicas are missing", 20*time.Second, func(ctx context.Context) error {
		if k.InSync(ctx) == nil {
			return errors.New("none is missing")
		}
		return nil
	})
	third := e.Inject(k.Node(3).Pause())
	second.Heal()
	e.Within("two brokers are enough", 20*time.Second, k.control.Ready)
	third.Heal()
	e.Recovers("all three are in sync", 60*time.Second, k.InSync)
}

// If a broker was paused for longer than its session timeout, the controller still considers it dead for a moment after
// it resumes, and can place no topic on it.
func TestPausedKafkaIsHandedOnOnceTheControllerCountsOnIt(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := withoutClient(t, Case{Name: "testenv/paused-on", Claim: "a broker that was paused is ready for the next test", Shares: true})
	k := e.StartKafka(KafkaSpec{})
	rounds := 2
	if e.Full() {
		rounds = 5
	}
	for range rounds {
		fault := e.Inject(k.Pause())
		time.Sleep(4500 * time.Millisecond) // longer than the broker's session with the controller
		fault.Heal()
		e.Within("it can be handed on", 20*time.Second, k.nodes.Plan().Settled)
		topic := kafka.Topic{Name: e.UniqueName("orders"), Partitions: 1, Replicas: 1}
		require.NoError(t, kafka.CreateTopic(t.Context(), k.control.AnyAdmin(), k.control.Version, topic))
	}
	e.Recovers("it answers", 20*time.Second, k.control.Ready)
}

func TestBrokerWithAZooKeeperIsUpgradedBesideOlderOnes(t *testing.T) {
	fullProfile(t)
	t.Parallel()
	requireRuntime(t)
	e := withoutClient(t, Case{Name: "testenv/older-upgrade", Claim: "a broker that is upgraded alone catches up with the older ones"})
	k := e.StartKafka(KafkaSpec{Version: "1.0.0", Brokers: 3})
	require.NoError(t, k.CreateTopic(e.Context(), "orders", 1))
	e.Inject(k.Node(2).RestartWith(Change{Version: "2.4.1"}))
	e.Recovers("all replicas are in sync", 30*time.Second, k.InSync)
}

func TestOneOfTwoBrokersIsNoMajority(t *testing.T) {
	for name, test := range map[string]struct {
		version       string
		brokers, down int
		stands        bool
	}{
		"one of two":                  {"3.9.2", 2, 1, true},
		"one of three":                {"3.9.2", 3, 1, false},
		"two of three":                {"4.4.0", 3, 2, true},
		"the only one":                {"3.9.2", 1, 1, false},
		"one of two with a ZooKeeper": {"2.4.1", 2, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			b := fakeBroker(nil, "kafka", lease.Plan{}, idleNodes("kafka-1", "kafka-2")...)
			k := kafkaOn(b,
				&kafka.Cluster{Version: test.version, Topology: kafka.Topology{Brokers: test.brokers}})
			require.Empty(t, k.control.LacksMajority())
			for id := 1; id <= test.down; id++ {
				require.NoError(t, k.part(kafka.NodeName(id)).nodes.Kill(t.Context()))
			}
			require.Equal(t, test.stands, k.control.LacksMajority() != "", k.control.LacksMajority())
		})
	}
}

func TestKilledBrokerOfTwoIsNotedWithWhatTheClusterCannotDo(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	d, _ := scenario(t, func(tb testing.TB) {
		e := New(tb, Case{Name: "testenv/two-brokers", Client: NoClient})
		k := e.StartKafka(KafkaSpec{Brokers: 2})
		creates := func(topic string) Probe {
			return func(ctx context.Context) error { return k.CreateTopic(ctx, topic, 1) }
		}
		e.Within("a topic is created", 10*time.Second, creates("before"))
		e.Inject(k.Node(1).Kill().Lasting())
		e.Recovers("another topic is created", 5*time.Second, creates("after"))
	})
	d.RequireVerdict(t, "not recovered")
	require.Contains(t, d.Text(), "1 of 2 brokers run, so the controllers have no quorum")
	require.Contains(t, d.Attrs()["reason"], "1 of 2 brokers run, so the controllers have no quorum")
}

func TestFreshKafkaAssignsAProducerIDAtTheFirstRequest(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := withoutClient(t, Case{Name: "testenv/producer-ids", Claim: "a fresh broker assigns a producer ID at the first request"})
	k := e.StartKafka(KafkaSpec{})
	e.Check("the first request succeeds", k.control.AssignsProducerIDs)
	e.Inject(k.Pause()).Heal() // a verdict needs a fault
	e.Recovers("later requests succeed", 20*time.Second, k.control.AssignsProducerIDs)
}

func TestMemberOfAStreamsGroupIsDescribedAndEvicted(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	e := withoutClient(t, Case{NoFault: true, Concurrent: true})
	k := e.StartKafka(KafkaSpec{Version: "4.4.0"})
	topic, group := e.UniqueName("orders"), e.UniqueName("totals")
	require.NoError(t, k.CreateTopic(e.Context(), topic, 2))
	client, err := kgo.NewClient(kgo.SeedBrokers(k.Addresses()...), kgo.MaxVersions(nil))
	require.NoError(t, err)
	e.CloseAtEnd("the member", client.Close)
	join := &kmsg.StreamsGroupHeartbeatRequest{
		Group: group, MemberID: "first", ProcessID: new("process"), RebalanceTimeoutMillis: 10_000,
		ActiveTasks: []kmsg.TaskIDs{}, StandbyTasks: []kmsg.TaskIDs{}, WarmupTasks: []kmsg.TaskIDs{},
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{topic}}},
		},
	}
	var g reference.Group
	e.Within("the member has both partitions", 30*time.Second, func(ctx context.Context) error {
		if _, err := join.RequestWith(ctx, client.Broker(1)); err != nil {
			return err
		}
		if g, err = k.control.Describe(ctx, group); err != nil || g.Owned == 2 {
			return err
		}
		return fmt.Errorf("the group is %+v", g)
	})
	require.Equal(t, reference.Group{
		Members: []string{"first"}, Topics: []string{topic}, Clients: 1, Stable: true, ServerSide: true, Streams: true, Owned: 2,
	}, g)

	require.NoError(t, k.control.Reference.Evict(e.Context(), group, g, "first"))
	g, err = k.control.Describe(e.Context(), group)
	require.NoError(t, err)
	require.Empty(t, g.Members)
}

func TestChangeOfATopicSucceedsIfItIsForwardedTwice(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	requireRuntime(t)
	e := withoutClient(t, Case{Name: "testenv/topic-twice", Claim: "a change of a topic succeeds if it is forwarded twice", Shares: true})
	k := e.StartKafka(KafkaSpec{Version: "3.9.2"})
	twice := func(topic string, done *kerr.Error, ask func(ctx context.Context, address string) error) error {
		return k.control.ChangeTopic(t.Context(), topic, done, func(ctx context.Context, address string) error {
			if err := ask(ctx, address); err != nil {
				return err
			}
			return ask(ctx, address)
		})
	}
	fresh, old := e.UniqueName("fresh"), e.UniqueName("old")
	require.ErrorIs(t, k.DeleteTopic(t.Context(), old), kerr.UnknownTopicOrPartition)
	require.NoError(t, k.CreateTopic(t.Context(), old, 1))
	require.ErrorIs(t, k.CreateTopic(t.Context(), old, 1), kerr.TopicAlreadyExists)
	require.NoError(t, twice(old, kerr.UnknownTopicOrPartition, func(ctx context.Context, address string) error {
		return kafka.DeleteTopic(ctx, address, k.control.Version, old)
	}))
	e.Inject(Fault{Name: "a creation is forwarded twice", Apply: func(context.Context) error {
		return twice(fresh, kerr.TopicAlreadyExists, func(ctx context.Context, address string) error {
			return kafka.CreateTopic(ctx, address, k.control.Version, kafka.Topic{Name: fresh, Partitions: 1, Replicas: 1})
		})
	}, Bites: func(ctx context.Context) error {
		_, err := k.Leader(ctx, fresh, 0)
		return err
	}})
	e.Recovers("the topic takes requests", time.Minute, func(ctx context.Context) error { return k.control.AwaitLeaders(ctx, fresh) })
}

// Without retries, a record fails until the leader has taken over its partition. Topic metadata does not show
// when that happens.
func TestTopicTakesRecordsAsSoonAsItIsMade(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	requireRuntime(t)
	e := withoutClient(t, Case{Name: "testenv/topic", Claim: "a topic takes records as soon as it is made", Shares: true})
	k := e.StartKafka(KafkaSpec{Version: "3.9.2"})
	takeRecords := func(ctx context.Context) error {
		c, err := kgo.NewClient(kgo.SeedBrokers(k.Addresses()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
			kgo.RecordRetries(0), kgo.DisableIdempotentWrite())
		if err != nil {
			return err
		}
		defer c.Close()
		for range 25 {
			topic := e.UniqueName("orders")
			if err := k.CreateTopic(ctx, topic, 3); err != nil {
				return err
			}
			for partition := range int32(3) {
				if err := c.ProduceSync(ctx, &kgo.Record{Topic: topic, Partition: partition}).FirstErr(); err != nil {
					return fmt.Errorf("partition %d of %s: %w", partition, topic, err)
				}
			}
		}
		return nil
	}
	e.Within("new topics take records", time.Minute, NoRetry(takeRecords))
	e.Inject(k.Restart())
	e.Recovers("new topics take records", time.Minute, NoRetry(takeRecords))
}

func TestTopicIsLedByTheBrokersItWasPlacedOn(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	requireRuntime(t)
	e := withoutClient(t, Case{
		Name: "testenv/placement", Claim: "a topic is led by the brokers that it was placed on, one after the other", Shares: true,
	})
	k := e.StartKafka(KafkaSpec{Version: "3.9.2", Brokers: 3})
	topic := e.UniqueName("orders")
	leads := func(partition, want int) Probe {
		return func(ctx context.Context) error {
			id, err := k.Leader(ctx, topic, partition)
			if err == nil && id != want {
				err = fmt.Errorf("broker %d leads partition %d, not %d", id, partition, want)
			}
			return err
		}
	}
	coordinator, err := k.GroupCoordinator(t.Context(), "any")
	require.NoError(t, err)
	require.Contains(t, []int{1, 2, 3}, coordinator)
	require.NoError(t, k.CreateTopicOn(t.Context(), topic, []int{3, 2}, []int{2, 3}))
	e.Check("the first broker leads", leads(0, 3))
	e.Check("the first broker of the other partition leads that one", leads(1, 2))
	_, err = k.Leader(t.Context(), topic, 2)
	require.ErrorContains(t, err, "partition 2 of")
	alone := e.UniqueName("alone")
	require.NoError(t, k.CreateTopicOn(t.Context(), alone, []int{3}))
	require.ErrorContains(t, k.Leaderless(alone, 0)(t.Context()), "reports broker 3 as the leader")
	require.ErrorContains(t, k.Leaderless(alone, 1)(t.Context()), "does not know partition 1")
	e.Inject(k.Node(3).Kill().Lasting())
	e.Recovers("the second broker leads", 30*time.Second, leads(0, 2))
	e.Recovers("a partition without another replica has no leader", 30*time.Second, k.Leaderless(alone, 0))
	require.NoError(t, k.DeleteTopic(t.Context(), topic), "the killed broker is not asked")
}
