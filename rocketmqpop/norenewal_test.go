package rocketmqpop

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// Without automatic renewal, the messages of a lost response must block their FIFO queue only until their invisible
// time ends. Any attempt must get them then. renewalblocks_test.go shows the same loss with renewal.
func TestLostResponseBlocksQueueOnlyForItsInvisibleTime(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, withoutRenewal)

	// Setup: a FIFO queue has two messages.
	f := newFixture(t, env, fixtureSpec{spec: testenv.RocketMQSpec{ProxyConfig: longPollsFastRenewal}})
	p := newPopper(t, f, f.broker.Endpoint())
	f.sends(p, 0, 1)

	// Fault: both are popped with an invisible time of 4 s, and not acknowledged.
	env.Inject(f.abandonPop(p, popRequest{attempt: "lost", invisible: 4 * time.Second}, 0, 1))

	// Expectation: a pop with a new attempt ID gets both within 8 s.
	env.Recovers("the queue resumes", 8*time.Second, p.finds(popRequest{}, 0, 1))
	env.Within("all are consumed", 10*time.Second, f.allConsumed)
}

var withoutRenewal = testenv.Case{
	Name:       "rocketmqpop/no-renewal",
	Claim:      "without the renewal a lost response blocks the queue for its invisible time, and not longer",
	Concurrent: true,
}
