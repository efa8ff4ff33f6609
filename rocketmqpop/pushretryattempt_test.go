package rocketmqpop

import (
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// The response to a FIFO receive is lost, and the call times out. Only a retry with the same attempt ID can get its
// messages. The push consumer of rocketmq-clients v5.1.3 and v5.1.4 uses a new ID for every receive. This test compares
// the IDs, and pushlostanswer_test.go shows the effect.
func TestPushConsumerRetriesLostReceiveWithItsAttemptID(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1321", rmq.NewPushConsumer, pushRetry)

	// Setup: a push consumer consumes a FIFO queue through a relay that records its calls.
	f := newFixture(t, env, fixtureSpec{})
	relay, _ := f.pushBehindRelay(t, acceptAll)

	// Fault: the relay drops a response that has messages.
	env.Inject(f.loseResponse(relay, newPopper(t, f, f.broker.Endpoint()), 1, 2, 3))

	// Expectation: the next receive has the attempt ID of the lost one.
	f.witnessKept(t, relay)
	env.Recovers(sameAttempt, 15*time.Second, retried(relay, 1))
}

var pushRetry = testenv.Case{
	Name:       "rocketmqpop/push-retry-attempt",
	Claim:      "the push consumer's retry after a lost response reuses the attempt ID",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v5.1.3", Evidence: newAttempt, Fails: sameAttempt, Open: onlyJava, Symptom: testenv.Violation, Versions: ">=v5.1.3"},
		{Client: "v5.1.4", Evidence: newAttempt, Fails: sameAttempt, Open: onlyJava, Symptom: testenv.Violation},
	},
}

const (
	sameAttempt = "the retry carries the attempt ID of the lost receive"
	newAttempt  = "the retry after the deadline carries a new attempt ID"
)
