package kafkatxn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// This test shows the incident of incident_test.go on Kafka 3.5.1, and passes if the bug occurs. The broker stores a
// transactional batch that belongs to no transaction, and no timeout ends the transaction that the batch opens. It
// blocks read_committed consumers until an operator ends it.
//
// The operator finds such a transaction by comparing the open transactions of the partition's leader
// (DescribeProducers) with those of the coordinator (DescribeTransactions), and writes an abort marker
// (WriteTxnMarkers, KIP-664).
func TestHangingTransactionBlocksConsumerUntilAbortMarkerReproduces(t *testing.T) {
	t.Parallel()
	hang(t, hangingReproduces, testenv.KafkaSpec{Version: "3.5.1"})
}

// The fix of KIP-890 is a verification that can be turned off. With transaction.partition.verification.enable=false,
// Kafka 3.9.2 stores the stray batch as 3.5.1 does, and the transaction hangs until an operator writes an abort marker.
// The test passes if that happens.
func TestHangingTransactionWithVerificationOffReproduces(t *testing.T) {
	t.Parallel()
	hang(t, hangingUnverified, testenv.KafkaSpec{
		Version: "3.9.2", Config: map[string]string{"transaction.partition.verification.enable": "false"},
	})
}

// hang runs the incident from the stray batch to the workaround, on a broker that accepts the batch.
func hang(t *testing.T, c testenv.Case, spec testenv.KafkaSpec) {
	env := testenv.Incident(t, kip890, kgo.NewClient, c)

	// Setup: a read_committed and a read_uncommitted consumer read one partition.
	f := newFixture(t, env, spec)
	committed := f.reader("read_committed", kgo.ReadCommitted())
	uncommitted := f.reader("read_uncommitted", kgo.ReadUncommitted())
	stray := f.newStrayBatch(newestProduce)

	f.healthyPlain(committed)

	// Fault: a transactional batch is sent outside of a transaction, and then a plain record. The fault heals with an
	// abort marker.
	hanging := env.Inject(testenv.Fault{
		Name:  "a transaction hangs that the coordinator does not know",
		Apply: stray.send,
		Bites: stray.hangs,
		Heal:  f.abortMarkers,
		Met:   committed.hasBeenBlocked,
	})

	// Expectation: only the read_committed consumer is blocked, for longer than the transaction's timeout. It resumes
	// after the abort marker.
	env.Within("a read_uncommitted consumer keeps reading", 10*time.Second, uncommitted.hasRead("before", "hung", "after"))
	env.Holds("the read_committed consumer starves, past the transaction's timeout", hangDuration, committed.onlyRead("before"))
	env.Within("nothing has ended the transaction", 5*time.Second, stray.hangs)
	hanging.Heal()
	env.Recovers("the read_committed consumer resumes after the abort marker", 10*time.Second, committed.hasRead("before", "after"))
	env.Within("nothing is open", 5*time.Second, f.stable)
}

var hangingReproduces = testenv.Case{
	Name:       "kafkatxn/hanging-reproduces",
	Claim:      "on 3.5.1 a batch outside of a transaction hangs indefinitely, and an abort marker frees its partition",
	About:      testenv.AboutRelease,
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.5.1"}},
}

var hangingUnverified = testenv.Case{
	Name:       "kafkatxn/hanging-unverified-reproduces",
	Claim:      "with transaction.partition.verification.enable=false 3.9.2 hangs as 3.5.1 does",
	About:      testenv.AboutRelease,
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.9.2"}},
}

// hangDuration is how long the hang is watched: longer than any timeout that could end it.
const hangDuration = transactionTimeout + 3*time.Second
