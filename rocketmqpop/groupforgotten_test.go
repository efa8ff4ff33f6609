package rocketmqpop

import (
	"context"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// The proxy refreshes a group's settings every 20 s (subscriptionGroupConfigCacheRefreshSeconds). If no broker is
// available at that moment, it treats the group as unknown until the next refresh, and it serves an unknown group
// without order. When the broker returns, a second consumer gets message 2 while the first is still processing message
// 1.
func TestOrderIsKeptAlthoughProxyForgotGroup(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", testenv.NoClient, groupForgotten)

	// Setup: two consumers share a FIFO queue, and the proxy refreshes its groups at the default interval.
	o := newOutage(t, env, longPollsFastRenewal)

	// Fault: the broker is stopped until the proxy has forgotten the group.
	stopped := env.Inject(o.broker.BrokerNode().Stop())
	env.Inject(testenv.Fault{
		Name:        "the proxy forgets the group",
		Apply:       func(context.Context) error { return nil }, // the proxy refreshes by itself
		Bites:       func(ctx context.Context) error { return o.first.heartbeatIs(ctx, v2.Code_ILLEGAL_CONSUMER_GROUP) },
		BitesWithin: 40 * time.Second,
	})
	stopped.Heal()

	// Expectation: while one consumer holds message 1, the other gets nothing.
	o.requireOrder()
}

var groupForgotten = testenv.Case{
	Name:   "rocketmqpop/group-forgotten",
	Claim:  "an orderly group keeps its order when the proxy has forgotten it in an outage of the broker",
	Shares: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.5.1", Evidence: forgets, Fails: orderKept, Open: rocketmqkit.NotReported, Symptom: testenv.Violation},
		{Broker: "5.5.0", Evidence: forgets, Fails: orderKept, Open: rocketmqkit.NotReported, Symptom: testenv.Violation},
	},
}

const forgets = "a second consumer gets message 2 while message 1 is being consumed: " +
	"the proxy has refreshed the group while no broker was available, " +
	"treats it as unknown for subscriptionGroupConfigCacheRefreshSeconds, and serves an unknown group without order"
