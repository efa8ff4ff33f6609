package rocketmqpop

import (
	"context"
	"testing"
	"time"

	rmq "github.com/apache/rocketmq-clients/golang/v5"

	"github.com/brokerfault/brokerfault/testenv"
)

// The broker hangs while the proxy keeps running, so the consumers' receives get no messages. FIFO consumers must
// resume by themselves when the broker responds again, at the position that they had acknowledged.
func TestConsumersResumeAfterBrokerHung(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", rmq.NewPushConsumer, brokerHung)

	// Setup: a push consumer and a simple consumer, each in its own group, have consumed three messages.
	c := newConsumers(t, env, pushConsumer, simpleConsumer)

	// Fault: the broker is paused for a while.
	hung := env.Inject(c.broker.BrokerNode().Pause())
	nothingComes := func(context.Context) error {
		for _, one := range c.all {
			if err := same(before, one.got.all()); err != nil {
				return err
			}
		}
		return nil
	}
	env.Holds("nothing comes while the broker hangs", env.ByProfile(5*time.Second, 60*time.Second), nothingComes)
	hung.Heal()
	// The broker only now begins the long polls that the consumers have sent meanwhile, and will soon abandon. A message that
	// such a poll takes blocks its queue for the invisible time, which is the subject of incident_test.go.
	env.Holds("nothing comes until the old polls have ended", 5*time.Second, nothingComes)

	// Expectation: both get three new messages within 30 s, in order, and no acknowledged one again.
	c.requireResumed(resumeBudget)
}

var brokerHung = testenv.Case{
	Name:   "rocketmqpop/broker-pause",
	Claim:  "consumers resume after the broker hung, in order and without redelivery of acknowledged messages",
	Shares: true,
}
