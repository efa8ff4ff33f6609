package rocketmqpop

import (
	"context"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// If its listener fails, a FIFO push consumer retries the message locally, and has to hold back the later messages of that
// message group meanwhile. rocketmq-clients only schedules the retry, and continues with the rest of the batch.
//
// The claim handler-fails does not see this. On RocketMQ it checks the order of first deliveries, which is correct here.
func TestFailedMessageHoldsBackItsMessageGroup(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", rmq.NewPushConsumer, retryOvertaken)

	// Setup: a FIFO queue has a backlog of four messages of one message group, so a consumer receives them in one batch.
	f := newFixture(t, env, fixtureSpec{})
	f.keepLog()
	f.sends(newPopper(t, f, f.broker.Endpoint()), 0, 1, 2, 3)

	// Trigger: the listener fails on the first delivery of message 1.
	got := &deliveries{}
	f.push(t, f.broker.Endpoint(), f.group, got.listener(func(n, times int) bool { return n != 1 || times > 1 }))

	// Expectation: the listener gets message 1 again before it gets message 2.
	env.Within("every message is delivered", 15*time.Second, got.upTo(4))
	env.Within("the failed message is delivered again", 15*time.Second, got.times(1, 2))
	env.Named("consumer/retry-order").Check("no message overtakes the one whose listener has failed", func(context.Context) error {
		return testenv.WithSymptom(testenv.Order, same([]int{0, 1, 1, 2, 3}, got.all()))
	})
}

var retryOvertaken = testenv.Case{
	Name:       "rocketmqpop/retry-overtaken",
	Claim:      "a FIFO push consumer retries a failed message before it continues with that message group",
	NoFault:    true,
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Client: "v5.1.3", Check: "consumer/retry-order", Symptom: testenv.Order, Evidence: overtaken},
		{
			Client: "v5.1.4", Versions: ">=v5.1.4", Check: "consumer/retry-order", Symptom: testenv.Order, Evidence: overtaken,
			Open: rocketmqkit.NotReported,
		},
	},
}

const overtaken = "the listener gets the messages 0, 1, 2, 3 and 1, so it processes message 1 last"
