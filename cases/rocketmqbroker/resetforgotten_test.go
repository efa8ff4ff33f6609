package rocketmqbroker

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// An operator resets a new group to the beginning of a topic, so that it will consume the backlog. If the group has no
// offsets yet, 5.2.0 keeps that reset only in memory. After a restart of the broker, the group begins at the end.
func TestOffsetResetOfNewGroupSurvivesRestart(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/pull/9150", testenv.NoClient, resetForgotten)

	// Setup: a topic has ten messages, and a new group is reset to offset 0. By default, a new group begins at offset 0
	// anyway while that message is in memory. This setting gives the short queue the behavior of one whose first
	// message has left the memory or has expired.
	broker := env.StartRocketMQ(testenv.RocketMQSpec{Config: map[string]string{"initPopOffsetByCheckMsgInMem": "false"}})
	orders := numbered.NewTopic(env, broker, numbered.Spec{})
	orders.Append(10)
	env.Within("the group is reset", 10*time.Second, resetsTo(env, broker, orders, 0))

	// Fault: the broker restarts before the group's first receive.
	env.Inject(broker.BrokerNode().Restart())

	// Expectation: the group gets all ten messages.
	handleAll(t, env, broker, orders)
	orders.RequireHandled(30 * time.Second)
}

var resetForgotten = testenv.Case{
	Name:   "rocketmqbroker/reset-forgotten",
	Claim:  "the offset reset of a group that has not consumed yet survives a restart of the broker",
	Shares: true,
	KnownBad: []testenv.Combination{{
		Broker: "5.2.0", Check: "consumer/complete", Symptom: testenv.Loss,
		Evidence: "the group was reset to offset 0, and begins at the end of the queue",
	}},
	KnownGood: []testenv.Combination{{Broker: "5.5.1"}},
}
