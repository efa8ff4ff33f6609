package rocketmqpop

import (
	"context"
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
	// The test is not parallel, because its retries occupy the threads of a broker that other cases share.
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, lostResponse)

	// Setup: a broker with PopKv (popConsumerKVServiceEnable) has a FIFO queue with the messages 0 and 1.
	f := newFixture(t, env, fixtureSpec{})
	f.broker.Intercept()
	p := newPopper(t, f, f.broker.Endpoint())
	f.sends(p, 0, 1)

	// Faults: the response with both messages is lost, and the retries of that pop compete for the lock.
	env.Inject(f.losePop(p)).Heal()
	retries := &retryStorm{fixture: f, popper: p, request: lostPop}
	env.Inject(retries.collide())

	// Expectation: each retry has got the messages, because a single empty response blocks the queue. Once they are
	// acknowledged, the queue continues.
	env.Check(retryFinds, retries.noneIsEmpty)
	env.Recovers("the lost messages are acknowledged", 5*time.Second, testenv.NoRetry(p.finds(lostPop, 0, 1)))
	f.requireResumed(p)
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

// losePop returns the fault in which the response to lostPop is dropped on its way from the proxy.
func (f *fixture) losePop(p *popper) testenv.Fault {
	return f.broker.Drop(testenv.RocketMQResponses(receiveMethod).Only(1)).Then(func(context.Context) error {
		f.env.Go(func(ctx context.Context) { _, _ = p.pop(ctx, lostPop) }) // The call times out.
		return nil
	})
}

// collide returns the fault of rounds of concurrent retries, until one gets an empty response or a thousand were sent.
func (c *retryStorm) collide() testenv.Fault {
	const concurrency = 50 // With 200, some retries time out on a busy machine.
	return testenv.Fault{
		Name: "retries collide",
		Apply: func(ctx context.Context) error {
			defer c.recordCounts()
			for len(c.responses) < 1000 && c.empty == 0 && c.errs == nil {
				c.round(ctx, concurrency)
				if c.timedOut > 0 {
					return fmt.Errorf("%d retries got no response", c.timedOut)
				}
			}
			return c.errs
		},
		Bites: c.haveOverlapped,
	}
}

// requireResumed sends messages 2 and 3, and requires that a pop with a new attempt ID gets them.
func (f *fixture) requireResumed(p *popper) {
	f.sends(p, 2, 3)
	f.env.Within("the later messages arrive in order", 10*time.Second, p.finds(popRequest{}, 2, 3))
	f.env.Within("all are consumed", 10*time.Second, f.allConsumed)
}
