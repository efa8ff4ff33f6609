package rocketmqbroker

import (
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// The broker keeps an offset reset pending until the group's next receive. In 5.2.0, deleting the group with its offsets
// leaves that reset behind. A new group with the same name then begins there, and skips the earlier messages.
func TestRecreatedGroupDoesNotInheritOffsetReset(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/pull/9173", rmq.NewSimpleConsumer, groupRecreated)

	// Setup: a topic has ten messages, which its group has not consumed.
	broker := env.StartRocketMQ(testenv.RocketMQSpec{})
	orders := numbered.NewTopic(env, broker, numbered.Spec{})
	orders.Append(10)

	// Trigger: the group is reset to offset 5, deleted with its offsets, and created again.
	const deleteGroup = 207 // DELETE_SUBSCRIPTIONGROUP in RequestCode.java
	env.Within("the group is reset", 10*time.Second, resetsTo(env, broker, orders, 5))
	_, err := broker.Admin(env.Context(), deleteGroup, testenv.RocketMQCommand{Fields: map[string]string{
		"groupName": orders.Group, "cleanOffset": "true",
	}})
	require.NoError(t, err)
	require.NoError(t, broker.CreateGroup(env.Context(), testenv.RocketMQGroup{Name: orders.Group}))

	// Expectation: the new group gets all ten. A new group begins at offset 0 while that message is in memory.
	handleAll(t, env, broker, orders)
	orders.RequireHandled(20 * time.Second)
}

var groupRecreated = testenv.Case{
	Name:       "rocketmqbroker/group-recreated",
	Claim:      "a group that was deleted with its offsets and created again does not begin at the former group's offset",
	About:      testenv.AboutBroker,
	NoFault:    true,
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Broker: "5.2.0", Check: "consumer/complete", Symptom: testenv.Loss,
		Evidence: "the new group skips the five messages below the offset to which the former group was reset",
	}},
	KnownGood: []testenv.Combination{{Broker: "5.5.1"}},
}
