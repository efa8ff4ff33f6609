package acceptance

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokerfault/brokerfault/internal/testdouble"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

func TestKafkaBlameRestsOnTheRequests(t *testing.T) {
	t.Parallel()
	runKafkaRows(t,
		row{
			name:  "a consumer commits only when a fault revokes its partitions",
			run:   commitsAtRevoke,
			omits: patterns(`\[check consumer/(commits|keeps-committing)\]`),
		},
		row{
			name:    "a consumer commits with its first generation",
			on:      bothClocks,
			run:     commitsWithFirstGeneration,
			atFault: "client",
			says:    patterns("keeps sending OffsetCommit with a generation that the broker has rejected"),
		},
		row{
			name: "a consumer rewinds after a commit whose response was replaced",
			on:   bothClocks,
			run: rewindsToLastCommit(func(k *testenv.Kafka) testenv.Fault {
				return k.Fail(testenv.KafkaResponses(kmsg.OffsetCommit.Int16()), kerr.RequestTimedOut.Code)
			}),
		},
		row{
			name: "a consumer rewinds after a commit whose response was lost",
			on:   bothClocks,
			run: rewindsToLastCommit(func(k *testenv.Kafka) testenv.Fault {
				return k.Lose(testenv.KafkaResponses(kmsg.OffsetCommit.Int16()))
			}),
		},
		row{
			name:    "retention removes messages that a consumer has not got",
			run:     missesRetention,
			atFault: "unknown",
			says:    patterns("the topic no longer has them"),
			omits:   patterns("stalled"),
		},
	)
}

// rewindsToLastCommit runs a correct consumer that rewinds to its last successful commit whenever a commit fails.
func rewindsToLastCommit(fault func(*testenv.Kafka) testenv.Fault) func(testing.TB) {
	return func(t testing.TB) {
		env, k := startKafka(t, kafka4)
		orders := numbered.NewTopic(env, k, numbered.Spec{})
		client, err := newClient(k, kgo.ConsumerGroup(orders.Group), kgo.ConsumeTopics(orders.Name), kgo.DisableAutoCommit())
		require.NoError(t, err)
		env.CloseAtEnd("the consumer", client.Close)
		env.Go(func(ctx context.Context) {
			for committed := int64(0); ctx.Err() == nil; {
				var last *kgo.Record
				for _, last = range client.PollFetches(ctx).Records() {
					orders.Handled(last.Value)
				}
				if last == nil || last.Offset < committed+40 {
					continue
				}
				limited, cancel := context.WithTimeout(ctx, 2*time.Second)
				if client.CommitRecords(limited, last) == nil {
					committed = last.Offset + 1
				} else {
					client.SetOffsets(map[string]map[int32]kgo.EpochOffset{orders.Name: {0: {Epoch: -1, Offset: committed}}})
				}
				cancel()
			}
		})
		orders.Feed()
		env.Inject(fault(k).For(4 * time.Second))
		orders.RequireHandled(30 * time.Second)
	}
}

func missesRetention(t testing.TB) {
	env, k, orders := startCleaning(t, map[string]string{"retention.ms": "6000", "segment.ms": promptly})
	consume(t, env, k, func(_ *kgo.Client, r *kgo.Record) { orders.Handled(r.Value) },
		kgo.ConsumerGroup(orders.Group), kgo.ConsumeTopics(orders.Name))
	orders.Feed()
	env.Inject(k.Cut().For(14 * time.Second))
	orders.RequireHandled(20 * time.Second)
}

func commitsAtRevoke(t testing.TB) {
	env, k := startKafka(t, kafka4)
	orders := numbered.NewTopic(env, k, numbered.Spec{Partitions: 2, CommitsAtClose: true})
	commit := func(ctx context.Context, c *kgo.Client, _ map[string][]int32) { _ = c.CommitUncommittedOffsets(ctx) }
	consume(t, env, k, func(_ *kgo.Client, r *kgo.Record) { orders.Handled(r.Value) },
		kgo.ConsumerGroup(orders.Group), kgo.ConsumeTopics(orders.Name), kgo.DisableAutoCommit(), kgo.OnPartitionsRevoked(commit))
	orders.Feed()
	env.Inject(k.Rebalance(orders.Group).For(2 * time.Second))
	env.Inject(k.Cut().For(3 * time.Second))
	orders.RequireHandled(30 * time.Second)
}

func commitsWithFirstGeneration(t testing.TB) {
	env, k := startKafka(t, kafka4)
	orders := numbered.NewTopic(env, k, numbered.Spec{})
	var first int32
	ctx := kgo.PreCommitFnContext(env.Context(), func(r *kmsg.OffsetCommitRequest) error {
		if first == 0 {
			first = r.Generation
		}
		r.Generation = first
		return nil
	})
	consume(t, env, k, func(client *kgo.Client, r *kgo.Record) {
		orders.Handled(r.Value)
		_ = client.CommitRecords(ctx, r)
	}, kgo.ConsumerGroup(orders.Group), kgo.ConsumeTopics(orders.Name), kgo.DisableAutoCommit())
	orders.Feed()
	env.Inject(k.Rebalance(orders.Group).For(2 * time.Second))
	orders.RequireHandled(20 * time.Second)
}

func TestRejectedFeedIsAnErrorOfTheHarness(t *testing.T) {
	t.Parallel()
	rejected := func(t testing.TB) {
		env := testenv.Incident(t, "", kgo.NewClient)
		k := env.StartKafka(testenv.KafkaSpec{Config: map[string]string{"message.max.bytes": "10"}})
		orders := numbered.NewTopic(env, k, numbered.Spec{})
		consume(t, env, k, func(_ *kgo.Client, r *kgo.Record) { orders.Handled(r.Value) }, kgo.ConsumeTopics(orders.Name))
		orders.Feed()
		env.Inject(k.ResetConnections())
		orders.RequireHandled(20 * time.Second)
	}
	// An attached broker would already fail the creation of the topic.
	runSubtests(t, subtest{name: "the messages are too large", on: realBroker, run: rejected, check: func(t *testing.T, got *testdouble.T) {
		assert.EqualValues(t, evidence.HarnessFailed, got.Attrs()["reason_kind"])
		assert.Contains(t, got.Attrs()["reason"], "MESSAGE_TOO_LARGE")
		assert.NotRegexp(t, "not within|start a consumer|client's configuration", got.Text())
	}})
}
