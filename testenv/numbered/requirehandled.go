package numbered

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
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
// A group of several members has settled once it has worked for ten seconds without a new member or a rebalance, or for up to
// twenty if its changes were far apart. An instance gets twenty seconds from its start to join, and at least 75 s to return after
// a fault, because the broker may first have to let a session expire.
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
// over them, and handles all that the case has sent itself, the case ends as inconclusive.
//
// RocketMQ hides the messages of an instance that has ended for up to 150 s. The wait for those does not end with the budget.
//
// If an active fault prevents writes, only the backlog that [Topic.Append] left before that fault is required.
func (t *Topic) RequireHandled(budget time.Duration) {
	t.report.T.Helper()
	if budget <= 0 {
		t.owners.Reject("RequireHandled(%v): the budget must be positive", budget)
	}
	t.requireHandled(allowance{limit: t.scaled(budget)})
}

func (t *Topic) requireHandled(a allowance) {
	t.report.T.Helper()
	t.beginConsumerCheck()
	others := t.beginOverlap()
	defer others.stop()
	defer func() { t.headStart = nil }()
	began := time.Now()

	required := t.supplyConsumer(a.limit)
	r := t.awaitRecovery(required, a)
	if r.topic == nil {
		return
	}
	t.results.requireResults()
	defer t.takeWitness()()
	r.topic = t.judgeHandling(r, a.limit)
	if !r.canWork || t.owners.Judge.HasFailures() {
		return
	}
	// Each of the checks above names a cause for which commits can be missing, so they come first.
	t.judgeRecovered(r, began, a)
	others.finish()
}

func (t *Topic) beginConsumerCheck() {
	t.report.T.Helper()
	t.rejectExcess()
	t.rejectIdleMember()
	t.hasCheckedConsumer = true
	t.owners.Judge.SkipGroup(t.Group)
	t.owners.Judge.AwaitMeeting()
}

// supplyConsumer gives the consumer new messages, and returns all that it has to handle. It returns nil if that has failed.
func (t *Topic) supplyConsumer(limit time.Duration) *check.Topic {
	t.report.T.Helper()
	if t.feeding && !t.hasFault {
		t.await(goal{budget: limit, holds: func() bool { return t.pace.firstUnreached() < 0 }})
		t.excuseMessagesBeforeStart(t.readNow())
	}
	return t.readForConsumer()
}

// recovery is the outcome of the waits for a consumer.
type recovery struct {
	// topic is the latest read, or nil if that has failed.
	topic *check.Topic
	// owed is the outcome of the wait for commits, or nil if there was none.
	owed *debt
	// canWork is [base.canWork] after the first wait.
	canWork bool
}

// awaitRecovery waits for the consumer to handle the required messages, and then watches it.
func (t *Topic) awaitRecovery(required *check.Topic, a allowance) recovery {
	t.report.T.Helper()
	took, isComplete := t.awaitHandled(required, a)
	r := recovery{topic: required, canWork: t.canWork()}
	t.consumerIsDue = !r.canWork || t.isInstanceAway()
	if !isComplete {
		return r
	}
	t.results.recordRecovery(took, a.limit)
	t.requireReturns(a.limit)
	if t.isReadOnly() {
		t.await(goal{budget: t.spec.WatchFor})
		return r
	}
	r.topic, r.owed = t.watchConsumer(a, r.canWork)
	return r
}

// watchConsumer checks that a consumer which has handled all messages handles later ones too. It returns the latest read, which
// is nil if it has failed, and the outcome of the wait for commits.
func (t *Topic) watchConsumer(a allowance, canCommit bool) (_ *check.Topic, owed *debt) {
	t.report.T.Helper()
	if t.mustResume() {
		t.requireResumption()
	}
	t.producerIsDue = !canCommit
	if t.headStart == nil {
		t.results.beginSteadyPeriod()
		t.feedFor(t.scaled(waits.Settle) + t.spec.WatchFor)
	}
	if t.requireSettled(a.limit) {
		t.headStart = nil // Its commits may be those of the former members.
	}
	if canCommit && !t.owners.Judge.HasFailures() {
		// The wait for commits must not add to the budget of these messages.
		watched := t.appendAndRead(t.reference.Read)
		if _, isComplete := t.awaitHandled(watched, a); !isComplete {
			return watched, nil
		}
		owed = t.awaitCommits(a.limit, t.headStart)
	}
	return t.requireNewRead(a), owed
}

// judgeHandling applies the rules about what the consumer has handled. It returns the read with the handled messages that
// have left the topic.
func (t *Topic) judgeHandling(r recovery, limit time.Duration) *check.Topic {
	t.report.T.Helper()
	t.rejectPoisonMistakes()
	t.requireDeadLetters(r.topic, limit, r.canWork)
	t.countReleased()
	t.judgePhantoms(r.topic)
	topic := t.restoreHandled(r.topic)
	t.judgeRepeats(topic)
	t.judgeHandledOrder(topic)
	return topic
}

// judgeRecovered applies the rules for a consumer that no fault keeps from working. began is when its check has begun.
func (t *Topic) judgeRecovered(r recovery, began time.Time, a allowance) {
	t.report.T.Helper()
	if r.owed != nil {
		t.report.ConcludeWithResult(r.owed.result.Check, &r.owed.result, r.owed.err)
	}
	t.requireSteadiness(r.topic, a)
	t.owners.EndIf(t.owners.Judge.RequireRequests(began, a.limit))
	if !t.isInstanceAway() {
		t.noteFloor()
	}
}
