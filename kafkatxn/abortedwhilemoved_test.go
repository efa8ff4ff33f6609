package kafkatxn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/franzkit"
	"github.com/brokerfault/brokerfault/testenv"
)

// A GroupTransactSession that aborts seeks back, to read the transaction's input records again. If their leader has
// just moved, the client is also waiting for the new leader's OffsetForLeaderEpoch response. In franz-go before
// v1.21.4, a response that arrives after the seek undoes it, and the session skips those records without an error.
func TestRecordOfAnAbortedTransactionIsReadAgainFromItsNextLeader(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/twmb/franz-go/blob/v1.21.4/CHANGELOG.md", kgo.NewClient, abortedWhileMoved)

	// Setup: on three brokers, a session has committed the record "first", and has read "second" in an open
	// transaction.
	f := newFixture(t, env, threeBrokers(env))
	session, err := kgo.NewGroupTransactSession(f.orders.Options("client",
		kgo.TransactionalID(f.id("billing")), kgo.ConsumerGroup(f.id("billing")), kgo.ConsumeTopics(f.orders.Name),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	require.NoError(t, err)
	env.CloseAtEnd("the session", session.Close)
	reads := func(value string) testenv.Probe {
		return func(ctx context.Context) error {
			for ctx.Err() == nil {
				for _, r := range session.PollFetches(ctx).Records() {
					if string(r.Value) == value {
						return nil
					}
				}
			}
			return fmt.Errorf("%q was not read", value)
		}
	}
	ends := func(how kgo.TransactionEndTry) testenv.Probe {
		return func(ctx context.Context) error {
			committed, err := session.End(ctx, how)
			if err == nil && committed != bool(how) {
				err = fmt.Errorf("End returned committed=%v", committed)
			}
			return err
		}
	}
	env.Witness("a fresh reader reads it", f.freshReads("first", "second"))

	env.Within("a record is stored", 10*time.Second, franzkit.Sends(f.plain, "first"))
	require.NoError(t, session.Begin())
	env.Within("the session reads it", 20*time.Second, reads("first"))
	env.Within("the session commits", 10*time.Second, testenv.NoRetry(ends(kgo.TryCommit)))
	env.Within("another record is stored", 10*time.Second, franzkit.Sends(f.plain, "second"))
	require.NoError(t, session.Begin())
	env.Within("the session reads it too", 10*time.Second, reads("second"))

	// Fault: the partition's leader moves, and the session aborts while the OffsetForLeaderEpoch response is held.
	held := env.Inject(f.kafka.Hold(testenv.KafkaResponses(kmsg.OffsetForLeaderEpoch.Int16())).Then(f.moveLeader))
	env.Within("the session aborts", 10*time.Second, testenv.NoRetry(ends(kgo.TryAbort)))
	held.Heal()

	// Expectation: the same session reads "second" again within 20 s.
	env.Recovers(readsAbortedAgain, 20*time.Second, reads("second"))
}

var abortedWhileMoved = testenv.Case{
	Name:  "kafkatxn/aborted-while-moved",
	Claim: "a session that aborts a transaction reads its records again, even if their leader has just moved",
	KnownBad: []testenv.Combination{
		{Client: "v1.17.1", Fails: readsAbortedAgain, Evidence: skipsAborted, Symptom: testenv.Stall, Versions: ">=v1.17.1 <v1.21.4"},
		{Client: "v1.21.3", Fails: readsAbortedAgain, Evidence: skipsAborted, Symptom: testenv.Stall},
	},
	KnownGood: []testenv.Combination{{Client: "v1.21.4"}, {Client: "v1.22.3"}, {Client: "v1.22.4"}},
	Shares:    true,
}

const (
	readsAbortedAgain = "the same session reads the record of the aborted transaction again"
	skipsAborted      = "the record is not read again for 20 s: the session resumes after it"
)

// moveLeader reassigns the topic's partition away from its leader.
func (f *fixture) moveLeader(ctx context.Context) error {
	leader, err := f.kafka.Leader(ctx, f.orders.Name, 0)
	if err != nil {
		return err
	}
	others := slices.DeleteFunc([]int32{1, 2, 3}, func(id int32) bool { return id == int32(leader) })
	var moves kadm.AlterPartitionAssignmentsReq
	moves.Assign(f.orders.Name, 0, others)
	moved, err := f.admin.AlterPartitionAssignments(ctx, moves)
	return errors.Join(err, moved[f.orders.Name][0].Err)
}
