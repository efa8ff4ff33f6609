package kafkametadata

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A client needs metadata before it can send its first record to a topic. Slow metadata responses must delay only that
// record, and not the records to the topics that the client already knows.
func TestLateMetadataDelaysNewTopicsOnly(t *testing.T) {
	t.Parallel()
	const late = time.Second
	env := testenv.Incident(t, "", kgo.NewClient, delayedMetadata)

	// Setup: one client sends a stream of records to one topic.
	kafka, orders, invoices := withTwoTopics(t, env, testenv.KafkaSpec{})
	receipts := env.UniqueName("receipts")
	require.NoError(t, kafka.CreateTopic(env.Context(), receipts, 1))
	c := newClient(t, env, kafka, "client")
	streams := startStreams(env, c, orders)

	// Fault: metadata responses are delayed by 1 s, and the client sends its first record to a second topic.
	first := newFlush(invoices)
	delayed := env.Inject(kafka.Delay(metadataResponses, late).Then(func(context.Context) error {
		first.start(env.Context(), c)
		return nil
	}))

	// Expectation: that record is acknowledged soon after the delay, and the stream never pauses.
	env.Within("the first record to a new topic is acknowledged after the delay", late+2*time.Second, first.ends(isStored))
	env.Within("it was not acknowledged before the metadata response", time.Second, testenv.NoRetry(first.tookAtLeast(late)))
	neverPaused(env, streams)
	delayed.Heal()
	env.Recovers("the first record to another topic is acknowledged", 3*time.Second, c.sends(receipts))
	neverPaused(env, streams)
	readBack(env, kafka, streams...)
}

var delayedMetadata = testenv.Case{
	Name: "kafkametadata/metadata-delayed",
	Claim: "while metadata responses are delayed, known topics never pause, " +
		"and the first record to a new topic is late by no more than the delay",
	Concurrent: true,
}
