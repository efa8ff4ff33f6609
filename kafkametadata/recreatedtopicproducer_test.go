package kafkametadata

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A topic that is deleted and created again has the same name but a new ID. On Kafka 4.4.0, franz-go from v1.20.0 to
// v1.21.7 neither acknowledges nor fails a running producer's records to that topic. Kafka 3.9.2 accepts the records by
// the topic's name.
//
// From v1.22.0 on, the records fail with UNKNOWN_TOPIC_ID until the service purges the topic from the client.
func TestProducerOfARecreatedTopicDoesNotStallSilently(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/issues/1426", kgo.NewClient, recreatedProducer)

	// Setup: one client sends a stream of records to each of two topics.
	kafka, orders, invoices := withTwoTopics(t, env, testenv.KafkaSpec{})
	a := newAdmin(t, env, kafka)
	c := newClient(t, env, kafka, "client")
	streams := startStreams(env, c, orders, invoices)
	lost, spared := streams[0], streams[1]

	// Fault: one of the topics is deleted and created again.
	env.Inject(a.recreated(kafka, orders))

	// Expectation: its records are acknowledged or fail within 10 s, and the other topic never pauses.
	env.Named(hasOutcomeID).Recovers(hasOutcome, 10*time.Second, lost.hasNewOutcome())
	env.Named("record/next-has-outcome", hasOutcomeID).
		Within("the next record is also acknowledged or fails", 5*time.Second, lost.hasNewOutcome())
	_, latest := lost.failures()
	env.Note("the latest error of the recreated topic: %v", latest)
	env.Holds("the other topic never pauses", time.Second, spared.neverPauses)
	env.RecordCount("longest_gap_ms_"+baseName(invoices), int(spared.longestGap().Milliseconds()))

	env.Within("the stream to the old topic ends", 10*time.Second, testenv.NoRetry(lost.stop))

	// Expectation: after a purge, the same client sends to the new topic.
	c.PurgeTopicsFromClient(orders)
	resumed := startStream(env, c, orders, firstNewNumber)
	env.Within("after a purge the same client sends to the new topic", 15*time.Second, resumed.advances())
	env.Holds("the other topic never pauses", time.Second, spared.neverPauses)
	readBack(env, kafka, resumed, spared)
}

var recreatedProducer = testenv.Case{
	Name: "kafkametadata/recreated-topic-producer",
	Claim: "records to a recreated topic are stored or fail, " +
		"the producer's other topic never pauses, and after a purge the same client sends",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client:   "v1.21.5",
		Broker:   "4.4.0",
		Evidence: staysUnresolved,
		Fails:    hasOutcome,
		Symptom:  testenv.Stall,
	}, {
		Client:   "v1.21.7",
		Broker:   "4.4.0",
		Evidence: staysUnresolved,
		Fails:    hasOutcome,
		Symptom:  testenv.Stall,
	}, {
		Client:   "v1.20.0",
		Broker:   "4.4.0",
		Evidence: staysUnresolved,
		Fails:    hasOutcome,
		Symptom:  testenv.Stall,
		Versions: ">=v1.20.0 <v1.22.0",
	}},
	KnownGood: []testenv.Combination{
		{Client: "v1.22.4", Broker: "4.4.0"}, {Client: "v1.22.0", Broker: "4.4.0"}, {Client: "v1.19.5", Broker: "4.4.0"},
	},
}

const (
	hasOutcomeID    = "record/has-outcome"
	hasOutcome      = "a record to the new topic is acknowledged or fails"
	staysUnresolved = "a record to the new topic is neither acknowledged nor failed within 10 s"
)
