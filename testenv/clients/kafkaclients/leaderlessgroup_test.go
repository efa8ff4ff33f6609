package kafkaclients

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A group consumer starts while one partition of its topic has no leader. From v1.48.1 on, sarama's Consume returns
// LEADER_NOT_AVAILABLE, and the group reads no partition until there is a leader. v1.45.1 to v1.48.0 read the other
// partitions, but pick up the missing one only at the next metadata refresh, by default ten minutes later.
func TestSaramaGroupReadsAPartitionThatHadNoLeader(t *testing.T) {
	env := testenv.Incident(t, "https://github.com/IBM/sarama/pull/3101", saramaClient, leaderlessGroup)

	// Setup: a topic has two partitions with a record each. Their only replicas are on different brokers.
	const healthy, leaderless = 0, 1
	kafka := env.StartKafka(testenv.KafkaSpec{Brokers: 3})
	at, topic := clusterOf(env, kafka), env.UniqueName("orders")
	require.NoError(t, kafka.CreateTopicOn(env.Context(), topic, []int{1}, []int{2}))
	config := saramaConfig(at)
	config.Producer.Partitioner = sarama.NewManualPartitioner
	producer, err := sarama.NewSyncProducer(at.Addresses, config)
	require.NoError(t, err)
	env.CloseAtEnd("the producer", func() { _ = producer.Close() })
	env.Within("records are sent to both partitions", 10*time.Second, func(context.Context) error {
		return producer.SendMessages([]*sarama.ProducerMessage{
			{Topic: topic, Partition: healthy, Value: sarama.StringEncoder("order")},
			{Topic: topic, Partition: leaderless, Value: sarama.StringEncoder("order")},
		})
	})

	// Fault: one of those brokers is killed, and then the consumer starts.
	killed := env.Inject(kafka.Node(2).Kill())
	env.Within("one partition has no leader", 30*time.Second, kafka.Leaderless(topic, leaderless))
	consumer := new(readPartitions)
	require.NoError(t, startMember(env, at, env.UniqueName("client"), topic, consumer))

	// Expectation: the consumer reads the healthy partition during the outage, and the other one after it. The witness
	// uses franz-go, because a fresh sarama client of an affected release fails too.
	env.WitnessUnderFault("franz-go reads the other partition", func(ctx context.Context) error {
		other, err := kgo.NewClient(kgo.SeedBrokers(at.Addresses...), kgo.ConsumeTopics(topic))
		if err != nil {
			return err
		}
		env.CloseAtEnd("franz-go", other.Close)
		return other.PollRecords(ctx, 1).Err()
	})
	env.Within(readsOtherPartition, 30*time.Second, consumer.has(healthy))
	// The group abandons a partition if it cannot find the leader.
	env.Holds("the leader stays away", 10*time.Second, kafka.Leaderless(topic, leaderless))
	killed.Heal()
	env.Witness("a fresh consumer reads both partitions", func(ctx context.Context) error {
		fresh := new(readPartitions)
		if err := startMember(env, at, env.UniqueName("witness"), topic, fresh); err != nil {
			return err
		}
		for {
			err := errors.Join(fresh.has(healthy)(ctx), fresh.has(leaderless)(ctx))
			if err == nil || ctx.Err() != nil {
				return err
			}
			pause(ctx, 50*time.Millisecond)
		}
	})
	env.Recovers(readsBothPartitions, 45*time.Second, consumer.has(leaderless))
}

var leaderlessGroup = testenv.Case{
	Name:   "kafkaclients/leaderless-group",
	Claim:  "a consumer that starts while one of its partitions has no leader reads the other one, and both once there is a leader",
	Broker: "kafka",
	KnownBad: []testenv.Combination{
		{
			Client: "v1.45.1", Versions: ">=v1.45.1 <v1.48.1", Symptom: testenv.Stall, Fails: readsBothPartitions,
			Evidence: abandonsPartition, Helps: refreshOften,
		},
		{Client: "v1.48.0", Symptom: testenv.Stall, Fails: readsBothPartitions, Evidence: abandonsPartition, Helps: refreshOften},
		{Client: "v1.48.1", Symptom: testenv.Stall, Fails: readsOtherPartition, Evidence: consumeFails, Open: unreported},
		{
			Client: "v1.62.0", Versions: ">=v1.48.1", Symptom: testenv.Stall, Fails: readsOtherPartition,
			Evidence: consumeFails, Open: unreported,
		},
	},
	KnownGood: []testenv.Combination{{Client: "v1.45.0"}},
}

const (
	readsOtherPartition = "the consumer reads the other partition"
	readsBothPartitions = "the same consumer reads both partitions"
	abandonsPartition   = "the partition that had no leader is not read within 45 s: " +
		"the group looks for its leader only every ten minutes"
	refreshOften = "lower Metadata.RefreshFrequency; an upgrade only replaces this bug, " +
		"because from v1.48.1 on the group reads no partition during the outage"
	consumeFails = "Consume keeps returning LEADER_NOT_AVAILABLE, and nothing is read for 30 s"
)

// readPartitions counts the records read from each partition.
type readPartitions [2]atomic.Int32

func (*readPartitions) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (*readPartitions) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (r *readPartitions) ConsumeClaim(_ sarama.ConsumerGroupSession, c sarama.ConsumerGroupClaim) error {
	for m := range c.Messages() {
		r[m.Partition].Add(1)
	}
	return nil
}

// has returns a probe that passes once the partition has delivered a record.
func (r *readPartitions) has(partition int32) testenv.Probe {
	return func(context.Context) error {
		if r[partition].Load() == 0 {
			return fmt.Errorf("no record of partition %d was read", partition)
		}
		return nil
	}
}
