package rocketmqpop

import (
	"testing"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// The broker restarts while the proxy and its consumers keep running. FIFO consumers must resume by themselves, at the
// position that they had acknowledged.
//
// The broker is stopped, not killed. A killed broker loses up to five seconds of acknowledgements
// (flushConsumerOffsetInterval), and delivers those messages again.
func TestConsumersResumeAfterBrokerRestart(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/9170", rmq.NewPushConsumer, brokerRestarted)

	// Setup: a push consumer and a simple consumer, each in its own group, have consumed three messages.
	c := newConsumers(t, env, pushConsumer, simpleConsumer)

	// Fault: the broker restarts.
	env.Inject(c.broker.BrokerNode().Restart())

	// Expectation: both get three new messages within 30 s, in order, and no acknowledged one again.
	c.requireResumed(resumeBudget)
}

var brokerRestarted = testenv.Case{
	Name:   "rocketmqpop/broker-restart",
	Claim:  "consumers resume after the broker was restarted, in order and without redelivery of acknowledged messages",
	Shares: true,
	Cohort: "broker restarted",
}
