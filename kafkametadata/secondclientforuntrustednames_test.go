package kafkametadata

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// This test shows a workaround for the incident of incident_test.go. On Kafka 0.8.2.1, one illegal topic name fails all
// records of the client that uses it, but no records of other clients. A service can therefore protect its valid topics
// with a separate client for names that nobody has checked.
func TestSecondClientForUntrustedNamesKeepsTheFirstHealthy(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-2393", kgo.NewClient, secondClient)

	// Setup: one client sends a stream of records to each of two valid topics. A second client is for untrusted names.
	kafka, orders, invoices := withTwoTopics(t, env, poisonous())
	c := newClient(t, env, kafka, "client")
	streams := startStreams(env, c, orders, invoices)
	untrusted := newClient(t, env, kafka, "untrusted")
	env.Within("the client for untrusted names sends", promptBudget, untrusted.sends(orders))

	// Fault: the second client uses an illegal name, so that its records to valid topics fail too.
	fault := untrusted.keepingName(newFlush(poison).asFault(env, kafka, untrusted, "an illegal name"))
	fault.Bites = func(ctx context.Context) error { return isInvalidTopic(untrusted.send(ctx, orders, "probe")) }
	env.Inject(fault)
	env.Holds("the client for untrusted names is poisoned", 3*time.Second, untrusted.isPoisonedFor(orders))

	// Expectation: the streams of the first client have neither paused nor lost a record.
	neverPaused(env, streams)
	readBack(env, kafka, streams...)
}

var secondClient = testenv.Case{
	Name:       "kafkametadata/second-client-for-untrusted-names",
	Claim:      "a dedicated client for untrusted topic names protects the client for valid topics, which never pause",
	About:      testenv.AboutClient,
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "0.8.2.1"}},
}
