package kafkatxn

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A producer that was believed dead, a zombie, continues its transaction after a successor has taken over its
// transactional ID. The broker must reject the zombie's records and its commit, and read_committed consumers must see
// nothing of that transaction.
func TestZombieIsFencedAndItsRecordsAreNeverVisible(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, zombieFenced)

	// Setup: two producers have the same transactional ID, and the first has committed once.
	f := newFixture(t, env, testenv.KafkaSpec{})
	committed := f.reader("read_committed", kgo.ReadCommitted())
	uncommitted := f.reader("read_uncommitted", kgo.ReadUncommitted())
	zombie := f.orders.NewClient("zombie", f.transactional("worker", time.Minute)...)
	successor := f.orders.NewClient("successor", f.transactional("worker", time.Minute)...)

	f.healthy("the first producer commits", testenv.NoRetry(commits(zombie, "before")), committed)

	// Fault: the successor gets its producer ID while the first producer has an open transaction.
	env.Inject(testenv.Fault{
		Name: "a successor takes the transactional ID over in mid-transaction",
		Apply: func(ctx context.Context) error {
			if err := opens(ctx, zombie, "zombie's"); err != nil {
				return err
			}
			// The coordinator rejects the request while it aborts the open transaction.
			// Older releases leave the retry to the caller.
			for {
				if _, _, err := successor.ProducerID(ctx); !errors.Is(err, kerr.ConcurrentTransactions) {
					return err
				}
			}
		},
		// By then the first producer's epoch is no longer valid.
		Bites: f.inState("worker", "CompleteAbort", "Empty"),
	})

	// Expectation: the zombie's next record and its commit are rejected. Only the successor's transaction becomes
	// visible.
	env.Within("the zombie's next record is rejected as fenced", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		return fenced(franzkit.Sends(zombie, "zombie's second")(ctx))
	}))
	env.Within("its commit is rejected", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		err := zombie.EndTransaction(ctx, kgo.TryCommit)
		env.Note("the zombie's commit: %v", err)
		if err == nil {
			return errors.New("the commit was reported as done")
		}
		return ctx.Err()
	}))
	env.Recovers("the successor commits", 10*time.Second, commits(successor, "successor's"))
	env.Within("only the successor's record is visible", 10*time.Second, committed.hasRead("before", "successor's"))
	env.Within("the log has the zombie's first record, but not its second", 10*time.Second,
		uncommitted.hasRead("before", "zombie's", "successor's"))
}

var zombieFenced = testenv.Case{
	Name:       "kafkatxn/zombie",
	Claim:      "a zombie producer is fenced with a typed error; only its successor's records become visible",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.5.1"}, {Broker: "3.9.2"}, {Broker: "4.4.0"}},
}

// fenced succeeds if err means that the producer is fenced.
func fenced(err error) error {
	if errors.Is(err, kerr.InvalidProducerEpoch) || errors.Is(err, kerr.ProducerFenced) {
		return nil
	}
	if err == nil {
		return errors.New("the record was acknowledged")
	}
	return fmt.Errorf("the error does not mean that the producer is fenced: %w", err)
}
