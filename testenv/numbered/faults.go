package numbered

import (
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
)

// beforeFault prepares the topic for a fault. It appends nothing, because a bug may need a quiet topic or an old commit.
func (t *Topic) beforeFault(next lifecycle.Fault) (finish func()) {
	t.report.T.Helper()
	t.rejectExcess()
	t.results.reviewResults()
	t.rejectPoisonMistakes()
	if next.RestartsClient {
		t.prepareRestart()
	}
	var awaitCommit func()
	if !t.hasFault {
		awaitCommit = t.prepareFirstFault()
	}
	return func() {
		t.report.T.Helper()
		if awaitCommit != nil {
			awaitCommit()
		}
		t.noteStateBefore(next)
	}
}

// noteStateBefore records what the checks need to know about the time before a fault.
func (t *Topic) noteStateBefore(next lifecycle.Fault) {
	t.report.T.Helper()
	t.headStart = nil
	if !t.hasFault {
		t.hasFault = true
		t.eventsAtFault = t.history.Now()
		t.issuedAtFault = history.ID(t.history.Len())
		t.pace.freezeBatchSize()
	}
	t.prepareInstance(next)
	t.prepareTakeover(next)
	if t.appended && next.OfBroker && !t.owners.Faults.AnyActive() {
		t.backlog, t.backlogErr = t.readWithoutAppending(waits.BestEffort)
		if t.backlogErr == nil && t.backlog.Query(check.CountUnhandled) == 0 {
			t.backlog = nil
		}
	}
	if t.history.Query(hasDeliveries) {
		t.owners.Judge.SkipGroup(t.Group)
	}
	// After an unchecked fault, a second delivery of a committed message may still be on its way.
	isCalm := !t.consumerIsDue && !t.owners.Faults.AnyActive()
	t.deployments.isCalm.Store(isCalm && next.RestartsClient)
	t.canReceive.Store(t.owners.Faults.AllowWork())
	if isCalm {
		t.noteConfirmed(next)
		t.noteFloor()
	}
	if !next.OfLinks && !next.OfClient {
		t.reference.isAtRisk.Store(true)
	}
	if t.mayUndoCommits(next) {
		t.history.Append(history.Event{Kind: history.CommitsAtRisk})
		t.isAtRisk.Store(true)
	}
	t.sends.noteFault(t.producerIsDue)
	t.consumerIsDue = true
	t.producerIsDue = true
	t.hasCheckedLoss = false
}

// prepareFirstFault ensures that the clients are running. It returns the wait for the consumer's commit, or nil.
func (t *Topic) prepareFirstFault() (awaitCommit func()) {
	t.report.T.Helper()
	t.prepareProducer()
	if t.feeding {
		t.awaitConsumer()
	}
	if t.history.Len() == 0 && !t.used.Load() {
		return nil
	}
	asOf := t.history.Now()
	topic, err := t.readWithoutAppending(waits.BestEffort)
	if err != nil {
		return nil // The checks read the topic again.
	}
	t.storedAtFault = topic.Census
	t.rejectUnknownHandled(topic)
	if t.history.AcknowledgedSends() > 0 {
		t.rejectUnknownStored(topic)
	}
	if t.appended {
		t.releaseRemovedInSetUp(check.Peek(t.history, asOf, topic.Read.Partitions))
	}
	if !t.history.Query(hasDeliveries) {
		return nil
	}
	t.readMode()
	if t.feeding {
		t.excuseMessagesBeforeStart(topic)
	}
	return t.expectFirstCommit(topic)
}

// prepareInstance records which instances are at work when a fault begins.
func (t *Topic) prepareInstance(next lifecycle.Fault) {
	t.report.T.Helper()
	if next.AddsInstance {
		t.prepareScaleOut()
	}
	t.prepareAbsence(next)
	t.noteMembers()
}

// prepareScaleOut requires the recovery from the earlier faults, because a new instance would hide a stall.
func (t *Topic) prepareScaleOut() {
	t.report.T.Helper()
	switch {
	case !t.owners.Faults.AllowWork() || t.owners.Judge.HasFailures():
	case t.consumerIsDue && t.history.Query(hasDeliveries):
		t.env.Note("the new instance waits for the recovery from the earlier fault")
		t.requireHandledBeforeRestart()
	case t.mustResume():
		t.requireResumption()
	}
}

// prepareRestart requires the recovery from the earlier faults, because a new instance would hide a stall.
func (t *Topic) prepareRestart() {
	t.report.T.Helper()
	hasConsumer := func() bool { return t.history.Query(hasDeliveries) }
	if t.feeding || t.appended {
		t.awaitThat(waits.Start, hasConsumer)
	}
	switch {
	case !t.owners.Faults.AllowWork() || t.owners.Judge.HasFailures():
	case t.consumerIsDue && hasConsumer():
		t.env.Note("the restart waits for the recovery from the earlier fault")
		t.requireHandledBeforeRestart()
	case t.producerIsDue && t.mustResume():
		t.requireResumption()
	}
	if t.spec.CommitsAtClose && hasConsumer() && t.owners.Faults.AllowWork() {
		if topic := t.readNow(); topic != nil {
			t.handledAtStop = t.onlyHandled(topic)
		}
	}
}

// requireHandledBeforeRestart checks the consumer within a budget that the case has not chosen. The budget therefore fits
// the clients' default settings, and begins again with each message that is handled.
func (t *Topic) requireHandledBeforeRestart() {
	t.report.T.Helper()
	t.requireHandled(t.ownAllowance())
}

// ownAllowance returns the budget of a check for which the case has not chosen one.
func (t *Topic) ownAllowance() allowance {
	return allowance{limit: max(t.implicitBudget(), t.scaled(t.traits.Recovery)), isRenewed: true}
}
