package kafkatxn

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A slow producer commits after the coordinator has aborted its transaction because of the timeout. The commit must
// return an error instead of hanging or succeeding, and consumers must not see the records. That error is fatal for a
// franz-go client, so a new client with the same transactional ID has to take over. The report is about librdkafka.
func TestCommitOfTimedOutTransactionFailsAndNewClientCommits(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/confluentinc/librdkafka/issues/3297", kgo.NewClient, timedOut)

	// Setup: a producer with a transaction timeout of 3 s has committed once.
	f := newFixture(t, env, testenv.KafkaSpec{})
	committed := f.reader("read_committed", kgo.ReadCommitted())
	const id = "slow"
	slow := f.orders.NewClient("client", f.transactional(id, transactionTimeout)...)
	f.healthy("the client commits", testenv.NoRetry(commits(slow, "before")), committed)

	// Fault: the producer leaves a transaction open until the coordinator has aborted it.
	env.Inject(testenv.Fault{
		Name:        "the transaction is timed out by the broker",
		Apply:       func(ctx context.Context) error { return opens(ctx, slow, "too late") },
		Bites:       f.inState(id, "CompleteAbort"),
		BitesWithin: transactionTimeout + abortInterval + 10*time.Second,
	})

	// Expectation: the commit fails, a new client commits, and consumers see nothing of the aborted transaction.
	env.Within("its commit fails, and in time", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		err := slow.EndTransaction(ctx, kgo.TryCommit)
		env.Note("the commit of the timed out transaction: %v", err)
		if err == nil {
			return errors.New("the commit was reported as done")
		}
		if ctx.Err() != nil {
			return errors.New("the commit did not return by itself")
		}
		return nil
	}))
	// v1.22.4 treats the broker's response as fencing, which is fatal, so the abort may fail. It only has to return.
	env.Within("its abort returns", 10*time.Second, func(ctx context.Context) error {
		env.Note("the abort: %v", aborts(ctx, slow))
		return ctx.Err()
	})
	f.recordsReuse(slow)
	rebuilt := f.orders.NewClient("rebuilt", f.transactional(id, transactionTimeout)...)
	// The clock began with the fault, and the waits above may take 20 s.
	env.Recovers("a rebuilt client commits the next transaction", 40*time.Second, commits(rebuilt, "next"))
	env.Within("only the next transaction becomes visible", 10*time.Second, committed.hasRead("before", "next"))
}

var timedOut = testenv.Case{
	Name: "kafkatxn/timed-out",
	Claim: "the commit of a transaction that the broker has timed out fails, none of its records is visible, " +
		"and a client rebuilt with the same transactional ID commits the next",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.5.1"}, {Broker: "3.9.2"}, {Broker: "4.4.0"}},
}

// abortInterval is how often the brokers of testenv check for timed-out transactions.
const abortInterval = time.Second

// recordsReuse records whether the same client can begin another transaction. That is not required, because fencing is
// fatal for a client.
func (f *fixture) recordsReuse(c *kgo.Client) {
	err := c.BeginTransaction()
	resumes := 0
	if err == nil {
		resumes = 1
		err = aborts(f.env.Context(), c)
	}
	f.env.RecordCount("same_client_begins_anew", resumes)
	f.env.Note("the same client's next transaction: %v", err)
}
