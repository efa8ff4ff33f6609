package kafkatxn

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// killedID is the transactional ID of a producer that dies.
const killedID = "killed"

// dies returns the fault of a producer that dies in the middle of a transaction: its connections
// close, its transaction stays open. A plain record follows.
func (f *fixture) dies(timeout time.Duration) testenv.Fault {
	return testenv.Fault{
		Name: "a producer dies in mid-transaction",
		Apply: func(ctx context.Context) error {
			c, err := kgo.NewClient(f.options("killed", f.transactional(killedID, timeout)...)...)
			if err != nil {
				return err
			}
			defer c.Close() // it does not end the transaction
			if err := opens(ctx, c, "unfinished"); err != nil {
				return err
			}
			return produces(f.plain, "after")(ctx)
		},
		Bites: f.frozen,
	}
}

func TestSuccessorFreesKilledProducersTransactionAtOnce(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", underTest, testenv.Case{
		Name:       "kafkatxn/killed-successor",
		Claim:      "a killed producer's open transaction is aborted immediately by a successor with the same transactional ID",
		Concurrent: true,
		KnownGood:  []testenv.Combination{{Broker: "3.5.1"}, {Broker: "3.9.2"}, {Broker: "4.4.0"}},
	})
	f := newFixture(t, env, testenv.KafkaSpec{})
	committed := f.reader("read_committed", kgo.ReadCommitted(), f.orders)
	f.healthyPlain(committed)

	const farAway = time.Minute
	killed := f.dies(farAway)
	successor := f.client("successor", f.transactional(killedID, farAway)...)
	killed.Heal = func(ctx context.Context) error {
		_, _, err := successor.ProducerID(ctx)
		return err
	}
	dead := env.Inject(killed)
	env.Holds("the read_committed consumer waits for the transaction", 2*time.Second, committed.onlyRead("before"))
	dead.Heal()
	env.Recovers("the read_committed consumer reads past the dead transaction", 5*time.Second, committed.hasRead("before", "after"))
	env.Within("the successor commits", 10*time.Second, testenv.NoRetry(commits(successor, "successor's")))
	env.Within("its record shows, the dead producer's does not", 10*time.Second, committed.hasRead("before", "after", "successor's"))
}

func TestKilledProducersTransactionEndsWithItsTimeoutAndNotEarlier(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", underTest, testenv.Case{
		Name:       "kafkatxn/killed-timeout",
		Claim:      "without a successor, a killed producer's open transaction is aborted at its timeout, not earlier",
		Concurrent: true,
		KnownGood:  []testenv.Combination{{Broker: "3.5.1"}, {Broker: "3.9.2"}, {Broker: "4.4.0"}},
	})
	f := newFixture(t, env, testenv.KafkaSpec{})
	committed := f.reader("read_committed", kgo.ReadCommitted(), f.orders)
	f.healthyPlain(committed)

	const timeout = 6 * time.Second
	env.Inject(f.dies(timeout))
	described, err := f.admin.DescribeTransactions(env.Context(), f.id(killedID))
	require.NoError(t, err)
	d, err := described.On(f.id(killedID), nil)
	require.NoError(t, err)
	require.Equal(t, "Ongoing", d.State)
	// The broker uses the clock of the test's machine.
	began := time.UnixMilli(d.StartTimestamp)
	stillOpen := time.Until(began.Add(timeout)) - 200*time.Millisecond
	require.Positive(t, stillOpen, "the transaction was over before it was looked at")
	env.Holds("the transaction stays open until its timeout", stillOpen, committed.onlyRead("before"))
	env.Recovers("the read_committed consumer reads on at the timeout", timeout+abortInterval+5*time.Second, committed.hasRead("before", "after"))
	env.Note("freed %v after the transaction began", time.Since(began).Round(time.Millisecond))
}
