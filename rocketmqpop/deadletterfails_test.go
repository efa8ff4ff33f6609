package rocketmqpop

import (
	"context"
	"fmt"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/testenv"
)

// When a message has used up its retries, a FIFO push consumer forwards it to the dead-letter queue. If that call
// fails, rocketmq-clients v5.1.3 retries with an acknowledgement instead of another forward. The message then is in no
// queue, and is lost.
func TestFailedForwardToDeadLetterQueueIsRetried(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-clients/issues/1266", rmq.NewPushConsumer, forwardFails)

	// Setup: a push consumer consumes a FIFO queue through a relay. Odd messages are never consumed; each is delivered
	// twice at most.
	f := newFixture(t, env, fixtureSpec{retries: 1})
	relay, got := f.pushBehindRelay(t, func(n, _ int) bool { return n%2 == 0 })
	sender := newPopper(t, f, f.broker.Endpoint())
	for i, rule := range failing(t, "ForwardMessageToDeadLetterQueue", &v2.ForwardMessageToDeadLetterQueueResponse{Status: internalError}) {
		n := 1 + 2*i

		// Fault: one forward fails, first with a gRPC error, and then with an error in the proxy's response.
		env.Inject(relay.Fault("a forward to the dead-letter queue fails", rule, func(ctx context.Context) error {
			return sender.send(ctx, n)
		}))

		// Expectation: the next message is consumed, and the failed one is in the dead-letter queue, once.
		f.sends(sender, n+1)
		env.Recovers("the message behind it is consumed", 20*time.Second, got.upTo(n+2))
		env.Recovers("it is in the dead-letter queue", 20*time.Second, f.dead(int64(1+i)))
		env.Recovers("the queue is at its end", 20*time.Second, f.allConsumed)
	}
	env.Holds("each failed message is in the dead-letter queue once", 2*time.Second, f.dead(2))
}

var forwardFails = testenv.Case{
	Name:       "rocketmqpop/dead-letter-fails",
	Claim:      "a message whose forwarding to the dead-letter queue failed once arrives there exactly once, and the queue resumes",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Client:   "v5.1.3",
		Evidence: "the message does not reach the dead-letter queue within 20 s, because the client retries with an acknowledgement",
		Fails:    "it is in the dead-letter queue",
		Symptom:  testenv.Stall,
		Versions: ">=v5.1.3 <v5.1.4",
	}},
	KnownGood: []testenv.Combination{{Client: "v5.1.4"}},
}

// dead returns the probe "the group's dead-letter queue has got this many messages".
func (f *fixture) dead(want int64) testenv.Probe {
	return func(ctx context.Context) error {
		end, err := f.broker.MaxOffset(ctx, "%DLQ%"+f.group, 0)
		if err != nil {
			return err
		}
		if end != want {
			return fmt.Errorf("the dead-letter queue has had %d messages", end)
		}
		return nil
	}
}
