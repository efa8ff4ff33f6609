package rocketmqpop

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// An operator resets a FIFO group to an earlier offset. In 5.3.2, PopKv also stores that offset as the group's pull offset,
// which pops prefer to the committed one, and which an orderly group never advances. So every pop returns the same batch.
func TestOrderlyGroupAdvancesAfterOffsetReset(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/rocketmq/issues/9369", testenv.NoClient, resetRepeats)

	// Setup: a group has acknowledged all four messages of a FIFO queue.
	f := newFixture(t, env, fixtureSpec{})
	p := newPopper(t, f, f.broker.Endpoint())
	f.sends(p, 0, 1, 2, 3)
	env.Within("the group consumes before the fault", 15*time.Second, p.finds(popRequest{}, 0, 1, 2, 3))
	env.Within("all is acknowledged", 10*time.Second, f.allConsumed)

	// Fault: the group is reset to message 0.
	env.Inject(f.resetTo(0))

	// Expectation: the group gets the messages once more, in batches of two.
	two := popRequest{batch: 2}
	env.Recovers("the group gets the first batch again", 15*time.Second, p.finds(two, 0, 1))
	env.Within(getsNextBatch, 15*time.Second, func(ctx context.Context) error {
		got, err := p.pop(ctx, two)
		if len(got) == 0 {
			return errors.Join(errors.New("the pop has found nothing"), err)
		}
		if err := same([]int{2, 3}, numbers(got)); err != nil {
			return testenv.Permanent(testenv.WithSymptom(testenv.Duplicates, err))
		}
		return nil
	})
}

var resetRepeats = testenv.Case{
	Name:       "rocketmqpop/reset-repeats",
	Claim:      "an orderly group gets each message once more after its offset was reset backwards",
	Concurrent: true,
	KnownBad: []testenv.Combination{{
		Broker: "5.3.3-broker-5.3.2", Fails: getsNextBatch, Symptom: testenv.Duplicates,
		Evidence: "the pop returns the first batch again, although it was acknowledged",
	}},
	KnownGood: []testenv.Combination{{Broker: "5.3.3"}, {Broker: "5.5.1"}},
}

const getsNextBatch = "the group gets the next batch once it has acknowledged the first"
