package rocketmqpop

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

var chain = testenv.Case{
	Name:       "rocketmqpop/lost-answer-collides",
	Claim:      "a lost pop response does not block the queue, however many retries collide",
	Issue:      "https://github.com/apache/rocketmq/issues/10827",
	Client:     testenv.NoClient,
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{
			Broker: "5.5.0", Evidence: "a retry that collides is answered empty, the next attempt finds nothing until the invisible time ends",
			Fails: "the retry finds the lost messages", Symptom: testenv.Violation,
		},
		{Broker: "5.4.0", Evidence: "107 of 200 colliding retries were answered empty", Fails: "the retry finds the lost messages", Symptom: testenv.Violation},
		{Broker: "5.3.3", Evidence: "93 of 200 colliding retries were answered empty", Fails: "the retry finds the lost messages", Symptom: testenv.Violation},
		{Broker: "5.2.0", Evidence: "59 of 200 colliding retries were answered empty", Fails: "the retry finds the lost messages", Symptom: testenv.Violation},
	},
	KnownGood: []testenv.Combination{{Broker: "5.5.1"}},
}

func TestRetryAfterLostAnswerUnblocksQueue(t *testing.T) {
	t.Parallel()
	env := testenv.New(t, chain)
	c := newIncident(t, env, fixtureSpec{})
	env.Recovers("the retry finds the lost messages", 5*time.Second, testenv.NoRetry(func(context.Context) error {
		if c.empty > 0 {
			return fmt.Errorf("%d of %d colliding retries were answered empty, so the client takes a new attempt ID", c.empty, c.retries)
		}
		return nil
	}))
	env.Within("the lost messages are acknowledged", 5*time.Second, testenv.NoRetry(c.popper.finds(popRequest{attempt: "lost"}, 0, 1)))
	c.requireResumed()
}

// incident is the chain up to the collision.
type incident struct {
	*fixture
	popper         *popper
	retries, empty int
}

// incidentInvisible is how long the lost messages stay invisible.
const incidentInvisible = 10 * time.Second

// newIncident drops the response to a pop, and sends concurrent retries until one of them gets an
// empty response, or there were a thousand.
func newIncident(t *testing.T, env *testenv.Env, o fixtureSpec) *incident {
	t.Helper()
	f := newFixture(t, env, o)
	relay := f.broker.Relay()
	c := &incident{fixture: f, popper: newPopper(t, f, f.broker.Endpoint())}
	lossy := newPopper(t, f, relay.Address())
	f.sends(c.popper, 0, 1)
	lost := popRequest{attempt: "lost", invisible: incidentInvisible}
	loses := &testenv.RelayRule{Method: receiveMethod, Matches: hasMessages, Swallow: true}
	env.Inject(relay.Fault("the answer to a pop is lost", loses, func(ctx context.Context) error {
		// On a busy machine a pop may have no response yet that could be lost.
		for loses.Touched() == 0 && ctx.Err() == nil {
			if err := popWithoutResponse(ctx, lossy, lost); err != nil {
				return err
			}
		}
		return nil
	}))
	env.Inject(testenv.Fault{
		Name: "retries collide",
		Apply: func(ctx context.Context) error {
			for c.retries < 1000 && c.empty == 0 {
				round := &retryStorm{fixture: f, popper: c.popper, popRequest: lost}
				round.round(ctx, 50) // of 200, a busy machine leaves some without a response within their 11 s, which fails the fault
				c.retries, c.empty = c.retries+len(round.responses), c.empty+round.empty
				if round.timedOut > 0 {
					return fmt.Errorf("%d retries were not answered", round.timedOut)
				}
				if round.errs != nil {
					return round.errs
				}
			}
			return nil
		},
		Bites: func(context.Context) error {
			if c.retries == 0 {
				return errors.New("nobody retried")
			}
			return nil
		},
	})
	env.RecordCount("retries", c.retries)
	env.RecordCount("empty_answers", c.empty)
	return c
}

func popWithoutResponse(ctx context.Context, p *popper, lost popRequest) error {
	ctx, cancel := context.WithTimeout(ctx, 2*shortPoll)
	defer cancel()
	if got, err := p.pop(ctx, lost); err == nil && len(got) > 0 {
		return fmt.Errorf("the answer was not lost: %v", numbers(got))
	}
	return nil
}

// requireResumed checks that the queue works normally again.
func (c *incident) requireResumed() {
	c.sends(c.popper, 2, 3)
	c.env.Within("what comes after it is found, in order", 10*time.Second, c.popper.finds(popRequest{}, 2, 3))
	c.env.Within("all are consumed", 10*time.Second, c.allConsumed)
}
