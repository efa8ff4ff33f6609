package numbered

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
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

// awaitHandled checks that all messages of topic are handled within an allowance, and fails sooner if the consumer can no longer
// pass. It returns false if topic is nil.
func (t *Topic) awaitHandled(topic *check.Topic, a allowance) (took time.Duration, isComplete bool) {
	t.report.T.Helper()
	if topic == nil {
		return 0, false
	}
	c := check.ConsumerComplete
	var lost history.ID
	isOvertaken := t.watchOvertaken(topic)
	review := atMostEvery(max(waits.AtTopic, 4*t.pause()), func() {
		t.report.T.Helper()
		t.recordExcuses(topic)
		lost = t.findLost(topic)
		a.isCutShort = lost == 0 && isOvertaken()
	})
	g := goal{budget: a.limit, holds: func() bool {
		t.report.T.Helper()
		review()
		isHandled := topic.Holds(c)
		if isHandled {
			t.results.requireResults() // A result may have disappeared since the latest read.
			isHandled = topic.Holds(c)
		}
		return isHandled || lost != 0 || a.isCutShort
	}}
	if a.isRenewed {
		g.remaining = func() int { return topic.Query(check.CountUnhandled) }
	}
	t.releaseDiscarded(topic)
	took, isDecided := t.await(g)
	if !isDecided {
		g.budget = t.timeHidden(topic)
	}
	if !isDecided && g.budget > 0 {
		more, _ := t.await(g)
		took += more
	}
	if !topic.Holds(c) {
		t.results.requireResults()
		t.recordExcuses(topic)
	}
	result := topic.Evaluate(c)
	switch {
	case len(result.Violations) == 0:
		return took, t.report.ConcludeWithResult(c, &result, nil)
	case lost != 0:
		t.env.Note("the wait ends early: the consumer has committed the message %s, and no longer tries to store it", t.fullName(lost))
	case a.isCutShort:
		t.env.Note("the wait ends early: the handler and the group have passed a message, and order is required")
	}
	if !t.history.Query(hasDeliveries) {
		t.rejectUnknownHandled(topic)
	}
	if isDecided || g.budget > 0 {
		a.limit = took.Round(time.Second)
	}
	return took, t.reportUnhandled(topic, result, a)
}

// reportUnhandled fails the case, and reports whether the check has passed nevertheless.
func (t *Topic) reportUnhandled(topic *check.Topic, result check.Result, a allowance) bool {
	t.report.T.Helper()
	c := check.ConsumerComplete
	unhandled := result.Violations
	slices.SortFunc(unhandled, byNumber)
	t.stops.rejectOutsideCaller()
	t.rejectUnseenMode(topic, unhandled)
	if t.backend.Mode().ReadsCompacted && t.spec.Keys == 0 {
		c.Hint = "from Pulsar 3.2 on, compaction drops the messages without a key from a ReadCompacted consumer: " +
			"set Keys in the topic's Spec"
	}
	latest := t.reread(topic)
	t.noteAcknowledgements(latest) // A later one does not count, because its message may still be in the handler.
	gone := findGone(latest, unhandled)
	remarks := t.results.considerResults(unhandled, t.considerCompaction(unhandled, errors.New("")))
	t.rejectPoisonMistakes()
	s := shortage{result: result, allowance: a, latest: latest, gone: gone, remarks: remarks.Error()}
	var err error
	if len(gone) < len(unhandled) || t.awaitsReplacement(latest, gone) {
		c, err = t.explainUnhandled(c, &s)
		defer t.takeWitness()()
	} else {
		c.Symptom = evidence.Loss
		err = judge.WithSigns(t.signsOfRemoval(gone), t.describe(s, ""))
		defer t.owners.Judge.WithWitness("", nil)()
	}
	return t.report.ConcludeWithResult(t.considerFormat(c, latest, unhandled, err), &s.result, err)
}

// recordExcuses frees the consumer from the messages of a read that have left the topic or gone to its dead letters for a good reason.
func (t *Topic) recordExcuses(topic *check.Topic) {
	t.report.T.Helper()
	t.releaseDiscarded(topic)
	t.excuseDeadLetters()
	t.releaseCompacted(topic)
}

// allowance is the budget of a wait for the consumer.
type allowance struct {
	limit time.Duration
	// isRenewed says that the case has not chosen the limit, which therefore begins again with each handled message.
	isRenewed bool
	// isCutShort says that the wait has ended early, at this limit, because a message was overtaken.
	isCutShort bool
}

// awaitConsumer waits until the consumer reads every partition, and has caught up with what was fed before its start.
func (t *Topic) awaitConsumer() {
	t.report.T.Helper()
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
	if !t.appended {
		// The check of duplicates needs more than the first message.
		t.await(goal{budget: t.scaled(waits.Warm) - poll.Since(t.pace.lastReached())})
		t.awaitThat(check.ConsumerLimit, t.pace.isSettled)
	}
}

func (t *Topic) reachesAllPartitions(context.Context) error {
	if p := t.pace.firstUnreached(); p >= 0 {
		if err := t.appends.check(p, t.scaled(check.UsualLimit)); err != nil {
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

// requireRunningConsumer ends the case without a verdict if its consumer handles nothing any more, because the test
// function may have closed it on its return.
func (t *Topic) requireRunningConsumer() {
	t.report.T.Helper()
	before := t.results.handlings.Load()
	isRunning := func() bool { return t.results.handlings.Load() > before }
	t.await(goal{holds: isRunning, budget: t.implicitBudget(), feeds: true})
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

// watchOvertaken returns a function that reports whether a wait for the messages of topic is in vain. That is so if order is
// required, and the handler and the group have both passed a message. The consumer first has to finish its backlog, which
// would otherwise count as missing too. It then gets [waits.Settle], so that a mere swap is reported as a wrong order.
func (t *Topic) watchOvertaken(topic *check.Topic) func() bool {
	var former int
	var since time.Time
	return func() bool {
		t.report.T.Helper()
		if passed := t.countPassed(topic); passed == 0 || passed != former {
			former = passed
			since = time.Now()
			return false
		}
		return poll.Since(since) >= t.scaled(waits.Settle) && t.isOvertakingFinal()
	}
}

// isOvertakingFinal reports whether no later event can change the verdict on an overtaken message. Compaction may yet excuse
// the message, and a case that lists a wrong order as known has to see it arrive.
func (t *Topic) isOvertakingFinal() bool {
	t.report.T.Helper()
	c := check.ConsumerOrder
	if t.backend.Mode().ReadsCompacted || t.mayCompact() || t.owners.Judge.IsListed(c.ID, c.Text) {
		return false
	}
	if t.results.hasPartitions.Load() { // The message may still arrive in another partition of the output.
		return false
	}
	return t.spec.Ordered || t.unordered() == ""
}

// countPassed returns the number of unhandled messages if the group has committed all of them, and the handler has passed at
// least one. Otherwise it returns zero.
func (t *Topic) countPassed(topic *check.Topic) int {
	if t.spec.AnyOrder || len(topic.Query(check.Overtaken)) == 0 {
		return 0
	}
	n := topic.Query(check.CountUnhandled)
	if len(t.findUnfinished(topic)) < n {
		return 0
	}
	return n
}
