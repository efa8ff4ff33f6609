package numbered

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// RequireHandled checks the consumer of the topic:
//
//   - [Topic.Handled] sees every stored message within the budget, including a new one in each partition.
//   - It also sees those of the next two seconds and of [Spec.WatchFor], because one success is not a recovery.
//   - Its group settles within another budget: each instance is a member, no rebalance is pending, and no member keeps joining.
//   - If the consumer has joined the group, it commits or acknowledges all of them within another budget.
//   - The messages are in order, the group's position has not gone back, and no message is repeated without a reason.
//   - Each message of [Spec.Poison], and no other, arrives in the dead-letter topic within another budget.
//
// If order is required, the wait ends two seconds after the handler and the group's position have both passed an unhandled
// message. The handler has passed it once it has handled a later message of the same key that the wait includes. Calls for
// several topics in a row share their waits, if those topics are fed.
//
// If the case has a producer, every message that it has reported as sent must be stored, and it must still work if it sent
// steadily until a fault. If the latest fault has not affected the client yet, RequireHandled first waits up to ten seconds
// for that.
//
// A message that was stored, and has left the topic unhandled, is lost. That does not hold for the messages that
// [testenv.Kafka.ExpireRecords], [testenv.Kafka.ElectUnclean] or [testenv.Kafka.DeleteTopic] has removed. Nor is a
// message required that compaction has replaced before the consumer fetched it.
//
// The new messages come from the reference client, so they have only the headers of [Spec.Headers]. If the consumer passes
// over them, and handles all that the case has sent itself, the case ends with the verdict environment.
//
// If an active fault prevents writes, only the backlog that [Topic.Append] left before that fault is required.
func (t *Topic) RequireHandled(budget time.Duration) {
	t.report.T.Helper()
	if budget <= 0 {
		t.owners.Reject("RequireHandled(%v): the budget must be positive", budget)
	}
	t.requireHandled(t.scaled(budget))
}

func (t *Topic) requireHandled(limit time.Duration) {
	t.report.T.Helper()
	t.rejectExcess()
	t.rejectIdleMember()
	t.coverage.hasCheckedConsumer = true
	t.owners.Judge.SkipGroup(t.Group)
	t.owners.Judge.AwaitMeeting()
	others := t.beginOverlap()
	defer others.stop()
	defer func() { t.headStart = nil }()
	began := time.Now()
	if t.feeding && !t.hasFault {
		t.await(limit, func() bool { return t.pace.firstUnreached() < 0 })
		t.excuseMessagesBeforeStart(t.readNow())
	}
	topic := t.readForConsumer()
	took, isComplete := t.awaitHandled(topic, limit)
	canWork := t.canWork()
	t.coverage.consumerIsDue = !canWork || t.isInstanceAway()
	var debt *debt
	if isComplete {
		t.recordRecovery(took, limit)
		t.requireReturns(limit)
		topic, debt = t.watchConsumer(topic, limit, canWork)
	}
	if topic == nil {
		return
	}
	t.requireResults()
	defer t.takeWitness()()
	t.rejectPoisonMistakes()
	t.requireDeadLetters(topic, limit, canWork)
	t.countReleased()
	t.judgePhantoms(topic)
	topic = t.restoreHandled(topic)
	t.judgeRepeats(topic)
	t.judgeHandledOrder(topic)
	if !canWork || t.owners.Judge.HasFailures() {
		return
	}
	// Each of the checks above names a cause for which commits can be missing, so they come first.
	if debt != nil {
		t.report.ConcludeWithResult(debt.result.Check, &debt.result, debt.err)
	}
	t.requireSteadiness(topic, limit)
	t.owners.EndIf(t.owners.Judge.RequireRequests(began, limit))
	if !t.isInstanceAway() {
		t.noteFloor()
	}
	others.finish()
}

// watchConsumer checks that a consumer which has handled all messages of topic handles later ones too. It returns the
// latest read, which is nil if it has failed, and the outcome of the wait for commits.
func (t *Topic) watchConsumer(topic *check.Topic, limit time.Duration, canCommit bool) (_ *check.Topic, owed *debt) {
	t.report.T.Helper()
	if t.isReadOnly() {
		poll.Sleep(t.env.Context(), t.spec.WatchFor)
		return topic, nil
	}
	if t.mustResume() {
		t.requireResumption()
	}
	t.coverage.producerIsDue = !canCommit
	if t.headStart == nil {
		t.beginSteadyPeriod()
		t.feedFor(settleFor + t.spec.WatchFor)
	}
	t.requireSettled(limit)
	if canCommit && !t.owners.Judge.HasFailures() {
		// The wait for commits must not add to the budget of these messages.
		watched := t.appendAndRead(t.messages.Read)
		if _, isComplete := t.awaitHandled(watched, limit); !isComplete {
			return watched, nil
		}
		owed = t.awaitCommits(limit)
	}
	return t.requireNewRead(limit), owed
}

// requireNewRead checks that a new read has the producer's messages, and that the consumer handles all of it. It returns
// that read, or nil if it has failed.
func (t *Topic) requireNewRead(limit time.Duration) *check.Topic {
	t.report.T.Helper()
	topic := t.appendAndRead(t.messages.Read)
	if _, isComplete := t.awaitHandled(topic, limit); isComplete {
		t.requireSentStored(topic)
		t.awaitHandled(topic, limit) // Compaction may have removed a message of the producer that the consumer has skipped.
	}
	return topic
}

