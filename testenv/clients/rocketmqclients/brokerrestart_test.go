package rocketmqclients

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// A producer's only broker restarts. The client refreshes a topic's route only every 30 s, and the same producer must
// send again without waiting that long.
func TestProducerSendsAgainAfterBrokerRestart(t *testing.T) {
	env := testenv.Incident(t, "https://github.com/apache/rocketmq-client-go/issues/730", underTest, brokerRestart)

	// Setup: a producer sends to a topic on one broker.
	f := newFixture(t, env, env.StartRocketMQ(testenv.RocketMQSpec{}), testenv.RocketMQTopic{})
	p := f.newProducer("the producer")
	env.Witness("a fresh producer sends", f.freshProducerSends)
	env.Within("the producer sends", 10*time.Second, f.sends(p))

	// Fault: the broker restarts.
	env.Inject(f.broker.BrokerNode().Restart())

	// Expectation: the same producer sends five messages in a row within 15 s.
	env.Recovers("the same producer sends again", 15*time.Second, testenv.InARow(5, f.sends(p)))
}

var brokerRestart = testenv.Case{
	Name:   "rocketmqclients/broker-restart",
	Claim:  "the same producer sends again after the broker was restarted",
	Shares: true,
	KnownGood: []testenv.Combination{
		{Client: "v2.1.1"},
		{Client: "v2.1.2"},
	},
}
