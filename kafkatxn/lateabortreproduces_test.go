package kafkatxn

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
)

// This test shows the bug of lateabort_test.go on Kafka 3.5.1, and passes if the bug occurs. A batch that arrives after
// its client has aborted opens a transaction that the coordinator does not know and never times out. It blocks
// read_committed consumers until an operator writes an abort marker (KIP-664).
func TestLateBatchBlocksConsumerUntilAbortMarkerReproduces(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, kip890, kgo.NewClient, lateAbortReproduces)

	// Setup: a transactional producer and a read_committed consumer use one partition.
	l := newLate(t, env, "3.5.1")

	// Fault: a batch is held in the network while its client drops it and aborts, and then reaches the broker.
	l.aborted(l.dropAndAbort)

	// Expectation: the consumer is blocked for longer than the transaction's timeout, and resumes after the abort
	// marker.
	env.Holds("the read_committed consumer starves, past the transaction's timeout", hangDuration, l.committed.onlyRead("before"))
	marked := env.Inject(testenv.Fault{
		Name:  "the late batch hangs",
		Apply: isSilent, // The batch was already sent.
		Bites: l.frozen,
		Heal:  l.abortMarkers,
		Met:   l.committed.hasBeenBlocked,
	})
	marked.Heal()
	env.Recovers("the read_committed consumer resumes after the abort marker", 10*time.Second, l.committed.hasRead("before", "after"))
	env.Within("nothing is open", 5*time.Second, l.stable)
}

var lateAbortReproduces = testenv.Case{
	Name:       "kafkatxn/late-abort-reproduces",
	Claim:      "on 3.5.1 a batch that arrives after its client's abort hangs indefinitely, and an abort marker frees its partition",
	About:      testenv.AboutRelease,
	Concurrent: true,
	KnownGood:  []testenv.Combination{{Broker: "3.5.1"}},
}
