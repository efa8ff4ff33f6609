package rocketmqpop

import (
	"context"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/testenv"
)

// An unacknowledged message blocks its FIFO queue. If the acknowledgement fails, whether with a gRPC error or with an
// error in the proxy's response, a push consumer must repeat it, without consuming the message again.
func TestFailedAckIsRetried(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1265", rmq.NewPushConsumer, ackFails)

	// Setup: a push consumer consumes a FIFO queue through a relay.
	f := newFixture(t, env, fixtureSpec{})
	relay, got := f.pushBehindRelay(t, acceptAll)
	sender := newPopper(t, f, f.broker.Endpoint())
	for i, rule := range failing(t, "AckMessage", &v2.AckMessageResponse{Status: internalError}) {
		n := 1 + 2*i

		// Fault: one acknowledgement fails, in each of the two ways.
		env.Inject(relay.Fault("an acknowledgement fails", rule, func(ctx context.Context) error { return sender.send(ctx, n) }))

		// Expectation: the next message is consumed, and both are acknowledged.
		f.sends(sender, n+1)
		env.Recovers("the message behind it is consumed", 15*time.Second, got.upTo(n+2))
		env.Recovers("all are acknowledged", 15*time.Second, f.allConsumed)
	}
	env.Within("in order, and none twice", time.Second, testenv.NoRetry(got.inOrder(5)))
}

var ackFails = testenv.Case{
	Name:       "rocketmqpop/ack-fails",
	Claim:      "a message whose acknowledgement failed once is eventually acknowledged, and the queue resumes",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Client: "v5.1.3"}, {Client: "v5.1.4"}},
}
