package kafkametadata

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// This test shows the incident of incident_test.go on Kafka 0.8.2.1, and passes if the bug occurs. With auto-creation,
// that broker responds to a metadata request that has one illegal name with an error for every topic. franz-go then
// fails every record to its valid topics with INVALID_TOPIC_EXCEPTION for as long as it keeps the name. Such a client
// is called poisoned here.
//
// Leaving out AllowAutoTopicCreation does not help: the old version of the request has no field for it, and the broker
// creates every topic that is requested.
func TestOneIllegalNameFailsValidTopicsReproduces(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://issues.apache.org/jira/browse/KAFKA-2393", kgo.NewClient, poisonReproduces)

	// Setup: one client sends a stream of records to each of two valid topics.
	kafka, orders, invoices := withTwoTopics(t, env, poisonous())
	c := newClient(t, env, kafka, "client")
	streams := startStreams(env, c, orders, invoices)

	// Fault: the same client sends a record to an illegal name, and subscribes to that name.
	bad := newFlush(poison)
	env.Inject(c.keepingName(bad.asFault(env, kafka, c, "an illegal name")))

	// Expectation: the records to both valid topics fail too, while a fresh client sends.
	env.Within("the record to the illegal name fails", promptBudget,
		bad.ends(func(_ string, err error) error { return isInvalidTopic(err) }))
	for _, s := range streams {
		env.Within("a record to "+baseName(s.topic)+" has failed because of the illegal name", promptBudget, s.isPoisoned)
		env.Holds("every record to "+baseName(s.topic)+" fails", env.ByProfile(3*time.Second, time.Minute), c.isPoisonedFor(s.topic))
	}
	env.Within("a fresh client sends", promptBudget, freshSends(env, kafka, orders))
	readBack(env, kafka, streams...)
}

var poisonReproduces = testenv.Case{
	Name:       "kafkametadata/poison-reproduces",
	Claim:      "on 0.8.2.1 with auto-creation one illegal topic name makes every record of the client's valid topics fail too",
	About:      testenv.AboutRelease,
	Concurrent: true,
	KnownGood: []testenv.Combination{
		{Broker: "0.8.2.1", Evidence: "every record to a valid topic fails with INVALID_TOPIC_EXCEPTION; a fresh client sends"},
	},
}
