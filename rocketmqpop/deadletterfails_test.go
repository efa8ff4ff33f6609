package rocketmqpop

import (
	"strings"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// When a message has used up its retries, a FIFO push consumer forwards it to the dead-letter queue. If that call
// fails, rocketmq-clients v5.1.3 retries with an acknowledgement instead of another forward. The message then is in no
// queue, and is lost.
func TestFailedForwardToDeadLetterQueueIsRetried(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1266", rmq.NewPushConsumer, forwardFails)

	// Setup: a push consumer of a FIFO queue rejects every tenth message, which is delivered twice at most.
	broker := env.StartRocketMQ(testenv.RocketMQSpec{Config: popKV, ProxyConfig: proxySettings})
	broker.Intercept()
	isPoison := func(number string) bool { return strings.HasSuffix(number, "0") }
	orders := numbered.NewTopic(env, broker, numbered.Spec{FIFO: true, Poison: isPoison, ExactlyOnce: true})
	group := testenv.RocketMQGroup{Name: orders.Group, Orderly: true, MaxRetries: 1, Backoff: 100 * time.Millisecond}
	require.NoError(t, broker.CreateGroup(env.Context(), group))
	topic := rocketmqkit.ExistingTopic(env, broker, orders.Name)
	env.RunService(pushService(topic, orders.Group, func(m *rmq.MessageView) rmq.ConsumerResult {
		if isPoison(string(m.GetBody())) {
			return rmq.FAILURE
		}
		orders.Handled(m.GetBody())
		return rmq.SUCCESS
	}))
	orders.Feed()

	// Fault: one forward fails with a gRPC error, and another with an error in the proxy's response.
	forward := testenv.RocketMQRequests("ForwardMessageToDeadLetterQueue").Only(1)
	env.Inject(broker.Fail(forward, "UNAVAILABLE")).Heal()
	env.Inject(broker.Fail(forward, "INTERNAL_SERVER_ERROR")).Heal()

	// Expectation: all other messages are handled, and each rejected one is in the dead-letter queue, once.
	orders.RequireHandled(20 * time.Second)
}

var forwardFails = testenv.Case{
	Name:       "rocketmqpop/dead-letter-fails",
	Claim:      "a message whose forwarding to the dead-letter queue failed once arrives there exactly once, and the queue resumes",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client: "v5.1.3", Versions: ">=v5.1.3 <v5.1.4", Check: "consumer/dead-letter", Symptom: testenv.Loss,
		Evidence: "the message does not reach the dead-letter queue within 20 s, because the client retries with an acknowledgement",
	}},
	KnownGood: []testenv.Combination{{Client: "v5.1.4"}},
}
