package kafkaconsumer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// Retention does not wait for a consumer that is cut off, so the consumer's offset can fall out of range. franz-go from
// v1.15.3 to v1.21.6 then chooses the offset at which to resume by the timestamp of the last record that it has
// consumed. If the remaining records have older timestamps, as those of a producer with a slow clock do, the consumer
// skips them without an error.
func TestConsumerReadsRemainingRecordsAfterRetentionDeletedItsPosition(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/pull/1416", kgo.NewClient, retention)

	// Setup: a consumer has caught up. The topic is not fed, because a record with the right time would hide the bug.
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, numbered.Spec{})
	env.RunService(consumerOf(env, kafka, orders))
	env.Witness("a fresh consumer reads the remaining record", freshReads(env, kafka, orders.Name))
	orders.Append(1)
	orders.RequireHandled(20 * time.Second)
	producer, err := newDirectClient(kafka, kgo.DefaultProduceTopic(orders.Name))
	require.NoError(t, err)
	env.CloseAtEnd("the producer", producer.Close)

	// Fault: while the consumer is cut off, its next record expires. The one after that is backdated by an hour.
	outage := env.Inject(kafka.Cut())
	orders.Append(1)
	env.Inject(kafka.ExpireRecords(orders.Name))
	require.NoError(t, orders.Send(func(value []byte) error {
		return producer.ProduceSync(env.Context(), &kgo.Record{Value: value, Timestamp: time.Now().Add(-time.Hour)}).FirstErr()
	}))
	outage.Heal()

	// Expectation: the same consumer reads the backdated record within 20 s.
	orders.RequireHandled(20 * time.Second)
}

var retention = testenv.Case{
	Name:  "kafkaconsumer/retention",
	Claim: "a consumer whose next records were deleted while it could not fetch reads the remaining records",
	KnownBad: []testenv.Combination{
		{Client: "v1.15.3", Check: "consumer/complete", Symptom: testenv.Loss, Evidence: skipsRemaining, Versions: ">=v1.15.3 <v1.21.7"},
		{Client: "v1.21.6", Check: "consumer/complete", Symptom: testenv.Loss, Evidence: skipsRemaining},
	},
	KnownGood:  []testenv.Combination{{Client: "v1.21.7"}, {Client: "v1.22.3"}, {Client: "v1.22.4"}},
	Concurrent: true,
}

const skipsRemaining = "the consumer resumes after the backdated record"
