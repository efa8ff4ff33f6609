package kafkametadata

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// If a metadata response never arrives on a connection that stays open, franz-go waits for its RequestTimeoutOverhead,
// 10 s by default, and then asks again. Only the first record to a new topic may have to wait for that, and not the
// records to the topics that the client already knows.
func TestClientResumesAfterItsMetadataResponsesWereDropped(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, droppedMetadata)

	// Setup: one client sends a stream of records to one topic.
	kafka, orders, invoices := withTwoTopics(t, env, testenv.KafkaSpec{})
	c := newClient(t, env, kafka, "client", kgo.RequestTimeoutOverhead(timeout(env)))
	streams := startStreams(env, c, orders)

	// Fault: metadata responses are dropped, and the client sends its first record to a second topic.
	first := newFlush(invoices)
	dropped := env.Inject(kafka.Drop(metadataResponses).Then(func(context.Context) error {
		first.start(env.Context(), c)
		return nil
	}))
	// The wait exceeds maxGap, so that a pause of the known topic is detected.
	env.Holds("the first record to a new topic waits", max(timeout(env), maxGap)+time.Second, first.isOpen())
	dropped.Heal()

	// Expectation: that record is acknowledged once the responses arrive again, and the stream has never paused. The
	// client may have sent a request just before the heal, and its back-off grows to 5 s.
	env.Recovers("the first record to a new topic is acknowledged", timeout(env)+10*time.Second, first.ends(isStored))
	neverPaused(env, streams)
	readBack(env, kafka, streams...)
}

var droppedMetadata = testenv.Case{
	Name: "kafkametadata/metadata-dropped",
	Claim: "while metadata responses are dropped, known topics never pause; " +
		"afterwards a new topic accepts its first record once the client's request has timed out",
	Concurrent: true,
}
