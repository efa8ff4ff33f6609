package rocketmqpop

import (
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// This test shows the incident of incident_test.go on RocketMQ 5.5.0, and passes if the bug occurs. The retry of a lost
// pop gets an empty response, so a client continues with a new attempt ID. That ID does not get the lost messages, and
// they block the FIFO queue until their invisible time ends.
func TestRetryAfterLostResponseBlocksQueueReproduces(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/10827", testenv.NoClient, lostResponseReproduces)

	// Setup: a broker with PopKv has one FIFO queue with messages 0 and 1.
	f := newFixture(t, env, fixtureSpec{spec: testenv.RocketMQSpec{Version: knownBadBroker}})
	f.broker.Intercept()
	p := newPopper(t, f, f.broker.Endpoint())
	f.sends(p, 0, 1)

	// Fault: the response with both messages is lost, and the retries of that pop compete for the lock.
	env.Inject(f.losePop(p)).Heal()
	retries := &retryStorm{fixture: f, popper: p, request: lostPop}
	env.Inject(retries.collide())

	// Expectation: a retry has got an empty response. The client then uses new attempt IDs, which get nothing until the
	// invisible time of 10 s has ended.
	env.Check("a colliding retry got an empty response", retries.someAreEmpty)
	env.Holds("the new attempts find nothing", 5*time.Second, p.findsNothing)
	env.Recovers("the queue resumes when the invisible time ends", lostPop.invisible+10*time.Second, p.finds(popRequest{}, 0, 1))
	f.requireResumed(p)
}

var lostResponseReproduces = testenv.Case{
	Name:       "rocketmqpop/lost-answer-collides-reproduces",
	Claim:      "on broker 5.5.0 the queue is blocked until the invisible time ends, and then resumes by itself",
	About:      testenv.AboutRelease,
	Concurrent: true,
}
