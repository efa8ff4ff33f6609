package pulsarquota

import (
	"context"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// A backlog quota applies to each partition. While one partition is full, a producer must keep sending to the others,
// and it must resume the full one when its backlog is cleared. From v0.12.0 to v0.18.0, pulsar-client-go treats the
// rejection as final, and never sends to that partition again.
func TestOtherPartitionsAcceptSendsWhileOneIsFull(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/pull/1457", pulsar.NewClient, onePartition)

	// Setup: a producer sends to three partitions that nobody reads, each with a quota of 50 KB.
	f := newFixture(t, env, "producer_exception", nil)
	whole := "persistent://" + f.Namespace + "/parted"
	require.NoError(t, f.Broker.CreatePartitionedTopic(env.Context(), whole, 3))
	require.NoError(t, f.Broker.CreateSubscription(env.Context(), whole, subscription))
	f.Name = whole + "-partition-0"

	options := withShortBackoff(producerOptions(whole))
	options.MessageRouter = func(m *pulsar.ProducerMessage, _ pulsar.TopicMetadata) int {
		return int(m.Properties[partition][0] - '0')
	}
	producer := f.newProducer(options)
	env.CountLogLines("client", countsOfIncident)
	for _, number := range []string{"0", "1", "2"} {
		env.Within("the producer sends to partition "+number+" before the fault", 10*time.Second, sendsTo(producer, number, messageSize))
	}

	// Fault: the producer exceeds the quota of partition 0.
	quota := env.Inject(f.fillBacklog(sendsTo(producer, "0", messageSize)))

	// Expectation: the other partitions accept sends meanwhile, and partition 0 does after its backlog was cleared.
	// Small messages, so that the other partitions stay below the quota.
	env.Holds("the other partitions accept sends", env.ByProfile(3*time.Second, 30*time.Second), func(ctx context.Context) error {
		if err := sendsTo(producer, "1", 1)(ctx); err != nil {
			return err
		}
		return sendsTo(producer, "2", 1)(ctx)
	})
	quota.Heal()
	env.Named("partition/resumes").Recovers(partitionResumes, 30*time.Second, sendsTo(producer, "0", messageSize))
}

var onePartition = testenv.Case{
	Name:       "pulsarquota/one-full-partition",
	Claim:      "while one partition is full, sends to the others continue, and the full one resumes after its backlog is cleared",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{
			Client:   "v0.18.0",
			Evidence: neverReconnects,
			Fails:    partitionResumes, Symptom: testenv.Stall, Versions: quotaBug,
		},
	},
}

const (
	partition        = "partition"
	partitionResumes = "the full partition accepts sends again"
)

// sendsTo returns the probe "a send to this partition succeeds".
func sendsTo(p pulsar.Producer, number string, size int) testenv.Probe {
	return func(ctx context.Context) error {
		_, err := p.Send(ctx, &pulsar.ProducerMessage{
			Payload: make([]byte, size), Properties: map[string]string{partition: number},
		})
		return err
	}
}
