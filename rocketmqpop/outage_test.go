package rocketmqpop

import (
	"context"
	"fmt"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

const orderKept = "nobody gets the message behind the one that is being consumed"

// outage is an outage of the broker, with consumers of an orderly group that wait for each
// other's messages.
type outage struct {
	*fixture
	first, second *popper
}

// newOutage checks that the order is kept before the outage. The test then has to stop the broker rather than
// kill it, so that it saves all acknowledgements.
func newOutage(t *testing.T, env *testenv.Env, proxy map[string]string) *outage {
	t.Helper()
	o := &outage{fixture: newFixture(t, env, fixtureSpec{spec: testenv.RocketMQSpec{ProxyConfig: proxy}})}
	for _, p := range []**popper{&o.first, &o.second} {
		*p = newPopper(t, o.fixture, o.broker.Endpoint())
	}
	o.sends(o.first, 0, 1, 2, 3)
	var consumed []*v2.Message
	env.Within("a message is being consumed", 10*time.Second, o.takes(o.first, &consumed, 0))
	env.Within(orderKept+", before the fault", 5*time.Second, testenv.NoRetry(o.second.waits))
	require.NoError(t, o.first.ack(env.Context(), consumed...))
	return o
}

// requireOrder requires that the order is kept after the outage.
func (o *outage) requireOrder() {
	var consumed []*v2.Message
	o.env.Within("a message is being consumed again", 15*time.Second, o.takes(o.first, &consumed, 1))
	o.env.Named("queue/locked").Recovers(orderKept, 10*time.Second, testenv.NoRetry(o.second.waits))
	// This wait retries, because a proxy whose last refresh found no broker rejects the receipt and then refreshes.
	o.env.Named("queue/acknowledges", "queue/locked").Within("the message is acknowledged", 5*time.Second, func(ctx context.Context) error {
		return o.first.ack(ctx, consumed...)
	})
	o.env.Named("queue/advances", "queue/locked").Within("the next message arrives", 10*time.Second,
		o.second.finds(popRequest{batch: 1}, 2))
}

// takes returns the probe "a pop of one message gets this message", and does not acknowledge it.
func (o *outage) takes(p *popper, into *[]*v2.Message, want int) testenv.Probe {
	return func(ctx context.Context) (err error) {
		if *into, err = p.pop(ctx, popRequest{batch: 1}); err != nil {
			return err
		}
		return same([]int{want}, numbers(*into))
	}
}

// waits is the probe "a pop of one message gets nothing until its poll ends".
func (p *popper) waits(ctx context.Context) error { return p.popsNothing(ctx, popRequest{batch: 1}) }

// heartbeatIs returns an error unless a heartbeat of the group gets the status want.
func (p *popper) heartbeatIs(ctx context.Context, want v2.Code) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	s, err := p.heartbeat(ctx)
	if err != nil {
		return err
	}
	if s.GetCode() != want {
		return fmt.Errorf("the response to a heartbeat is %s: %s", s.GetCode(), s.GetMessage())
	}
	return nil
}
