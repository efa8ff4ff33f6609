package rocketmqclients

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// When its handler fails, a consumer sends the message back to the broker for redelivery. If that request times out,
// the consumer retries the message in memory. Meanwhile v2.1.0 commits past the message, so the message is lost when
// the consumer stops.
func TestFailedMessageSurvivesLostSendBack(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-client-go/issues/797", underTest, sendBackLost)

	// Setup: a consumer handles a steady stream of messages.
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{})
	f := fixtureOf(t, env, broker, orders.Name)
	handle := func(body []byte) bool {
		orders.Handled(body)
		return true
	}
	var failing atomic.Bool
	first, err := f.consume(orders.Group, func(body []byte) bool { return !failing.Load() && handle(body) })
	require.NoError(t, err)
	orders.Feed()

	// Fault: its handler begins to fail, and its requests to send those messages back are dropped. After 10 s the
	// consumer stops.
	lost := env.Inject(broker.Drop(testenv.RocketMQRequests("CONSUMER_SEND_MSG_BACK")).Then(func(context.Context) error {
		failing.Store(true)
		return nil
	}))
	lost.Last(10 * time.Second) // The request times out after 3 s, and the consumer commits every 5 s.
	require.NoError(t, first.Shutdown())
	lost.Heal()

	// Expectation: the group's next consumer gets every message that the first has not handled.
	_, err = f.consume(orders.Group, handle)
	require.NoError(t, err)
	orders.RequireHandled(45 * time.Second)
}

var sendBackLost = testenv.Case{
	Name:       "rocketmqclients/send-back-lost",
	Claim:      "a message that the handler has failed reaches the next consumer, although the request for its retry was lost",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client: "v2.1.0", Check: "consumer/complete", Symptom: testenv.Loss,
		Evidence: "the first consumer commits past the failed messages; the second gets only later ones",
	}},
	KnownGood: []testenv.Combination{{Client: "v2.1.1"}, {Client: "v2.1.2"}},
}
