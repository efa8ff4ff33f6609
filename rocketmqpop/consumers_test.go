package rocketmqpop

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/internal/rocketmqkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// before lists the messages that every group has acknowledged before the fault.
var before = []int{0, 1, 2}

// consumers holds several consumers of one topic, each in a separate group.
type consumers struct {
	*fixture
	all []consumer
}

// consumer is a running consumer and the messages that it got.
type consumer struct {
	name, group string
	got         *deliveries
}

const (
	pushConsumer   = "the push consumer"
	simpleConsumer = "the simple consumer"
)

// newConsumers starts consumers of these kinds, which consume and acknowledge all messages that
// are sent before the fault.
func newConsumers(t *testing.T, env *testenv.Env, kinds ...string) *consumers {
	t.Helper()
	c := &consumers{fixture: newFixture(t, env, fixtureSpec{})}
	c.keepLog()
	for _, kind := range kinds {
		one := consumer{name: kind, group: c.topic.NewGroup(t, testenv.RocketMQGroup{Orderly: true}), got: &deliveries{}}
		if kind == pushConsumer {
			c.push(t, c.broker.Endpoint(), one.group, one.got.listener(acceptAll))
		} else {
			simple := c.simple(t, c.broker.Endpoint(), one.group)
			rocketmqkit.Consume(env, simple, 16, 10*time.Second, one.got.Record)
		}
		c.all = append(c.all, one)
	}
	c.sends(newPopper(t, c.fixture, c.broker.Endpoint()), before...)
	for _, one := range c.all {
		env.Within(one.name+" consumes before the fault", 15*time.Second, one.got.upTo(len(before)))
		env.Within(one.name+" has acknowledged", 10*time.Second, c.consumedBy(one.group))
	}
	return c
}

// pause prevents a busy loop if every call fails immediately.
func pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func (f *fixture) sends(p *popper, numbers ...int) {
	f.env.Within("messages are sent", 15*time.Second, testenv.NoRetry(func(ctx context.Context) error { return p.send(ctx, numbers...) }))
}

// resumeIDs has the check ID of each kind of consumer. The components differ, so that one stall does not excuse the other.
var resumeIDs = map[string]string{pushConsumer: "push-consumer/resumes", simpleConsumer: "simple-consumer/resumes"}

// resumeClaim returns the claim of a consumer: "the push consumer gets the messages sent after the fault".
func resumeClaim(kind string) string { return kind + " gets the messages sent after the fault" }

// requireResumed sends more messages through the healed broker, and requires that each consumer gets them, in order,
// and receives no durably acknowledged message again.
func (c *consumers) requireResumed(budget time.Duration) {
	var sender *popper
	c.env.Within("a fresh client registers with the proxy", 20*time.Second, func(ctx context.Context) (err error) {
		sender, err = dialPopper(ctx, c.fixture, c.broker.Endpoint())
		return err
	})
	c.env.CloseAtEnd("the fresh client", sender.close)
	// The proxy caches the routes that it found while the broker was down until the next refresh.
	c.env.Within("the proxy knows a route again", 20*time.Second, sender.findsRoute)
	c.sends(sender, 3, 4, 5)
	for _, one := range c.all {
		c.env.Witness("a fresh client of its group finds it", c.freshFinds(one.group))
		c.env.Named(resumeIDs[one.name]).Recovers(resumeClaim(one.name), budget, one.got.upTo(6))
		c.env.Within("all is acknowledged", 15*time.Second, c.consumedBy(one.group))
		c.env.Within("all came in order", time.Second, testenv.NoRetry(one.got.inOrder(len(before))))
	}
}

// freshFinds returns the witness for a group whose consumer gets no messages.
func (c *consumers) freshFinds(group string) testenv.Probe {
	return func(ctx context.Context) error {
		other := *c.fixture
		other.group = group
		p, err := dialPopper(ctx, &other, c.broker.Endpoint())
		if err != nil {
			return err
		}
		defer p.close()
		got, err := p.pop(ctx, popRequest{invisible: shortPoll})
		if err != nil {
			return err
		}
		if len(got) == 0 {
			return fmt.Errorf("a fresh client of %q finds nothing", group)
		}
		return nil
	}
}

// resumeBudget covers a client's back-off of a few seconds, the ten seconds until the proxy and the broker have found
// each other, and one invisible time of ten seconds.
const resumeBudget = 30 * time.Second
