package numbered

import (
	"math"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
)

// beforeFault prepares the topic for a fault. It appends nothing, because a bug may need a quiet topic or an old commit.
func (t *Topic) beforeFault(next lifecycle.Fault) (finish func()) {
	t.report.T.Helper()
	t.rejectExcess()
	t.reviewResults()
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
		t.backlog, t.backlogErr = t.readWithoutAppending(bestEffortLimit)
		if t.backlogErr == nil && countStored(t.backlog, isUnhandled) == 0 {
			t.backlog = nil
		}
	}
	if t.history.Query(hasDeliveries) {
		t.owners.Judge.SkipGroup(t.Group)
	}
	// After an unchecked fault, a second delivery of a committed message may still be on its way.
	isCalm := !t.coverage.consumerIsDue && !t.owners.Faults.AnyActive()
	t.deployments.isCalm.Store(isCalm && next.RestartsClient)
	t.deployments.canReceive.Store(t.owners.Faults.AllowWork())
	if isCalm {
		t.noteFloor()
	}
	if !next.OfLinks && !next.OfClient {
		t.messages.isAtRisk.Store(true)
	}
	if next.IsOpaque() || next.MayForget && !t.backend.promises.KeepsCommits {
		t.history.Append(history.Event{Kind: history.CommitsAtRisk})
		t.group.isAtRisk.Store(true)
	}
	t.sends.noteFault(t.callers.hasCallUpTo(math.MaxInt64), t.coverage.producerIsDue)
	t.coverage.consumerIsDue = true
	t.coverage.producerIsDue = true
	t.coverage.hasCheckedLoss = false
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
	topic, err := t.readWithoutAppending(bestEffortLimit)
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
	t.noteSubscriptionType()
	if t.feeding {
		t.excuseMessagesBeforeStart(topic)
	}
	return t.expectFirstCommit(topic)
}

// excuseMessagesBeforeStart allows a consumer to begin at the end of each partition, as many do by default.
func (t *Topic) excuseMessagesBeforeStart(topic *check.Topic) {
	if topic == nil {
		return
	}
	started := map[int]bool{}
	for p := range t.backend.partitions { // The message with which the consumer began may have left the topic.
		first := t.pace.firstHandled(p)
		records := topic.Read.Partitions[p]
		started[p] = first != 0 && len(records) > 0 && first < records[0].ID
	}
	t.release(check.ConsumerStarts, beforeStart, idsOf(topic.Query(func(v *check.View) []check.Violation {
		return v.Where(func(p check.Placed) bool {
			started[p.Partition] = started[p.Partition] || len(p.Deliveries) > 0
			return !started[p.Partition] && p.Handled == 0
		})
	})))
}
