package kafkametadata

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// This test shows a workaround for the incident of incident_test.go. On Kafka 0.8.2.1, one illegal topic name fails a
// client's records to all topics. PurgeTopicsFromClient removes the name from the client's metadata requests, which
// restores the client. The records that have failed meanwhile are lost unless the service sends them again.
func TestPurgingTheIllegalNameRestoresValidTopics(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-2393", kgo.NewClient, purgeHeals)

	// Setup: one client sends a stream of records to each of two valid topics.
	kafka, orders, invoices := withTwoTopics(t, env, poisonous())
	c := newClient(t, env, kafka, "client")
	streams := startStreams(env, c, orders, invoices)

	// Fault: the same client uses an illegal name until its valid topics fail. The fault heals by purging the name.
	fault := c.keepingName(newFlush(poison).asFault(env, kafka, c, "an illegal name"))
	fault.Bites = streams[0].isPoisoned
	fault.Heal = func(context.Context) error {
		c.PurgeTopicsFromClient(poison)
		return nil
	}
	poisoned := env.Inject(fault)
	env.Holds("every record to "+baseName(invoices)+" fails", time.Second, c.isPoisonedFor(invoices))

	// Expectation: after the purge, the same client sends to both topics within 15 s.
	poisoned.Heal()
	// The client requests metadata again after MetadataMinAge, 5 s by default.
	for _, s := range streams {
		env.Recovers("the same client sends to "+baseName(s.topic)+" again", 15*time.Second, c.sends(s.topic))
		env.Within("the stream to "+baseName(s.topic)+" flows", 10*time.Second, s.advances())
	}
	readBack(env, kafka, streams...)
}

var purgeHeals = testenv.Case{
	Name:       "kafkametadata/purge-heals-poison",
	Claim:      "a poisoned client sends to its valid topics again once the illegal name is purged from it",
	About:      testenv.AboutClient,
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "0.8.2.1"}},
}
