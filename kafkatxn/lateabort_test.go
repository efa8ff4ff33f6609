package kafkatxn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// A client can cause a hanging transaction by accident: it drops a record that is in flight, and aborts with the same
// epoch. In franz-go that is UnsafeAbortBufferedRecords followed by EndTransaction. Kafka before 3.6 stores the batch
// that arrives after the abort, and thereby opens a transaction that the coordinator never times out. read_committed
// consumers get no further record. A newer broker rejects the batch (KIP-890).
func TestLateBatchOfAbortedTransactionBlocksNoConsumer(t *testing.T) {
	t.Parallel()
	for _, version := range testenv.KafkaVersions("4.4.0") {
		t.Run(version, func(t *testing.T) {
			env := testenv.Incident(t, kip890, kgo.NewClient, lateAbort)

			// Setup: a transactional producer and a read_committed consumer use one partition.
			l := newLate(t, env, version)

			// Fault: a batch is held in the network while its client drops it and aborts, and then reaches the broker.
			l.aborted(l.dropAndAbort)

			// Expectation: the consumer reads the next plain record, and no transaction is open.
			env.Named("read-committed/resumes").
				Recovers(readsPastLateBatch, 20*time.Second, l.committed.hasRead("before", "after"))
			env.Within("nothing is open", 5*time.Second, l.stable)
		})
	}
}

var lateAbort = testenv.Case{
	Name:       "kafkatxn/late-abort",
	Claim:      "a batch that arrives after its client's abort is rejected and blocks no consumer",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{
			Broker: "3.5.1", Evidence: "the batch is stored; the last stable offset stays at 3, and the end offset is 5",
			Fails: readsPastLateBatch, Symptom: testenv.Stall,
		},
	},
	KnownGood: []testenv.Combination{{Broker: "3.9.2"}, {Broker: "4.4.0"}},
}
