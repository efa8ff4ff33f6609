package numbered_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/support/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// The consumer commits each record before it is handled, and sets the record that fails aside for a time.
func TestWaitEndsOnlyIfTheOrderCannotBeKept(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	const (
		budget = 4 * time.Minute
		never  = time.Hour
		// late is longer than a check waits for a message that the consumer has passed.
		late = 8 * time.Second
	)
	lost := expectation{"consumer/complete", testenv.Loss, "although later messages were handled"}
	for name, tt := range map[string]struct {
		expectation
		spec  numbered.Spec
		aside time.Duration
	}{
		"dropped":                     {lost, numbered.Spec{}, never},
		"dropped within its key":      {lost, numbered.Spec{Keys: 2}, never},
		"late, in any order":          {expectation{}, numbered.Spec{AnyOrder: true}, late},
		"late, with a key of its own": {expectation{}, numbered.Spec{Keys: 10_000}, late},
		"late, and listed":            {outOfOrder, numbered.Spec{}, late},
	} {
		tt.run(t, name, kgo.NewClient, concurrent, func(env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			orders := numbered.NewTopic(env, kafka, tt.spec)
			db := env.Dependency("the database")
			var hasFailed atomic.Bool
			require.NoError(t, consumeKafka(env, kafka, orders, func(r *kgo.Record) {
				if db.Call() == nil || hasFailed.Swap(true) {
					orders.Handled(r.Value)
					return
				}
				env.Go(func(ctx context.Context) {
					if poll.Sleep(ctx, tt.aside) {
						orders.Handled(r.Value)
					}
				})
			}, kgo.GreedyAutoCommit()))
			orders.Feed()
			env.Inject(db.Down()).Heal()
			orders.Append(2) // Otherwise the feed may not have written the next message of the failed one's key.
			began := time.Now()
			defer func() { assert.Less(t, time.Since(began), budget) }()
			orders.RequireHandled(budget)
		})
	}
}

// A commit alone proves no loss, because the handler may still have the message in hand.
func TestWaitOutlastsAPositionThatIsAheadOfTheHandler(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	expectation{}.run(t, "slow handler", kgo.NewClient, concurrent, func(env *testenv.Env) {
		kafka := env.StartKafka(testenv.KafkaSpec{})
		orders := numbered.NewTopic(env, kafka, numbered.Spec{})
		db := env.Dependency("the database")
		require.NoError(t, consumeKafka(env, kafka, orders, func(r *kgo.Record) {
			if db.Call() != nil {
				poll.Sleep(env.Context(), 8*time.Second)
			}
			orders.Handled(r.Value)
		}, kgo.GreedyAutoCommit()))
		orders.Feed()
		env.Inject(db.Down()).Heal()
		orders.RequireHandled(time.Minute)
	})
}

// The bug is in the consumer of the last topic, whose waits have overlapped those of the first.
func TestTopicsShareTheirWaitsAndKeepTheirChecks(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	const topics = 4
	type process = func(ctx context.Context, client *kgo.Client, topic *numbered.Topic, r *kgo.Record)
	correct := func(ctx context.Context, client *kgo.Client, topic *numbered.Topic, r *kgo.Record) {
		topic.Handled(r.Value)
		_ = client.CommitRecords(ctx, r) // The next commit covers this record too.
	}
	for name, tt := range map[string]struct {
		expectation
		afterFault process
	}{
		"correct": {expectation{}, correct},
		"stays behind": {
			expectation{"consumer/commits", testenv.Stall, "one message behind"},
			func(ctx context.Context, client *kgo.Client, topic *numbered.Topic, r *kgo.Record) {
				r.Offset--
				correct(ctx, client, topic, r)
			},
		},
		"repeats": {
			expectation{"consumer/delivers-once", testenv.Duplicates, "more often"},
			func(ctx context.Context, client *kgo.Client, topic *numbered.Topic, r *kgo.Record) {
				topic.Handled(r.Value)
				correct(ctx, client, topic, r)
			},
		},
	} {
		tt.run(t, name, kgo.NewClient, concurrent, func(env *testenv.Env) {
			kafka := env.StartKafka(testenv.KafkaSpec{})
			var all []*numbered.Topic
			var afterFault atomic.Bool
			for n := 1; n <= topics; n++ {
				topic := numbered.NewTopic(env, kafka, numbered.Spec{})
				client, err := newMember(kafka, topic.Group, topic.Name)
				require.NoError(t, err)
				env.CloseAtEnd("the consumer", client.Close)
				env.Go(func(ctx context.Context) {
					for ctx.Err() == nil {
						for r := range client.PollFetches(ctx).RecordsAll() {
							if n == topics && afterFault.Load() {
								tt.afterFault(ctx, client, topic, r)
							} else {
								correct(ctx, client, topic, r)
							}
						}
					}
				})
				topic.Feed()
				all = append(all, topic)
			}
			env.Inject(kafka.ResetConnections())
			afterFault.Store(true)
			for _, topic := range all {
				topic.RequireHandled(15 * time.Second)
			}
			if tt.check == "" {
				assert.Less(t, countNotes(env, "the consumer is watched"), topics)
			}
		})
	}
}

func countNotes(env *testenv.Env, text string) int {
	var timeline strings.Builder
	_, _ = hooks.Of(env).Record.Timeline().WriteTo(&timeline) // A Builder does not fail.
	return strings.Count(timeline.String(), text)
}
