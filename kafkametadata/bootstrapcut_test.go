package kafkametadata

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A client has only one bootstrap broker, and cannot reach it. It must keep its records and keep trying, whether it
// already has metadata or starts during the outage and has none.
func TestClientResumesAfterItsOnlyBootstrapBrokerWasCutOff(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, bootstrapCut)

	// Setup: one client sends a stream of records.
	kafka, orders, invoices := withTwoTopics(t, env, testenv.KafkaSpec{})
	c := newClient(t, env, kafka, "client")
	streams := startStreams(env, c, orders)

	// Fault: the broker is cut off for 3 s. Meanwhile a second client starts, and sends a record.
	cut := env.Inject(kafka.Cut())
	late := newClient(t, env, kafka, "late")
	first := newFlush(invoices)
	first.start(env.Context(), late)
	env.Holds("the record has no outcome during the outage", 3*time.Second, first.isOpen())
	cut.Heal()

	// Expectation: the records of both clients are acknowledged within 15 s, and none of the stream is lost.
	streams[0].resetGap()
	env.Recovers("the first record of the second client is acknowledged", 15*time.Second, first.ends(isStored))
	env.Recovers("the stream flows again", 15*time.Second, streams[0].advances())
	readBack(env, kafka, streams...)
}

var bootstrapCut = testenv.Case{
	Name:       "kafkametadata/bootstrap-cut",
	Claim:      "a client whose only bootstrap broker is cut off, from its start or later, sends soon after the broker is reachable",
	Concurrent: true,
}
