package rocketmqpop

import (
	"context"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/testenv"
)

// A proxy that refreshes a FIFO group's settings while no broker is available serves the group without order
// (groupforgotten_test.go). If the refresh interval is longer than the outage, the proxy remembers the group, and the
// order must be kept.
func TestOrderIsKeptIfProxyRemembersGroup(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", testenv.NoClient, groupRemembered)

	// Setup: two consumers share a FIFO queue, and the proxy refreshes its groups once an hour.
	o := newOutage(t, env, nil)

	// Fault: the broker restarts.
	env.Inject(o.broker.BrokerNode().Restart())

	// Expectation: the proxy still knows the group. While one consumer holds message 1, the other gets nothing.
	env.Within("the proxy knows the group", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		return o.first.heartbeatIs(ctx, v2.Code_OK)
	}))
	o.requireOrder()
}

var groupRemembered = testenv.Case{
	Name:   "rocketmqpop/group-remembered",
	Claim:  "an orderly group keeps its order through an outage of the broker in which the proxy does not forget it",
	Shares: true,
	Cohort: "broker restarted",
}