// readForConsumer returns the messages that the consumer has to handle. If an active fault prevents writes, those are
// the messages from before that fault.
func (t *Topic) readForConsumer() *check.Topic {
	t.report.T.Helper()
	owners := t.owners
	faults := owners.Faults.All()
	i := slices.IndexFunc(faults, func(f *lifecycle.Injection) bool { return f.IsActive() && f.OfBroker })
	t.preventsWrites = nil
	if i < 0 {
		return t.appendAndRead(t.messages.Read)
	}
	limit := bestEffortLimit
	if t.backend.promises.FailsOver && (faults[i].SparesNodes || !faults[i].HitsNodes) {
		limit = check.ConsumerLimit
	}
	t.noteWrite("appends a message to each partition of %q, to see whether the fault prevents writes")
	wait := poll.Options{Budget: owners.Settings.Scaled(limit), Every: time.Second}
	_, err := poll.Until(t.env.Context(), wait, func(ctx context.Context) error {
		_, err := t.messages.AppendToAll(ctx, 1)
		return err
	})
	if err == nil || t.env.Context().Err() != nil {
		return t.appendAndRead(t.messages.Read)
	}
	t.preventsWrites = faults[i]
	if t.backlogErr != nil {
		defer owners.Judge.WithWitness("", nil)()
		t.report.Conclude(check.ReferenceWorks, evidence.OfHarness(fmt.Errorf("read the backlog before the fault: %w", t.backlogErr)))
		return nil
	}
	if t.backlog == nil {
		owners.Reject("the active fault %q prevents writes to %q, and the consumer had no backlog: "+
			"heal the fault before RequireHandled, or call Append before the fault; %v", faults[i].Name, t.Name, err)
	}
	t.env.Note("%s: that prevents writes, so only the messages from before the fault are required", faults[i].Name)
	return check.Record(t.history, 0, t.backlog.Read.Partitions)
}

// isReadOnly reports whether the fault that prevented the reference client's writes is still active.
func (t *Topic) isReadOnly() bool { return t.preventsWrites != nil && t.preventsWrites.IsActive() }

// awaitHandled checks that all messages of topic are handled within the limit, and fails sooner if the consumer can no longer
// pass. It returns false if topic is nil.
func (t *Topic) awaitHandled(topic *check.Topic, limit time.Duration) (took time.Duration, isComplete bool) {
	t.report.T.Helper()
	if topic == nil {
		return 0, false
	}
	began := time.Now()
	isDone := func() bool { return len(topic.Glance(check.ConsumerComplete).Violations) == 0 }
	isInVain := t.watchOvertaken(topic)
	hasProgressed := t.watchProgress(topic)
	isStillDone := func() bool {
		t.report.T.Helper()
		if !isDone() {
			return false
		}
		t.requireResults() // A result may have disappeared since the latest read.
		return isDone()
	}
	for left := limit; left > 0 && !isStillDone() && t.env.Context().Err() == nil; left = limit - poll.Since(began) {
		t.releaseDiscarded(topic)
		t.await(min(left, max(time.Second, 4*t.pause())), isDone)
		t.releaseCompacted(topic)
		if hasProgressed() {
			began = time.Now()
		}
		if isInVain() {
			t.env.Note("the wait ends early: the handler and the group have passed a message, and order is required")
			limit = min(limit, poll.Since(began).Round(time.Second))
			break
		}
	}
	took = min(limit, poll.Since(began))
	if !isDone() {
		t.requireResults()
	}
	result := topic.Evaluate(check.ConsumerComplete)
	if len(result.Violations) == 0 {
		return took, t.report.ConcludeWithResult(check.ConsumerComplete, &result, nil)
	}
	if !t.history.Query(hasDeliveries) {
		t.rejectUnknownHandled(topic)
	}
	return took, t.reportUnhandled(topic, result, limit)
}

// watchProgress returns a function that reports whether the budget of a wait for the messages of topic begins again.
func (t *Topic) watchProgress(topic *check.Topic) func() bool {
	if !t.deployments.precedesRestart {
		return func() bool { return false }
	}
	left := countStored(topic, isUnhandled)
	return func() bool {
		former := left
		left = countStored(topic, isUnhandled)
		return left < former
	}
}

// reportUnhandled fails the case, and reports whether the check has passed nevertheless.
func (t *Topic) reportUnhandled(topic *check.Topic, result check.Result, limit time.Duration) bool {
	t.report.T.Helper()
	c := check.ConsumerComplete
	unhandled := result.Violations
	slices.SortFunc(unhandled, func(a, b check.Violation) int { return cmp.Compare(a.ID, b.ID) })
	t.rejectOutsideCaller()
	t.rejectUnseenMode(topic, unhandled)
	if t.readsCompacted() && t.spec.Keys == 0 {
		c.Hint = "from Pulsar 3.2 on, compaction drops the messages without a key from a ReadCompacted consumer: " +
			"set Keys in the topic's Spec"
	}
	latest := t.reread(topic)
	gone := findGone(latest, unhandled)
	err := t.considerCompaction(unhandled, fmt.Errorf("after %v, %w", limit, t.report.Describe(result)))
	err = t.considerResults(unhandled, err)
	err = t.explainRemoved(latest, len(unhandled), gone, err)
	err = t.considerPoison(latest, unhandled, err)
	if len(gone) < len(unhandled) || t.awaitsReplacement(latest, gone) {
		c, err = t.explainUnhandled(c, result, err)
		err = t.considerUnfinished(unhandled, err)
		if t.deployments.precedesRestart && c.Symptom == evidence.Stall {
			c.Hint = cmp.Or(c.Hint, restartAdvice)
		}
		defer t.takeWitness()()
	} else {
		c.Symptom = evidence.Loss
		err = judge.WithSigns(t.signsOfRemoval(gone), err)
		defer t.owners.Judge.WithWitness("", nil)()
	}
	return t.report.ConcludeWithResult(t.considerFormat(c, latest, unhandled, err), &result, err)
}
