package rocketmqpop

import (
	"testing"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// After a lost response, the push consumer retries with a new attempt ID, and its FIFO queue is blocked
// (pushlostanswer_test.go). Here a relay writes the lost ID into the retry, and the messages must then arrive. This
// shows that the attempt ID is all that the client lacks, and that the other test can pass.
func TestPushConsumerGetsLostMessagesIfAttemptIDIsKept(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1321", rmq.NewPushConsumer, attemptKept)

	// Setup: a push consumer consumes a FIFO queue through a relay, which corrects the attempt ID after a loss.
	f := newFixture(t, env, fixtureSpec{})
	relay, got := f.pushBehindRelay(t, acceptAll)
	relay.Add(&testenv.RelayRule{
		Method:  receiveMethod,
		Matches: func(testenv.RelayCall) bool { return lostAttempt(relay, 1) != "" },
		Rewrite: func(request []byte) []byte { return withAttempt(request, lostAttempt(relay, 1)) },
	})

	// Fault: the relay drops a response that has messages.
	env.Inject(f.loseResponse(relay, newPopper(t, f, f.broker.Endpoint()), 1, 2, 3))

	// Expectation: the consumer gets those messages within 15 s, once and in order.
	f.consumesLost(got)
}

var attemptKept = testenv.Case{
	Name:       "rocketmqpop/push-lost-answer-attempt-kept",
	Claim:      "when an intermediary writes the lost attempt ID into the retry, its messages reach the push consumer immediately",
	Concurrent: true,
}
