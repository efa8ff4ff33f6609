package numbered

import (
	"cmp"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
)

// judgeAtEnd checks the clients that no call of the case has checked since the last fault.
func (t *Topic) judgeAtEnd() {
	t.report.T.Helper()
	t.rejectExcess()
	if t.used.Load() && !t.hasCheckedConsumer && !t.hasCheckedProducer {
		t.owners.Reject("the messages of %q were never checked: end the case with RequireHandled or RequireStored", t.Name)
	}
	t.results.reviewResults()
	consumes := (t.consumerIsDue || !t.hasCheckedConsumer) && t.history.Query(hasDeliveries)
	hasReturned := t.mustResume() && !t.isInstanceAway() // No check could cover the instance during its fault.
	produces := (t.producerIsDue || hasReturned) && t.sends.read().queued > 0
	t.isEnding = true
	active := cmp.Or(t.owners.Faults.Unhealed(), t.owners.Faults.Blocker())
	switch {
	case consumes && t.isReadOnly():
		t.owners.Judge.NotChecked(check.ConsumerResumes.ID, t.preventsWrites.LeftActive())
	case !consumes && produces && active != nil && t.stopsProducer(active):
		t.owners.Judge.NotChecked(check.ProducerResumes.ID, active.LeftActive())
	case consumes:
		t.requireRunningConsumer()
		t.requireHandled(allowance{limit: t.implicitBudget()})
	case produces:
		if t.mustResume() {
			t.requireResumption()
		}
		if topic := t.appendAndRead(t.reference.Read); topic != nil {
			t.requireSentStored(topic)
		}
	}
}
