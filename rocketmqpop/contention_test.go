package rocketmqpop

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// A retry of a FIFO pop has the same attempt ID as the lost pop, and must get the same messages. A broker with PopKv
// locks the group and topic for each pop. Up to 5.5.0, it returns an empty response to a retry that finds the lock
// taken. incident_test.go shows how that blocks the queue.
func TestConcurrentRetriesNeverGetEmptyResponse(t *testing.T) {
	// The test is not parallel, because its retries occupy the threads of a broker that other cases share.
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, contention)

	// Setup and fault: two messages are popped and not acknowledged. That pop is then retried in rounds of 16 and of
	// 200 concurrent calls.
	c := runRetryStorm(t, env, fixtureSpec{})

	// Expectation: every retry has got both messages, and the queue continues once they are acknowledged.
	env.Named(noneEmptyID).Recovers(noneEmpty, 30*time.Second, testenv.NoRetry(c.check))
	c.finish()
}

var contention = testenv.Case{
	Name:       "rocketmqpop/contention",
	Claim:      "concurrent retries with one attempt ID all get the same messages, never an empty response",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.5.0", Evidence: someEmpty, Fails: noneEmpty, Symptom: testenv.Violation},
		{Broker: "5.4.0", Evidence: someEmpty, Fails: noneEmpty, Symptom: testenv.Violation},
		{Broker: "5.3.3", Evidence: someEmpty, Fails: noneEmpty, Symptom: testenv.Violation},
		{Broker: "5.2.0", Evidence: someEmpty, Fails: noneEmpty, Symptom: testenv.Violation},
	},
	KnownGood: []testenv.Combination{{Broker: "5.5.1"}},
}

const (
	noneEmpty   = "no retry gets an empty response"
	noneEmptyID = "retry/never-empty"
	someEmpty   = "some of the 1080 concurrent retries get an empty response"
)

// retryRounds are rounds of concurrent retries. The test of the upstream fix used rounds of 16; on a fast machine only
// larger rounds collide.
var retryRounds = []struct{ rounds, concurrency int }{{5, 16}, {5, 200}}

// runRetryStorm pops two messages and then retries that pop concurrently.
func runRetryStorm(t *testing.T, env *testenv.Env, o fixtureSpec) *retryStorm {
	t.Helper()
	f := newFixture(t, env, o)
	c := &retryStorm{fixture: f, popper: newPopper(t, f, f.broker.Endpoint()), request: popRequest{attempt: "lost"}}
	env.Within("two messages are sent", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		return c.popper.send(ctx, 0, 1)
	}))
	env.Inject(f.abandonPop(c.popper, popRequest{attempt: "lost"}, 0, 1))
	env.Inject(testenv.Fault{
		Name: "many retries run concurrently",
		Apply: func(ctx context.Context) error {
			for _, r := range retryRounds {
				for range r.rounds {
					c.round(ctx, r.concurrency)
				}
			}
			return c.errs
		},
		Bites:       c.haveOverlapped,
		BitesWithin: 2 * time.Minute, // enough for rounds in which retries get no response
	})
	c.recordCounts()
	return c
}

// check requires that every response has the same messages, each in its first delivery.
func (c *retryStorm) check(ctx context.Context) error {
	if err := c.noneIsEmpty(ctx); err != nil {
		return err
	}
	if c.timedOut > 0 {
		return fmt.Errorf("%d of %d retries with one attempt ID got no response", c.timedOut, len(c.responses))
	}
	for _, got := range c.responses {
		if err := onceDelivered(got, 0, 1); err != nil {
			return err
		}
	}
	return nil
}

// finish acknowledges with the newest handles, and checks that the queue resumes.
func (c *retryStorm) finish() {
	env, p := c.fixture.env, c.popper
	env.Within("the retries' messages are acknowledged", 10*time.Second, func(ctx context.Context) error {
		got, err := p.pop(ctx, popRequest{attempt: "lost"})
		if err != nil {
			return err
		}
		if !slices.Equal(numbers(got), []int{0, 1}) {
			return fmt.Errorf("a retry found %v", numbers(got))
		}
		return p.ack(ctx, got...)
	})
	env.Within("one more is sent", 5*time.Second, testenv.NoRetry(func(ctx context.Context) error { return p.send(ctx, 2) }))
	env.Within("a new attempt finds it", 10*time.Second, p.finds(popRequest{}, 2))
	env.Within("all are consumed", 10*time.Second, c.fixture.allConsumed)
}
