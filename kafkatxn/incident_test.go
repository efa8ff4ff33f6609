package kafkatxn

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

const kip890 = "https://cwiki.apache.org/confluence/display/KAFKA/KIP-890%3A+Transactions+Server-Side+Defense"

// The incident: a transactional batch reaches a partition that is not part of any transaction. Kafka before 3.6 stores
// it, and thereby opens a transaction that the coordinator does not know and never times out. The last stable offset
// stops there, so read_committed consumers get no further record. hangingreproduces_test.go shows how an operator ends
// it.
//
// A newer broker rejects the batch. With version 2 of the transaction protocol (TV2) it adds the partition to the
// transaction instead, which then times out. BROKERFAULT_KAFKA=3.5.1 selects a broker that fails this test.
func TestBatchOutsideTransactionStarvesNobody(t *testing.T) {
	t.Parallel()
	for _, version := range testenv.KafkaVersions("3.9.2", "4.4.0") {
		for name, produce := range map[string]int16{"newest Produce": newestProduce, "Produce before TV2": lastVersionBeforeTV2} {
			t.Run(version+" "+name, func(t *testing.T) { starvesNobody(t, version, produce) })
		}
	}
}

func starvesNobody(t *testing.T, version string, produceVersion int16) {
	env := testenv.Incident(t, kip890, kgo.NewClient, hanging)

	// Setup: a read_committed consumer reads a topic of one partition, on one broker.
	f := newFixture(t, env, testenv.KafkaSpec{Version: version})
	committed := f.reader("read_committed", kgo.ReadCommitted())
	stray := f.newStrayBatch(produceVersion)
	env.Witness("a fresh read_committed consumer reads all", f.freshReads("before", "after"))
	env.Within("a record is stored before the fault", 10*time.Second, franzkit.Sends(f.plain, "before"))
	env.Within("it is read", 10*time.Second, committed.hasRead("before"))

	// Fault: the stray batch is sent, and then the plain record "after". Bites is the proof. Nothing heals this fault.
	readsPastBatch := committed.hasRead("before", "after")
	env.Inject(testenv.Fault{
		Name:  "a transactional batch is sent outside of a transaction",
		Apply: stray.send,
		Bites: stray.rejectedOrStored,
		// Inject waits only for Bites. Met shows afterwards that the fault has reached the client: a stored batch causes no
		// error, but the consumer has to skip it.
		Met: readsPastBatch,
	})

	// Expectation: the consumer reads "after". The deadline is 13 s after the fault, which is 10 s after the
	// transaction should have timed out.
	env.Recovers("the read_committed consumer moves on by itself", transactionTimeout+10*time.Second, readsPastBatch)
	env.Within("nothing is open", 5*time.Second, f.stable) // The last stable offset has reached the end of the log.
	if err := stray.rejection; err != nil {
		expected := errors.Is(err, errTransactionAbortable) || errors.Is(err, kerr.InvalidTxnState)
		require.True(t, expected, "rejected with %v, neither TRANSACTION_ABORTABLE nor INVALID_TXN_STATE", err)
	}
}

var hanging = testenv.Case{
	Name: "kafkatxn/hanging",
	Claim: "a batch outside of a transaction is rejected, or ends with the transaction's timeout: " +
		"it blocks no consumer indefinitely",
	About:      testenv.AboutBroker,
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{
			Broker:   "3.5.1",
			Evidence: "the batch is stored, and blocks the last stable offset beyond the transaction's timeout",
			Fails:    "the read_committed consumer moves on by itself", Symptom: testenv.Stall,
		},
	},
	KnownGood: []testenv.Combination{{Broker: "3.9.2"}, {Broker: "4.4.0"}},
}

// transactionTimeout is the timeout of transactions that a test expects to time out. The brokers
// check for such transactions every second.
const transactionTimeout = 3 * time.Second

// strayBatch is a transactional batch that is sent without AddPartitionsToTxn.
type strayBatch struct {
	*fixture
	raw      *kgo.Client
	producer kmsg.InitProducerIDResponse
	// rejection is the error in the broker's response, or nil if it has accepted the batch.
	rejection error
}

func (stray *strayBatch) isRejected() bool { return stray.rejection != nil }

// send gets a producer ID, and sends the batch in a raw Produce request. A record outside of any transaction follows.
func (stray *strayBatch) send(ctx context.Context) error {
	init := kmsg.NewPtrInitProducerIDRequest()
	init.TransactionalID = new(stray.id(hangingID))
	init.TransactionTimeoutMillis = int32(transactionTimeout.Milliseconds())
	producer, err := init.RequestWith(ctx, stray.raw)
	if err == nil {
		err = kerr.ErrorForCode(producer.ErrorCode)
	}
	if err != nil {
		return fmt.Errorf("init a producer id: %w", err)
	}
	stray.producer = *producer
	rejection, err := stray.produce(ctx, "hung")
	if err != nil {
		return err
	}
	stray.rejection = rejection
	stray.env.Note("the broker's response to the batch outside of a transaction: %v", rejection)
	return franzkit.Sends(stray.plain, "after")(ctx)
}

// rejectedOrStored is the proof of the fault: the broker has rejected the batch, or the log holds it in addition
// to the records "before" and "after".
func (stray *strayBatch) rejectedOrStored(ctx context.Context) error {
	if stray.isRejected() {
		return nil
	}
	state, err := stray.state(ctx, hangingID)
	if err != nil {
		return err
	}
	stray.env.Note("the coordinator calls the transaction %s", state)
	end, _, err := stray.offsets(ctx)
	if err != nil {
		return err
	}
	if end < 3 {
		return fmt.Errorf("the batch was neither rejected nor stored: the log ends at %d", end)
	}
	return nil
}
