package rocketmqpop

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// A handler hangs on a message, which blocks its FIFO queue, so an operator resets the group past that message. Up to
// 5.4.0, PopKv applies a reset only in a pop that finds the queue unblocked, so the group waits for the invisible time.
func TestOffsetResetUnblocksOrderlyGroup(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10229", testenv.NoClient, offsetReset)

	// Setup: a FIFO queue has messages 0 and 1.
	f := newFixture(t, env, fixtureSpec{})
	p := newPopper(t, f, f.broker.Endpoint())
	f.sends(p, 0, 1)

	// Fault: message 0 is popped for an hour and not acknowledged, and the group is reset to message 1.
	env.Inject(f.abandonPop(p, popRequest{batch: 1, invisible: time.Hour}, 0))
	env.Inject(f.resetTo(1))

	// Expectation: the group gets message 1 within 15 s.
	env.Recovers(getsAfterReset, 15*time.Second, f.consumesAll(p, 1))
}

var offsetReset = testenv.Case{
	Name:       "rocketmqpop/reset-while-blocked",
	Claim:      "a reset of an orderly group's offset takes effect while an unacknowledged message blocks its queue",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.3.3", Fails: getsAfterReset, Symptom: testenv.Stall, Evidence: staysBlocked},
		{Broker: "5.4.0", Fails: getsAfterReset, Symptom: testenv.Stall, Evidence: staysBlocked},
	},
	KnownGood: []testenv.Combination{{Broker: "5.5.0"}, {Broker: "5.5.1"}},
}

const getsAfterReset = "the group gets the message at its new offset"

const staysBlocked = "the broker confirms the reset, but every pop is empty for 15 s"
