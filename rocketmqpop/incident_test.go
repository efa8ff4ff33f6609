package rocketmqpop

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// The incident: the response to a pop, which is RocketMQ's receive call, is lost. Its messages stay invisible and block
// their FIFO queue, and only a retry with the same attempt ID can get them. Up to 5.5.0, the broker returns an empty
// response to that retry if another pop holds its lock. A client then takes a new attempt ID, so the queue is blocked
// until the invisible time ends, which can take hours. lostanswercollidesreproduces_test.go shows that wait.
//
// From 5.5.1 on, a broker with PopKv lets the retry wait for the lock. BROKERFAULT_ROCKETMQ=5.5.0 selects a broker that
// fails this test. No client library is under test, because only raw gRPC calls can choose their attempt IDs.
//
// For push consumers the proxy renews the invisible time, for up to three hours. The workaround without an upgrade is
// to stop the client, which ends the renewal.
func TestRetryAfterLostAnswerUnblocksQueue(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, lostResponse)

	// Setup: a broker with PopKv (popConsumerKVServiceEnable) has one FIFO queue, and a group that consumes it in
	// order.
	c := newCollision(t, newFixture(t, env, fixtureSpec{}))

	// Faults: the response with messages 0 and 1 is lost, and the retries of that pop compete for the lock.
	env.Inject(c.losePopResponse())
	env.Inject(c.retryConcurrently())
	c.recordCounts()

	// Expectation: no retry got an empty response. There is nothing to wait for, because one such response already
	// blocks the queue.
	env.Recovers(retryFinds, 5*time.Second, testenv.NoRetry(func(context.Context) error {
		if c.empty > 0 {
			return fmt.Errorf("%d of %d colliding retries got an empty response, so the client takes a new attempt ID",
				c.empty, c.retries)
		}
		return nil
	}))
	// One more retry then has a deadline of 5 s to get both messages and to acknowledge them.
	retry := popRequest{attempt: lostPop.attempt}
	env.Within("the lost messages are acknowledged", 5*time.Second, testenv.NoRetry(c.popper.finds(retry, 0, 1)))
	c.requireResumed()
}

var lostResponse = testenv.Case{
	Name:       "rocketmqpop/lost-answer-collides",
	Claim:      "a lost pop response does not block the queue, however many retries collide",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{Broker: "5.5.0", Evidence: emptyResponse, Fails: retryFinds, Symptom: testenv.Violation},
		{Broker: "5.4.0", Evidence: emptyResponse, Fails: retryFinds, Symptom: testenv.Violation},
		{Broker: "5.3.3", Evidence: emptyResponse, Fails: retryFinds, Symptom: testenv.Violation},
		{Broker: "5.2.0", Evidence: emptyResponse, Fails: retryFinds, Symptom: testenv.Violation},
	},
	KnownGood: []testenv.Combination{{Broker: "5.5.1"}},
}

const (
	retryFinds    = "the retry finds the lost messages"
	emptyResponse = "at least one of the concurrent retries gets an empty response instead of the lost messages"
)

// lostPop is the pop whose response is lost. Its retries are the same request.
var lostPop = popRequest{attempt: "lost", invisible: 10 * time.Second}

// collision has the clients of the incident, and counts the retries.
type collision struct {
	*fixture
	// popper is a raw gRPC client of the broker's proxy. relayed is another, whose responses the relay can drop.
	popper, relayed *popper
	relay           *testenv.Relay
	// empty is how many of the retries got no message.
	retries, empty int
}

// newCollision connects the clients, and sends the messages with the numbers 0 and 1.
func newCollision(t *testing.T, f *fixture) *collision {
	t.Helper()
	c := &collision{fixture: f, relay: f.broker.Relay()}
	c.popper = newPopper(t, f, f.broker.Endpoint())
	c.relayed = newPopper(t, f, c.relay.Address())
	f.sends(c.popper, 0, 1)
	return c
}

// losePopResponse returns the first fault. Its proof is that the relay has dropped a response with messages.
func (c *collision) losePopResponse() testenv.Fault {
	drop := &testenv.RelayRule{Method: receiveMethod, Matches: hasMessages, Swallow: true}
	return c.relay.Fault("the response to a pop is lost", drop, func(ctx context.Context) error {
		// On a busy machine, a pop can time out before there is a response to drop.
		for drop.Touched() == 0 && ctx.Err() == nil {
			popCtx, cancel := context.WithTimeout(ctx, 2*shortPoll)
			got, err := c.relayed.pop(popCtx, lostPop)
			cancel()
			if err == nil && len(got) > 0 {
				return fmt.Errorf("the response was not lost: %v", numbers(got))
			}
		}
		return nil
	})
}

// retryConcurrently returns the second fault: rounds of concurrent retries, until one gets an empty response or a
// thousand were sent. Its proof, Bites, is that retries have overlapped.
func (c *collision) retryConcurrently() testenv.Fault {
	const concurrency = 50 // With 200, some retries time out on a busy machine.
	storm := &retryStorm{fixture: c.fixture, popper: c.popper, request: lostPop}
	return testenv.Fault{
		Name: "retries collide",
		Apply: func(ctx context.Context) error {
			for c.retries < 1000 && c.empty == 0 {
				storm.round(ctx, concurrency)
				c.retries, c.empty = len(storm.responses), storm.empty
				if storm.timedOut > 0 {
					return fmt.Errorf("%d retries got no response", storm.timedOut)
				}
				if storm.errs != nil {
					return storm.errs
				}
			}
			return nil
		},
		Bites: func(context.Context) error {
			if storm.maxConcurrent < 2 {
				return errors.New("no two retries have overlapped")
			}
			return nil
		},
	}
}

func (c *collision) recordCounts() {
	c.env.RecordCount("retries", c.retries)
	c.env.RecordCount("empty_answers", c.empty)
}

// requireResumed sends messages 2 and 3, and requires that a pop with a new attempt ID gets them.
func (c *collision) requireResumed() {
	c.sends(c.popper, 2, 3)
	c.env.Within("the later messages arrive in order", 10*time.Second, c.popper.finds(popRequest{}, 2, 3))
	c.env.Within("all are consumed", 10*time.Second, c.allConsumed)
}
