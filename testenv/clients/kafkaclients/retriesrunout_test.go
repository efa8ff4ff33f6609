package kafkaclients

import (
	"context"
	"io"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// The broker rejects an idempotent batch of two messages until its retries run out. sarama v1.37.2 returns an
// error only for the first message, so SendMessages waits forever for the second.
func TestSaramaBatchGetsItsResultsWhenRetriesRunOut(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/IBM/sarama/pull/2378", saramaClient, retriesRunOut)

	// Setup: an idempotent producer keeps sending batches of two messages.
	kafka, topic := env.StartKafka(testenv.KafkaSpec{}), env.UniqueName("orders")
	require.NoError(t, kafka.CreateTopic(env.Context(), topic, 1))
	producer := env.Busy(func() (testenv.Probe, io.Closer, error) {
		config := saramaConfig(clusterOf(env, kafka))
		saramaIdempotent(config)
		config.Producer.Flush.Frequency = 20 * time.Millisecond // Both messages of a call go into one batch.
		client, err := sarama.NewSyncProducer(kafka.Addresses(), config)
		return func(context.Context) error {
			return client.SendMessages([]*sarama.ProducerMessage{
				{Topic: topic, Value: sarama.StringEncoder("first")}, {Topic: topic, Value: sarama.StringEncoder("second")},
			})
		}, client, err
	})

	// Fault and expectation: the broker rejects every batch for 3 s, and the same producer then sends again within
	// 15 s.
	const produce, notEnoughReplicas = 0, 19
	producer.Survives(15*time.Second, kafka.Fail(testenv.KafkaRequests(produce), notEnoughReplicas).For(3*time.Second))
}

var retriesRunOut = testenv.Case{
	Name: "kafkaclients/retries-run-out", Claim: "each message of an idempotent batch gets a result when its retries run out",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v1.37.2", Check: "client/recovers", Symptom: testenv.Stall, Evidence: "SendMessages never returns"},
	},
	KnownGood: []testenv.Combination{{Client: "v1.38.0"}, {Client: "v1.62.0"}},
}
