package testenv

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

func TestChangeOfATopicSucceedsIfItIsForwardedTwice(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	requireRuntime(t)
	e := New(t, Case{Name: "testenv/topic-twice", Claim: "a change of a topic succeeds if it is forwarded twice", Shares: true})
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

// A record without retries fails as long as the leader has not taken over its partition, which a
// topic's metadata does not show.
func TestTopicTakesRecordsAsSoonAsItIsMade(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	requireRuntime(t)
	e := New(t, Case{Name: "testenv/topic", Claim: "a topic takes records as soon as it is made", Shares: true})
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
	e := New(t, Case{Name: "testenv/placement", Claim: "a topic is led by the brokers that it was placed on, one after the other", Shares: true})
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
}
