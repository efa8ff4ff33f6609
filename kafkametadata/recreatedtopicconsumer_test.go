package kafkametadata

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A topic that is deleted and created again has the same name but a new ID. With franz-go before v1.22.0, a running
// group consumer then gets neither the new records nor an error.
//
// From v1.22.0 on, the consumer gets UNKNOWN_TOPIC_ID. It reads the new topic once the service has purged the topic
// from the client and added it again.
func TestConsumerOfARecreatedTopicDoesNotStallSilently(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/issues/1426", kgo.NewClient, recreatedConsumer)

	// Setup: a group consumer has read and committed 300 records of one topic, and keeps reading a second topic.
	g := startGroup(t, env, "")

	// Fault: the first topic is deleted and created again, and gets 20 records.
	g.recreate(env)
	g.fills(t, env)

	// Expectation: the consumer gets an error or the new records, and keeps reading the second topic.
	env.Recovers(hasErrorOrRecords, env.ByProfile(15*time.Second, time.Minute),
		g.getsErrorOrReads(g.orders, firstNewNumber, firstNewNumber+newRecords-1))
	env.Holds("the consumer keeps reading the other topic", time.Second, g.keepsReading(g.invoices.topic))
	env.RecordCount("longest_gap_ms_read_"+baseName(g.invoices.topic), int(g.longestGap(g.invoices.topic).Milliseconds()))

	// Expectation: after the topic was purged and added again, the same client reads and commits the new records.
	g.PurgeTopicsFromClient(g.orders)
	g.AddConsumeTopics(g.orders)
	env.Within("after purging and adding it the same client reads the new topic", 15*time.Second,
		g.hasRead(g.orders, firstNewNumber, firstNewNumber+newRecords-1))
	env.Within("its offsets are committed", 10*time.Second, g.admin.committed(g.name, g.orders, newRecords))
	readBack(env, g.kafka, g.invoices)
	env.Within("the group has read all of the other topic", 10*time.Second, g.hasRead(g.invoices.topic, 1, g.invoices.sent()))
}

var recreatedConsumer = testenv.Case{
	Name: "kafkametadata/recreated-topic-consumer",
	Claim: "a group consumer of a recreated topic reads the new records or reports an error, " +
		"keeps consuming its other topic, and reads the new topic after purging and adding it",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client:   "v1.21.7",
		Evidence: staysSilent,
		Fails:    hasErrorOrRecords,
		Symptom:  testenv.Stall,
	}, {
		Client:   "v1.21.5",
		Evidence: staysSilent,
		Fails:    hasErrorOrRecords,
		Symptom:  testenv.Stall,
	}, {
		Client:   "v1.20.6",
		Evidence: staysSilent,
		Fails:    hasErrorOrRecords,
		Symptom:  testenv.Stall,
		Versions: ">=v1.20.6 <v1.22.0",
	}, {
		Client:   "v1.20.7",
		Broker:   "3.5.1",
		Evidence: staysSilent + "; each fetch gets INCONSISTENT_TOPIC_ID",
		Fails:    hasErrorOrRecords,
		Symptom:  testenv.Stall,
	}},
	KnownGood: []testenv.Combination{{Client: "v1.22.0"}, {Client: "v1.22.4"}},
}

const (
	hasErrorOrRecords = "the consumer has an error or the new records"
	staysSilent       = "neither an error nor a new record arrives within 15 s"
)
