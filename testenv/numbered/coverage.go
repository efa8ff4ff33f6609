package numbered

import (
	"cmp"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
)

// coverage says what the checks of a case have yet to see. It belongs to the test's goroutine.
type coverage struct {
	// hasCheckedConsumer and hasCheckedProducer say that the case has called RequireHandled and RequireStored.
	hasCheckedConsumer, hasCheckedProducer bool
	// consumerIsDue and producerIsDue say that no check has seen that client work since the latest fault.
	consumerIsDue, producerIsDue bool
	// hasCheckedLoss says that RequireStored has followed the latest fault.
	hasCheckedLoss bool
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
	produces := t.coverage.producerIsDue && t.sends.read().queued > 0
	const isActive = "the case ends while a fault is active that may stop any client"
	switch canWork := t.owners.Faults.AllowWork() && !t.isReadOnly(); {
	case consumes && !canWork:
		t.owners.Judge.NotChecked(check.ConsumerResumes.ID, isActive)
		t.owners.Judge.NotChecked(check.ConsumerCommits.ID, isActive)
	case produces && !canWork:
		if !t.coverage.hasCheckedLoss {
			t.owners.Judge.NotChecked(check.TopicNoLoss.ID, isActive)
		}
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

// requireRunningConsumer ends the case without a verdict if its consumer handles nothing any more, because the test
// function may have closed it on its return.
func (t *Topic) requireRunningConsumer() {
	t.report.T.Helper()
	before := t.handlings.Load()
	isRunning := func() bool { return t.handlings.Load() > before }
	defer t.startFeed()()
	t.await(t.implicitBudget(), isRunning)
	t.requireResults()
	if !isRunning() {
		t.owners.Reject("the consumer of %q handles no new message at the end of the case: either it has stalled, or the case has "+
			"closed it; call RequireHandled after the last fault has ended", t.Name)
	}
}
