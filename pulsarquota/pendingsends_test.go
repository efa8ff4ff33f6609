package pulsarquota

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv"
)

// Asynchronous sends are pending when a backlog quota blocks their producer. Each must get exactly one result, a
// rejected one must get the quota error, and the acknowledged ones must be stored once and in order. From v0.12.0 to
// v0.18.0, pulsar-client-go stops reconnecting at the rejection, so later sends wait for their timeout instead of
// getting the quota error.
func TestEveryPendingSendHasExactlyOneOutcome(t *testing.T) {
	t.Parallel()
	env := testenv.Incident(t, "https://github.com/apache/pulsar-client-go/pull/1457", pulsar.NewClient, pendingSends)

	// Setup: a producer sends numbered messages to a topic with deduplication that nobody reads, with a quota of 50 KB.
	f := newFixture(t, env, "producer_exception", nil)
	require.NoError(t, f.storeOnce(env.Context()))
	client := f.NewClient("client", clientOptions)
	options := withShortBackoff(producerOptions(f.Name))
	options.SendTimeout = 10 * time.Second
	// Many pending messages would all go into one ledger, which then stays above the quota until it is full (see
	// brokerConfig).
	options.MaxPendingMessages = maxPending
	producer := f.NewProducer(client, options)
	all := newOutcomes()

	all.sendAsync(env.Context(), producer)
	env.Within("the producer sends before the fault", 10*time.Second, all.settled)

	// Fault: the producer sends asynchronously until the broker rejects it.
	quota := env.Inject(f.exceed(func(ctx context.Context) error {
		for all.failed() == 0 && ctx.Err() == nil {
			all.sendAsync(ctx, producer)
		}
		return ctx.Err()
	}))

	// Expectation: the pending sends and 20 further ones each get one result, and every error is the quota error.
	env.Named(pendingSettledID).Within("every send that was pending at the rejection has a result", 10*time.Second, all.settled)
	sendsTwenty := testenv.NoRetry(returns(func() {
		for range 20 {
			all.sendAsync(env.Context(), producer)
		}
	}))
	env.Named(acceptsTwentyID, pendingSettledID).Within(acceptsTwenty, 15*time.Second, sendsTwenty)
	env.Named(blockedSettledID, pendingSettledID, acceptsTwentyID).
		Within("every send during the block has a result", 15*time.Second, all.settled)
	env.RecordCount("refused_sends", all.failed())
	requireOneResultEach := func() {
		env.Named("results/one-each", pendingSettledID, acceptsTwentyID, blockedSettledID).
			Within("every send has one result, and every error is the quota error", time.Second, testenv.NoRetry(all.check(isQuotaError)))
	}
	requireOneResultEach()

	// Expectation: after the backlog was cleared, the producer sends again, and the topic has each acknowledged message
	// once.
	quota.Heal()
	env.Recovers("the same producer sends again", 30*time.Second, all.sendsAgain(producer))
	requireOneResultEach()
	env.RecordCount("acknowledged_sends", all.acknowledged())
	env.Named("messages/stored").
		Within("the acknowledged messages are stored once and in order", 30*time.Second, testenv.NoRetry(func(ctx context.Context) error {
			return all.readBack(ctx, client, f.Name)
		}))
}

var pendingSends = testenv.Case{
	Name: "pulsarquota/pending-sends",
	Claim: "every pending send has exactly one outcome, rejected sends get the quota error, " +
		"and acknowledged messages are stored exactly once, in order",
	Concurrent: true,
	KnownBad: []testenv.Combination{
		{
			Client: "v0.18.0", Evidence: "sends during the block wait for their timeout, so the queue stays full and SendAsync blocks",
			Fails: acceptsTwenty, Versions: quotaBug,
		},
	},
}

const acceptsTwenty = "SendAsync accepts twenty messages during the block"

// The later checks of the results depend on these, so that a send which hangs counts as one failure.
const (
	pendingSettledID = "pending-sends/settle"
	acceptsTwentyID  = "queue/accepts-sends"
	blockedSettledID = "blocked-sends/settle"
)

// storeOnce turns on deduplication for the namespace. Without it, a send that was stored but not acknowledged when the
// broker closed the producer is stored twice, which is correct behavior (seen on 2.11.0). The snapshots retain the
// backlog as a subscription does, so the broker takes one after each entry.
func (f *fixture) storeOnce(ctx context.Context) error {
	return errors.Join(f.SetPolicy(ctx, "deduplicationSnapshotInterval", 1), f.SetPolicy(ctx, "deduplication", true))
}
