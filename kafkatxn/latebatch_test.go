package kafkatxn

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/background"
	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// lateID is the transactional ID of a producer whose batch is late.
const lateID = "late"

const readsPastLateBatch = "the read_committed consumer reads past the late batch"

// late is a fixture with a transactional client. Its transaction stores one record, and the next record is held at the
// link until the transaction is aborted.
type late struct {
	*fixture
	client    *kgo.Client
	committed *reader
	// outcome is the result that the client got for its late record.
	outcome *background.Call
}

func newLate(t *testing.T, env *testenv.Env, version string) *late {
	t.Helper()
	f := newFixture(t, env, testenv.KafkaSpec{Version: version})
	env.Witness("a fresh read_committed consumer reads all", f.freshReads("before", "after"))
	return &late{
		fixture:   f,
		client:    f.orders.NewClient("client", f.transactional(lateID, transactionTimeout)...),
		committed: f.reader("read_committed", kgo.ReadCommitted()),
		outcome:   background.NewCall(),
	}
}

// aborted holds the late batch, ends its transaction, and releases the batch once the coordinator
// has aborted. It returns when the broker has responded to the batch.
func (l *late) aborted(end testenv.Probe) {
	l.healthyPlain(l.committed)
	l.env.Within("a transaction is open", 10*time.Second, testenv.NoRetry(func(ctx context.Context) error {
		return opens(ctx, l.client, "aborted")
	}))
	produce := kmsg.Produce.Int16()
	held := l.env.Inject(l.kafka.Hold(testenv.KafkaRequests(produce).Only(1)).Then(func(context.Context) error {
		l.client.Produce(l.env.Context(), kgo.StringRecord("late"), func(_ *kgo.Record, err error) { l.outcome.Finish(err) })
		return nil
	}))
	l.env.Within("the transaction is ended", 10*time.Second, testenv.NoRetry(end))
	l.env.Within("the coordinator has aborted it", transactionTimeout+abortInterval+10*time.Second, l.inState(lateID, "CompleteAbort"))
	responses := l.kafka.Answers(produce)
	held.Heal()
	l.env.Within("the broker responds to the late batch", 10*time.Second, func(context.Context) error {
		if l.kafka.Answers(produce) == responses {
			return errors.New("no response has reached the link")
		}
		return nil
	})
	l.env.Within("a record is stored behind it", 10*time.Second, franzkit.Sends(l.plain, "after"))
}

// dropAndAbort acts like a client that does not wait for a record in flight: it drops the record and aborts, with the
// same epoch as the record.
func (l *late) dropAndAbort(ctx context.Context) error {
	l.client.UnsafeAbortBufferedRecords()
	return l.client.EndTransaction(ctx, kgo.TryAbort)
}

// isSilent does nothing, so that the coordinator ends the transaction.
func isSilent(context.Context) error { return nil }
