package conformance

import (
	"context"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// rejoinTime covers a heartbeat and a long poll. Many clients do not rejoin at all until their handler returns.
const rejoinTime = 18 * time.Second

// EvictWhileBusy returns the step in which a member loses its partitions while its handler hangs, and a successor
// handles and commits all their records. It checks that the member does not take that commit back when its handler
// returns ("consumer/no-evicted-commit"). evict keeps the group empty until it is healed.
func EvictWhileBusy[D Driver](evict func(D) testenv.Fault, commit func(d D, ctx context.Context, offsets []int64) error) Step {
	return func(r *Run) {
		r.Do(Idle, HangHandler, Inject(evict))
		var topic *check.Topic
		handleAndCommit := func(ctx context.Context) (err error) {
			if topic, err = r.topic.Read(ctx); err != nil {
				return err
			}
			return commit(r.driver.(D), ctx, r.takeOver(topic))
		}
		if !r.Prepare("the reference client handles and commits all records", handleAndCommit) {
			return
		}
		r.group.Commits.Observe(r.env.Context())
		healLatest(r)
		// The coordinator rejects a commit of the old generation, so only a member that has rejoined can do harm.
		r.Allow(rejoinTime, r.groupHas(1))
		defer r.group.Commits.WatchClosely()()
		r.Do(Last(2*time.Second), releaseHandler)
		r.Allow(Period, Until(func() bool { return topic.Evaluate(check.ConsumerNoEvictedCommit).Err() != nil }))
		r.judge(topic, check.ConsumerNoEvictedCommit)
	}
}

// takeOver records that the reference client has handled all stored records, and returns the offsets that follow them.
func (r *Run) takeOver(topic *check.Topic) []int64 {
	next := make([]int64, len(topic.Read.Partitions))
	missing := topic.Query(func(v *check.View) (events []history.Event) {
		for p := range v.Deliverable() {
			if len(p.Deliveries) == 0 {
				events = append(events, history.Event{Kind: history.Delivered, Actor: history.Reference, Span: history.One(p.ID)})
			}
			if p.Handled == 0 {
				events = append(events, history.Event{Kind: history.HandledElsewhere, Actor: history.Reference, Span: history.One(p.ID)})
			}
			next[p.Partition] = p.Offset + 1
		}
		return events
	})
	for _, e := range missing {
		r.history.Append(e)
	}
	return next
}
