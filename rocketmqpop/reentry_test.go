package rocketmqpop

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"

	"github.com/brokerfault/brokerfault/testenv"
)

// The messages of an unacknowledged FIFO pop are invisible, and block their queue. A retry with the same attempt ID
// must get them immediately, and not as a redelivery, while any other attempt gets nothing. This is how a consumer
// recovers from a lost response. Here no other pop competes with the retry.
func TestSameAttemptFindsSameMessages(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, reentry)
	reenters(t, env, fixtureSpec{spec: testenv.RocketMQSpec{ProxyConfig: longPollsFastRenewal}})
}

// PopKv is off by default, and other code handles the pops then. There too, a retry with the same attempt ID
// must get the messages of an unacknowledged FIFO pop immediately.
func TestSameAttemptFindsSameMessagesWithoutPopKV(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, reentryWithoutKV)
	reenters(t, env, fixtureSpec{withoutKV: true, spec: testenv.RocketMQSpec{ProxyConfig: longPollsFastRenewal}})
}

func reenters(t *testing.T, env *testenv.Env, o fixtureSpec) {
	t.Helper()

	// Setup: a FIFO queue has two messages.
	f := newFixture(t, env, o)
	p := newPopper(t, f, f.broker.Endpoint())

	env.Within("two messages are sent", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error { return p.send(ctx, 0, 1) }))

	// Fault: both are popped and not acknowledged, as after a lost response. A pop with another attempt ID gets
	// nothing.
	env.Inject(f.abandonPop(p, popRequest{attempt: "lost"}, 0, 1))

	// Expectation: a retry with the same attempt ID gets both, and the queue continues once they are acknowledged.
	var again []*v2.Message
	env.Recovers("the same attempt finds the same two", 15*time.Second, testenv.NoRetry(func(ctx context.Context) (err error) {
		// On a busy machine a response takes seconds, so the poll is a long one.
		const poll = 8 * time.Second
		began := time.Now()
		if again, err = p.pop(ctx, popRequest{attempt: "lost", wait: poll}); err != nil {
			return err
		}
		if took := time.Since(began); took >= poll {
			return fmt.Errorf("the response took %v, as long as a poll", took)
		}
		return onceDelivered(again, 0, 1)
	}))
	env.Within("the two are acknowledged", 5*time.Second, testenv.NoRetry(func(ctx context.Context) error { return p.ack(ctx, again...) }))
	env.Within("a new attempt finds nothing", 5*time.Second, testenv.NoRetry(p.findsNothing))
	env.Within("two more are sent", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error { return p.send(ctx, 2, 3) }))
	env.Within("a new attempt finds the next two, in order", 5*time.Second, testenv.NoRetry(p.finds(popRequest{}, 2, 3)))
	env.Within("all are consumed", 10*time.Second, f.allConsumed)
}

var reentry = testenv.Case{
	Name:       "rocketmqpop/re-entry",
	Claim:      "a retry with the same attempt ID finds the same messages immediately, and no other attempt finds them",
	Concurrent: true,
}

var reentryWithoutKV = testenv.Case{
	Name:       "rocketmqpop/re-entry-without-popkv",
	Claim:      "a retry with the same attempt ID finds the same messages immediately, even without PopKv",
	Concurrent: true,
}

// abandonPop returns the fault of a pop whose client does not use the response: the messages are
// invisible, and nobody acknowledges them.
func (f *fixture) abandonPop(p *popper, o popRequest, want ...int) testenv.Fault {
	return testenv.Fault{
		Name: fmt.Sprintf("messages %v are popped and not acknowledged", want),
		Apply: func(ctx context.Context) error {
			got, err := p.pop(ctx, o)
			if err != nil {
				return err
			}
			return onceDelivered(got, want...)
		},
		Bites: p.findsNothing,
	}
}

// onceDelivered returns an error unless these are the messages, each in its first delivery.
func onceDelivered(got []*v2.Message, want ...int) error {
	if err := same(want, numbers(got)); err != nil {
		return err
	}
	if i := slices.IndexFunc(got, func(m *v2.Message) bool { return m.GetSystemProperties().GetDeliveryAttempt() != 1 }); i >= 0 {
		return fmt.Errorf("message %d is in delivery %d", want[i], got[i].GetSystemProperties().GetDeliveryAttempt())
	}
	return nil
}
