package kafkaclients

import (
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// During an outage, retention deletes the records at a group's offset. In sarama v1.36.0, ResetInvalidOffsets is
// false by default, so the group never resets to the start of the log.
func TestSaramaGroupResumesAfterItsOffsetHasExpired(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/IBM/sarama/issues/2342", sarama.NewClient, offsetExpired)

	// Setup: a group consumes a steady stream of records.
	kafka := env.StartKafka(testenv.KafkaSpec{})
	orders := numbered.NewTopic(env, kafka, numbered.Spec{})
	handler := saramaHandler(func(value string) { orders.Handled([]byte(value)) })
	require.NoError(t, startMember(env, clusterOf(env, kafka), orders.Group, orders.Name, handler))
	orders.Feed()

	// Fault: while the consumer is cut off, 50 records arrive and expire, and 10 more arrive.
	outage := env.Inject(kafka.Cut())
	orders.Append(50)
	env.Inject(kafka.ExpireRecords(orders.Name))
	orders.Append(10)
	outage.Heal()

	// Expectation: the group reads the remaining records within 20 s.
	orders.RequireHandled(20 * time.Second)
}

var offsetExpired = testenv.Case{
	Name: "kafkaclients/offset-expired", Claim: "a group whose next records have expired reads those that remain", Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v1.36.0", Check: "consumer/complete", Symptom: testenv.Stall, Evidence: "each session ends with OFFSET_OUT_OF_RANGE"},
	},
	KnownGood: []testenv.Combination{{Client: "v1.37.0"}, {Client: "v1.62.0"}},
}
