package rocketmqpop

import (
	"context"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/testenv"
)

// A consumer can ask the proxy to renew the invisible time of its messages. They must then stay invisible, and block
// their FIFO queue, until that consumer acknowledges them or leaves. The proxies of 5.2.0 and 5.3.3 never renew, so
// another consumer gets a message that the first may still be processing.
func TestRenewalBlocksQueueWhileItsClientIsConnected(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, renewal)

	// Setup: a FIFO queue has two messages and two consumers. The invisible time is 4 s.
	f := newFixture(t, env, fixtureSpec{spec: testenv.RocketMQSpec{ProxyConfig: longPollsFastRenewal}})
	p := newPopper(t, f, f.broker.Endpoint())
	other := newPopper(t, f, f.broker.Endpoint())
	f.sends(p, 0, 1)

	// Fault: one consumer pops both with automatic renewal, and does not acknowledge them. The fault heals when it
	// leaves.
	blocked := f.abandonPop(p, popRequest{attempt: "lost", renewed: true}, 0, 1)
	blocked.Bites = other.findsNothing
	blocked.Heal = p.leaveGroup
	lost := env.Inject(blocked)

	// Expectation: the other consumer gets nothing for longer than those 4 s, and gets both messages once the first has
	// left.
	env.Holds("the queue is blocked", env.ByProfile(10*time.Second, 3*time.Minute), other.findsNothing)
	lost.Heal()
	env.Recovers("the queue resumes", 15*time.Second, other.finds(popRequest{}, 0, 1))
	env.Within("all are consumed", 10*time.Second, f.allConsumed)
}

var renewal = testenv.Case{
	Name:       "rocketmqpop/renewal-blocks",
	Claim:      "with the proxy's automatic renewal a lost response blocks the queue as long as its client is connected, and not longer",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.3.3", Evidence: renewsNothing, Fails: "the queue is blocked", Symptom: testenv.Violation},
		{Broker: "5.2.0", Evidence: renewsNothing, Fails: "the queue is blocked", Symptom: testenv.Violation},
	},
}

// leaveGroup notifies the proxy that this client has terminated.
func (p *popper) leaveGroup(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(p.withClientID(ctx), 10*time.Second)
	defer cancel()
	response, err := p.client.NotifyClientTermination(ctx, &v2.NotifyClientTerminationRequest{Group: p.group})
	return statusError(response.GetStatus(), err)
}

const renewsNothing = "another consumer gets the messages when their first invisible time of 4 s ends, " +
	"because a proxy before 5.4.0 never starts its renewal service"
