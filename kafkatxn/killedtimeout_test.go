package kafkatxn

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A producer dies with an open transaction, and no successor starts. The transaction must block read_committed
// consumers until its timeout, because the producer could still commit it, and the coordinator must abort it then.
func TestKilledProducersTransactionEndsWithItsTimeoutAndNotEarlier(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, killedTimeout)

	// Setup: a read_committed consumer reads one partition.
	f := newFixture(t, env, testenv.KafkaSpec{})
	committed := f.reader("read_committed", kgo.ReadCommitted())
	f.healthyPlain(committed)

	// Fault: a producer dies in a transaction whose timeout is 6 s.
	const timeout = 6 * time.Second
	killed := f.dies(timeout)
	killed.Met = committed.hasBeenBlocked
	env.Inject(killed)
	described, err := f.admin.DescribeTransactions(env.Context(), f.id(killedID))
	require.NoError(t, err)
	d, err := described.On(f.id(killedID), nil)
	require.NoError(t, err)
	require.Equal(t, "Ongoing", d.State)

	// Expectation: the consumer is blocked until the timeout, and then resumes without the dead producer's record. The
	// broker uses the clock of the test's machine.
	began := time.UnixMilli(d.StartTimestamp)
	stillOpen := time.Until(began.Add(timeout)) - 200*time.Millisecond
	require.Positive(t, stillOpen, "the transaction was over before it was looked at")
	env.Holds("the transaction stays open until its timeout", stillOpen, committed.onlyRead("before"))
	env.Recovers("the read_committed consumer resumes at the timeout", timeout+abortInterval+5*time.Second,
		committed.hasRead("before", "after"))
	env.Note("freed %v after the transaction began", time.Since(began).Round(time.Millisecond))
}

var killedTimeout = testenv.Case{
	Name:       "kafkatxn/killed-timeout",
	Claim:      "without a successor, a killed producer's open transaction is aborted at its timeout, not earlier",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.5.1"}, {Broker: "3.9.2"}, {Broker: "4.4.0"}},
}
