package numbered

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// requireNewRead checks that a new read has the producer's messages, and that the consumer handles all of it. It returns
// that read, or nil if it has failed.
func (t *Topic) requireNewRead(a allowance) *check.Topic {
	t.report.T.Helper()
	topic := t.appendAndRead(t.reference.Read)
	if _, isComplete := t.awaitHandled(topic, a); isComplete {
		t.requireSentStored(topic)
		t.awaitHandled(topic, a) // Compaction may have removed a message of the producer that the consumer has skipped.
	}
	return topic
}

// awaitHandled checks that all messages of topic are handled within the limit, and fails sooner if the consumer can no longer
// pass. It returns false if topic is nil.
func (t *Topic) awaitHandled(topic *check.Topic, a allowance) (took time.Duration, isComplete bool) {
	t.report.T.Helper()
	if topic == nil {
		return 0, false
	}
	limit := a.limit
	began := time.Now()
	isDone := func() bool { return len(topic.Glance(check.ConsumerComplete).Violations) == 0 }
	isInVain := t.watchOvertaken(topic)
	hasProgressed := a.watchProgress(topic)
	isStillDone := func() bool {
		t.report.T.Helper()
		if !isDone() {
			return false
		}
		t.results.requireResults() // A result may have disappeared since the latest read.
		return isDone()
	}
	for left := limit; left > 0 && !isStillDone() && t.env.Context().Err() == nil; left = limit - poll.Since(began) {
		t.releaseDiscarded(topic)
		t.pollDeadLetters()
		t.await(min(left, max(time.Second, 4*t.pause())), isDone)
		t.releaseCompacted(topic)
		if hasProgressed() {
			began = time.Now()
		}
		if poll.Since(began) >= limit && limit == a.limit {
			limit += t.timeHidden(topic).Round(time.Second)
		}
		if id := t.findLost(topic); id != 0 {
			t.env.Note("the wait ends early: the consumer has committed the message %s, and no longer tries to store it", t.fullName(id))
			limit = min(limit, max(time.Second, poll.Since(began).Round(time.Second)))
			break
		}
		if isInVain() {
			t.env.Note("the wait ends early: the handler and the group have passed a message, and order is required")
			limit = min(limit, poll.Since(began).Round(time.Second))
			a.isCutShort = true
			break
		}
	}
	took = min(limit, poll.Since(began))
	if !isDone() {
		t.results.requireResults()
		t.excuseDeadLetters()
	}
	result := topic.Evaluate(check.ConsumerComplete)
	if len(result.Violations) == 0 {
		return took, t.report.ConcludeWithResult(check.ConsumerComplete, &result, nil)
	}
	if !t.history.Query(hasDeliveries) {
		t.rejectUnknownHandled(topic)
	}
	a.limit = limit
	return took, t.reportUnhandled(topic, result, a)
}

// allowance is the budget of a wait for the consumer.
type allowance struct {
	limit time.Duration
	// precedesRestart says that the case has not chosen the limit, which therefore begins again with each handled message.
	precedesRestart bool
	// isCutShort says that the wait has ended early, at this limit, because a message was overtaken.
	isCutShort bool
}

// watchProgress returns a function that reports whether the budget of a wait for the messages of topic begins again.
func (a allowance) watchProgress(topic *check.Topic) func() bool {
	if !a.precedesRestart {
		return func() bool { return false }
	}
	left := countStored(topic, isUnhandled)
	return func() bool {
		former := left
		left = countStored(topic, isUnhandled)
		return left < former
	}
}

// awaitConsumer waits until the consumer reads every partition, and has caught up with what was fed before its start.
func (t *Topic) awaitConsumer() {
	t.report.T.Helper()
	limit := t.scaled(check.ConsumerLimit)
	t.results.requireResults()
	hasUnknown := func() bool { return t.history.Query(hasUnknownValues) }
	t.report.Within(check.ConsumerStarts, check.UsualLimit, nil, func(ctx context.Context) error {
		if hasUnknown() {
			return nil
		}
		return t.reachesAllPartitions(ctx)
	})
	if hasUnknown() {
		if topic := t.appendAndRead(t.reference.Peek); topic != nil {
			t.rejectUnknownHandled(topic)
		}
		// The case has stored these values itself.
		t.report.Within(check.ConsumerStarts, check.UsualLimit, nil, t.reachesAllPartitions)
	}
	// The backlog of Append should still exist when the fault begins.
	if !t.supply.appended {
		// The check of duplicates needs more than the first message.
		poll.Sleep(t.env.Context(), time.Until(t.pace.lastReached().Add(time.Second)))
		t.await(limit, t.pace.isSettled)
	}
}

func (t *Topic) reachesAllPartitions(context.Context) error {
	if p := t.pace.firstUnreached(); p >= 0 {
		if err := t.waiter.appends.check(p, t.scaled(check.UsualLimit)); err != nil {
			return err
		}
		work := t.describeWork()
		if t.results.isDeclared() {
			return t.results.errNoResult(p, work)
		}
		if work != "" {
			return fmt.Errorf("Handled has got no message of partition %d, although %s: let its handler call it; %s", p, work, formatAdvice)
		}
		return fmt.Errorf("Handled has got no message of partition %d: start a consumer of %q that calls it; %s", p, t.name, formatAdvice)
	}
	return nil
}

// handlesNewRead reports whether the consumer handles all messages, and a new one in each partition, before ctx ends.
func (t *Topic) handlesNewRead(ctx context.Context) bool {
	// A canceled append might still be stored, after a later one.
	reading, cancel := t.limited(check.UsualLimit + t.reference.timeToRead())
	defer cancel()
	topic, err := t.reference.Peek(reading)
	return err == nil && t.holdsBefore(ctx, func() bool { return len(topic.Glance(check.ConsumerComplete).Violations) == 0 })
}

// requireRunningConsumer ends the case without a verdict if its consumer handles nothing any more, because the test
// function may have closed it on its return.
func (t *Topic) requireRunningConsumer() {
	t.report.T.Helper()
	before := t.results.handlings.Load()
	isRunning := func() bool { return t.results.handlings.Load() > before }
	defer t.startFeed()()
	t.await(t.implicitBudget(), isRunning)
	t.results.requireResults()
	if isRunning() {
		return
	}
	advice := "either it has stalled, or the case has closed it; call RequireHandled after the last fault has ended"
	if active := t.owners.Faults.Blocker(); active != nil {
		advice = active.LeftActive()
	}
	t.owners.Reject("the consumer of %q handles no new message at the end of the case: %s", t.name, advice)
}
