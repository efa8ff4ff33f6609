package acceptance

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/clients/casetest"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/numbered"
)

// The consumer commits each record before it is handled, and sets the record that fails aside for a time.
func TestWaitEndsOnlyIfTheOrderCannotBeKept(t *testing.T) {
	t.Parallel()
	const (
		limit = 4 * time.Minute
		never = time.Hour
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
		tt.runOnTopic(t, name, tt.spec, func(c compactedCase) {
			db := c.env.Dependency("the database")
			var hasFailed atomic.Bool
			c.handleWith(func(r *kgo.Record) {
				if db.Call() == nil || hasFailed.Swap(true) {
					c.report(r)
					return
				}
				c.env.Go(func(ctx context.Context) {
					if poll.Sleep(ctx, tt.aside) {
						c.report(r)
					}
				})
			}, kgo.GreedyAutoCommit())
			c.orders.Feed()
			c.env.Inject(db.Down()).Heal()
			c.orders.Append(2) // Otherwise the feed may not have written the next message of the failed one's key.
			began := time.Now()
			defer func() { assert.Less(c.t, time.Since(began), limit, "the virtual time of the wait") }()
			c.orders.RequireHandled(limit)
		})
	}
}

// A commit alone proves no loss, because the handler may still have the message in hand.
func TestWaitOutlastsAPositionThatIsAheadOfTheHandler(t *testing.T) {
	t.Parallel()
	expectation{}.runOnTopic(t, "slow handler", numbered.Spec{}, func(c compactedCase) {
		db := c.env.Dependency("the database")
		c.handleWith(func(r *kgo.Record) {
			if db.Call() != nil {
				poll.Sleep(c.env.Context(), 8*time.Second)
			}
			c.report(r)
		}, kgo.GreedyAutoCommit())
		c.orders.Feed()
		c.env.Inject(db.Down()).Heal()
		c.orders.RequireHandled(budget)
	})
}

// The bug is in the consumer of the last topic, whose waits have overlapped those of the first.
func TestTopicsShareTheirWaitsAndKeepTheirChecks(t *testing.T) {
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
		tt.run(t, name, func(t *testing.T, env *testenv.Env) {
			kafka := attachFake(t, env, false)
			var all []*numbered.Topic
			var afterFault atomic.Bool
			for n := 1; n <= topics; n++ {
				topic := numbered.NewTopic(env, kafka, numbered.Spec{})
				client, err := casetest.NewClient(t, kafka,
					kgo.ConsumerGroup(topic.Group), kgo.ConsumeTopics(topic.Name), kgo.DisableAutoCommit())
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
