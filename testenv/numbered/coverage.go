package numbered

import (
	"cmp"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
)

// unfollowed is why a check that needs each delivery and acknowledgement cannot run, with the remedies.
const unfollowed = "the links have not followed every delivery: " +
	"stay below 100,000 deliveries, and keep the broker's default settings for TLS"

// coverage says what the checks of a case have yet to see. It belongs to the test's goroutine.
type coverage struct {
	// hasCheckedConsumer and hasCheckedProducer say that the case has called RequireHandled and RequireStored.
	hasCheckedConsumer, hasCheckedProducer bool
	// consumerIsDue and producerIsDue say that no check has seen that client work since the latest fault.
	consumerIsDue, producerIsDue bool
	// hasCheckedLoss says that RequireStored has followed the latest fault.
	hasCheckedLoss bool
	// isEnding says that the test function has returned, so that the case will heal no more faults.
	isEnding bool
}

// canWork reports whether all checks of the clients are due now. They wait for a fault that the case has yet to heal.
func (t *Topic) canWork() bool {
	return (t.coverage.isEnding || t.owners.Faults.Unhealed() == nil) && !t.isReadOnly()
}

// rejectIdleMember ends the case if a fault's member of the group keeps partitions from the consumer.
func (t *Topic) rejectIdleMember() {
	t.report.T.Helper()
	for _, i := range t.owners.Faults.All() {
		if i.IsActive() && i.Joins == t.Group {
			t.owners.Reject("the fault %q is still active, and its member keeps partitions from the consumer until it is healed: "+
				"give it a duration with For, or heal it before RequireHandled", i.Name)
		}
	}
}

// implicitBudget returns the budget of a check that the case has not called itself.
func (t *Topic) implicitBudget() time.Duration {
	return cmp.Or(t.owners.Faults.Clock.LongestBudget(), t.scaled(check.ConsumerLimit))
}

// judgeAtEnd checks the clients that no call of the case has checked since the last fault.
func (t *Topic) judgeAtEnd() {
	t.report.T.Helper()
	t.rejectExcess()
	if t.used.Load() && !t.coverage.hasCheckedConsumer && !t.coverage.hasCheckedProducer {
		t.owners.Reject("the messages of %q were never checked: end the case with RequireHandled or RequireStored", t.Name)
	}
	t.reviewResults()
	consumes := (t.coverage.consumerIsDue || !t.coverage.hasCheckedConsumer) && t.history.Query(hasDeliveries)
	hasReturned := t.mustResume() && !t.isInstanceAway() // No check could cover the instance during its fault.
	produces := (t.coverage.producerIsDue || hasReturned) && t.sends.read().queued > 0
	t.coverage.isEnding = true
	active := cmp.Or(t.owners.Faults.Unhealed(), t.owners.Faults.Blocker())
	switch {
	case consumes && t.isReadOnly():
		t.owners.Judge.NotChecked(check.ConsumerResumes.ID, t.preventsWrites.LeftActive())
	case !consumes && produces && active != nil && t.stopsProducer(active):
		t.owners.Judge.NotChecked(check.ProducerResumes.ID, active.LeftActive())
	case consumes:
		t.requireRunningConsumer()
		t.requireHandled(t.implicitBudget())
	case produces:
		if t.mustResume() {
			t.requireResumption()
		}
		if topic := t.appendAndRead(t.messages.Read); topic != nil {
			t.requireSentStored(topic)
		}
	}
}

// stopsProducer reports whether an active fault keeps the producer's remaining checks from running, because no message has
// been sent and acknowledged under it.
func (t *Topic) stopsProducer(active *lifecycle.Injection) bool {
	t.report.T.Helper()
	isForgotten := !active.Lasting && t.owners.Judge.JudgesClient()
	mayPreventRead := active.OfBroker && !t.coverage.hasCheckedLoss
	if !isForgotten && !mayPreventRead {
		return false
	}
	works := func() bool { return t.sends.read().workedAt > active.ProvenAt }
	if t.mustResume() {
		t.await(t.implicitBudget(), works)
	}
	return !works()
}

// requireRunningConsumer ends the case without a verdict if its consumer handles nothing any more, because the test
// function may have closed it on its return.
func (t *Topic) requireRunningConsumer() {
	t.report.T.Helper()
	before := t.handlings.Load()
	isRunning := func() bool { return t.handlings.Load() > before }
	defer t.startFeed()()
	t.await(t.implicitBudget(), isRunning)
	t.requireResults()
	if isRunning() {
		return
	}
	advice := "either it has stalled, or the case has closed it; call RequireHandled after the last fault has ended"
	if active := t.owners.Faults.Blocker(); active != nil {
		advice = active.LeftActive()
	}
	t.owners.Reject("the consumer of %q handles no new message at the end of the case: %s", t.Name, advice)
}
