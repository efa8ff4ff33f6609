package kafkatxn

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A batch arrives after the coordinator has aborted its transaction because of the timeout. Unlike an abort by the
// client, that abort increments the producer's epoch. The broker must therefore fence the batch, even on Kafka 3.5.1,
// and no transaction hangs.
func TestLateBatchOfTimedOutTransactionIsFenced(t *testing.T) {
	t.Parallel()
	for _, version := range testenv.KafkaVersions("3.5.1", "4.4.0") {
		t.Run(version, func(t *testing.T) {
			env := testenv.Incident(t, kip890, kgo.NewClient, lateTimeout)

			// Setup: a transactional producer and a read_committed consumer use one partition.
			l := newLate(t, env, version)

			// Fault: a batch is held in the network until its transaction has timed out, and then reaches the broker.
			l.aborted(isSilent)

			// Expectation: the producer is fenced, the consumer reads the next plain record, and no transaction is
			// open.
			env.Within("the client learns that it is fenced", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
				if err := l.outcome.Returns(ctx); err != nil {
					return err
				}
				return fenced(l.outcome.Err())
			}))
			env.Named("read-committed/resumes").
				Recovers(readsPastLateBatch, 20*time.Second, l.committed.hasRead("before", "after"))
			env.Within("nothing is open", 5*time.Second, l.stable)
		})
	}
}

var lateTimeout = testenv.Case{
	Name:       "kafkatxn/late-timeout",
	Claim:      "a batch that arrives after the coordinator's own abort is fenced by its epoch, on 3.5.1 as well, and blocks no consumer",
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.5.1"}, {Broker: "3.9.2"}, {Broker: "4.4.0"}},
}
