package rocketmqpop

import (
	"testing"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// The response to a FIFO receive is lost while the connection stays open. The push consumer of rocketmq-clients v5.1.3
// and v5.1.4 retries with a new attempt ID, so it does not get those messages. A proxy of 5.4.0 or later keeps renewing
// their invisible time for the lost call, for three hours by default, and the queue is blocked meanwhile. The fix of
// the broker in 5.5.1 does not help.
func TestPushConsumerGetsMessagesOfLostResponse(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1321", rmq.NewPushConsumer, pushBlocked)

	// Setup: a push consumer consumes a FIFO queue through a relay.
	f := newFixture(t, env, fixtureSpec{})
	relay, got := f.pushBehindRelay(t, acceptAll)

	// Fault: the relay drops a response that has messages.
	env.Inject(f.loseResponse(relay, newPopper(t, f, f.broker.Endpoint()), 1, 2, 3))

	// Expectation: the consumer gets those messages within 15 s, once and in order.
	f.witnessKept(t, relay)
	f.consumesLost(got)
}

var pushBlocked = testenv.Case{
	Name:       "rocketmqpop/push-lost-answer",
	Claim:      "the messages of a lost response reach the push consumer with its next receive",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{
			Client: "v5.1.3", Broker: "5.5.1", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall,
			Versions: ">=v5.1.3",
		},
		{
			Client: "v5.1.3", Broker: "5.5.0", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall,
			Versions: ">=v5.1.3",
		},
		{
			Client: "v5.1.3", Broker: "5.4.0", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall,
			Versions: ">=v5.1.3",
		},
		{Client: "v5.1.4", Broker: "5.5.1", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall},
		{Client: "v5.1.4", Broker: "5.5.0", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall},
		{Client: "v5.1.4", Broker: "5.4.0", Evidence: blocked, Fails: backSoon, Open: onlyJava, Symptom: testenv.Stall},
	},
	// The proxies of these versions do not renew (renewalblocks_test.go), so the messages are available again in time.
	KnownGood: []testenv.Combination{{Broker: "5.3.3"}, {Broker: "5.2.0"}},
}
