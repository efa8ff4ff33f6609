package numbered

import (
	"context"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// A case checks its topics one after another, and each check watches a consumer and waits for its commits. So that these
// waits overlap, the other fed topics go through them during the first check. They report nothing: their own checks skip the
// waits that have succeeded, and repeat the others.

// headStart says that a topic's consumer has recovered, and has been watched, during the check of another topic.
type headStart struct {
	// committed is the result of the wait for commits, or nil if that has not succeeded.
	committed *check.Result
	// checkEnded is when the latest check of another topic has ended.
	checkEnded time.Time
}

// overlap has the waits of the other topics during one check.
type overlap struct {
	topics  []*Topic
	running sync.WaitGroup
	// giveUp ends the waits of the consumers that have not recovered yet, and cancel ends all.
	giveUp, cancel context.CancelFunc
}

// beginOverlap starts the waits of the other topics that are due for a check.
func (t *Topic) beginOverlap() *overlap {
	t.report.T.Helper()
	ctx, cancel := context.WithCancel(t.env.Context())
	recovering, giveUp := context.WithCancel(ctx)
	o := &overlap{topics: allTopics(t.owners), giveUp: giveUp, cancel: cancel}
	for _, other := range o.topics {
		if other.headStart != nil && poll.Since(other.headStart.checkEnded) > waits.InARow {
			other.headStart = nil
		}
	}
	if t.owners.Faults.AnyActive() || t.owners.Judge.HasFailures() || !t.owners.Judge.JudgesClient() {
		return o
	}
	for _, other := range o.topics {
		if other != t && other.needsHeadStart() && other.spec.WatchFor <= t.spec.WatchFor {
			other.noteWrite("checks %q meanwhile: it appends messages, reads up to them, and pauses the feed for the commits")
			o.running.Go(func() { other.headStart = other.runAhead(ctx, recovering) })
		}
	}
	return o
}

// finish waits for the topics whose consumers have recovered.
func (o *overlap) finish() {
	o.giveUp()
	o.running.Wait()
	for _, t := range o.topics {
		if t.headStart != nil {
			t.headStart.checkEnded = time.Now()
		}
	}
}

// stop ends the waits that are still running.
func (o *overlap) stop() {
	o.cancel()
	o.running.Wait()
}

// allTopics returns the numbered topics of the case.
func allTopics(owners *hooks.Owners) (all []*Topic) {
	for _, registered := range owners.Services.Topics() {
		if d, is := registered.(*deployments); is {
			all = append(all, d.topic)
		}
	}
	return all
}

// needsHeadStart reports whether the topic's next check would begin to watch its consumer as soon as that has recovered.
func (t *Topic) needsHeadStart() bool {
	return t.feeding && t.consumerIsDue && t.headStart == nil && !t.mustResume() && len(t.away) == 0
}

// runAhead does the waits of [Topic.watchConsumer] on another goroutine. It returns nil unless the consumer has recovered
// before the context recovering ends.
func (t *Topic) runAhead(ctx, recovering context.Context) *headStart {
	if !t.handlesNewRead(recovering) {
		return nil
	}
	t.results.beginSteadyPeriod()
	t.run(ctx, goal{budget: t.scaled(waits.Settle) + t.spec.WatchFor})
	if ctx.Err() != nil {
		return nil
	}
	ctx, cancel := poll.WithTimeout(ctx, t.scaled(judge.CommitLimit))
	defer cancel()
	if t.spec.OwnOffsets || t.spec.CommitsAtClose || !t.hasJoined() || !t.handlesNewRead(ctx) {
		return &headStart{}
	}
	return &headStart{committed: t.commitsWhileQuiet(ctx)}
}

// handlesNewRead reports whether the consumer handles all messages, and a new one in each partition, before ctx ends.
func (t *Topic) handlesNewRead(ctx context.Context) bool {
	// A canceled append might still be stored, after a later one.
	reading, cancel := t.limited(check.UsualLimit + t.reference.timeToRead())
	defer cancel()
	topic, err := t.reference.Peek(reading)
	if err != nil {
		return false
	}
	_, isHandled := t.run(ctx, goal{budget: unlimited, holds: func() bool { return topic.Holds(check.ConsumerComplete) }})
	return isHandled
}

// commitsWhileQuiet pauses the feed, and returns the result of the group's commits. It is nil if ctx ends before they are complete.
func (t *Topic) commitsWhileQuiet(ctx context.Context) (paid *check.Result) {
	defer t.pauseFeed(waits.BestEffort)()
	read, err := t.readWithoutAppending(waits.BestEffort)
	if err != nil {
		return nil
	}
	topic := check.Record(t.history, 0, read.Read.Partitions)
	t.run(ctx, goal{budget: unlimited, holds: func() bool {
		paid = t.findPaid(topic)
		return paid != nil
	}})
	return paid
}
