package kafkatxn

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A producer dies with an open transaction, which blocks read_committed consumers. When a successor with the same
// transactional ID starts, the coordinator must abort that transaction immediately, instead of waiting for its timeout.
func TestSuccessorAbortsKilledProducersTransactionImmediately(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "", kgo.NewClient, killedSuccessor)

	// Setup: a read_committed consumer reads one partition.
	f := newFixture(t, env, testenv.KafkaSpec{})
	committed := f.reader("read_committed", kgo.ReadCommitted())
	f.healthyPlain(committed)

	// Fault: a producer dies in a transaction whose timeout is a minute. The fault heals when the successor gets its
	// producer ID.
	const farAway = time.Minute
	killed := f.dies(farAway)
	successor := f.orders.NewClient("successor", f.transactional(killedID, farAway)...)
	killed.Heal = func(ctx context.Context) error {
		_, _, err := successor.ProducerID(ctx)
		return err
	}
	dead := env.Inject(killed)
	env.Holds("the read_committed consumer waits for the transaction", 2*time.Second, committed.onlyRead("before"))
	dead.Heal()

	// Expectation: the consumer resumes within 5 s. It sees the successor's record, but not that of the dead producer.
	env.Recovers("the read_committed consumer reads past the dead transaction", 5*time.Second, committed.hasRead("before", "after"))
	env.Within("the successor commits", 10*time.Second, testenv.NoRetry(commits(successor, "successor's")))
	env.Within("only the successor's record becomes visible", 10*time.Second, committed.hasRead("before", "after", "successor's"))
}

var killedSuccessor = testenv.Case{
	Name:       "kafkatxn/killed-successor",
	Claim:      "a killed producer's open transaction is aborted immediately by a successor with the same transactional ID",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.5.1"}, {Broker: "3.9.2"}, {Broker: "4.4.0"}},
}
