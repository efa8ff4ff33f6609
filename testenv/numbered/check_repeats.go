package numbered

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const repeatAdvice = "if the repeats are meant, set Repeats in the topic's Spec"

// judgeRepeats checks that neither the group's position nor the consumer has gone back behind a commit. With
// [Spec.ExactlyOnce], it allows no repeat at all.
func (t *Topic) judgeRepeats(topic *check.Topic) {
	t.report.T.Helper()
	t.env.RecordCount("handled again", len(topic.Select(isRepeated)))
	switch {
	case t.spec.Repeats:
		return
	case t.askedUpTo.Load() > 0:
		t.owners.Judge.NotApplicable(check.ConsumerNoRewind.ID, "after a truncation or a deletion, any consumer may have to go back")
	case t.owners.Case.Client.IsNone && len(t.owners.Leases.ForcedStops()) > 0:
		t.owners.Judge.LeftOut(check.ConsumerNoRewind.ID, "the broker was killed in a graceful stop, so it may have forgotten commits")
	case !t.judgeSetbacks(topic) || !t.judgeRewind(topic):
		return
	}
	if t.spec.ExactlyOnce {
		once := handledOnce()
		if t.backend.HidesDelivered() {
			hasDuplicate := func() bool { return !topic.Holds(once) }
			t.awaitRedeliveries(hasDuplicate)
			t.awaitRedelivered(hasDuplicate)
		}
		t.judgeWith(topic, once, t.signsOfRepeat)
	}
}

func isRepeated(_ *check.View, p check.Placed) bool { return len(p.Deliveries) > 1 }

// handledOnce returns the check of [Spec.ExactlyOnce].
func handledOnce() check.Check {
	once := check.ConsumerNoReplay.Saying("no message is handled twice")
	once.Heading = "handled twice"
	return once
}

func (t *Topic) judgeSetbacks(topic *check.Topic) bool {
	t.report.T.Helper()
	c := check.ConsumerNoStaleCommit
	return t.judgeWith(topic, c, func(topic *check.Topic, _ history.ID) verdict.Signs {
		return t.withHandled(ofSetback(topic.Query(check.Setbacks)))
	})
}

func (t *Topic) judgeRewind(topic *check.Topic) bool {
	t.report.T.Helper()
	c := check.ConsumerNoRewind.Saying("messages that were committed are not handled again")
	c.Heading = "committed, and handled again"
	if t.position() == nil || !slices.ContainsFunc(t.position(), func(offset int64) bool { return offset >= 0 }) {
		c.Heading = "handled well before the fault, and handled again"
	}
	if t.isAtRisk.Load() && !topic.Holds(c) {
		if !t.followsDeliveries() {
			t.owners.Judge.NotChecked(c.ID, "the fault may have undone commits, and "+unfollowed)
			return true
		}
		repeated := topic.Select(isRepeated)
		t.backend.Deliveries().RecordRedeliveries(t.history, repeated)
	}
	return t.judgeWith(topic, c, t.signsOfRewind)
}

// awaitRedeliveries waits until each message delivered so far is acknowledged, a dead letter or past its redelivery time, or
// until a duplicate is found.
func (t *Topic) awaitRedeliveries(hasDuplicate func() bool) {
	t.report.T.Helper()
	counted := t.owners.Leases.Tally()
	var horizon time.Time
	for _, m := range counted.Messages(t.groupName) {
		horizon = tally.Later(horizon, m.Due)
	}
	isDue := func(m tally.Message) bool {
		isOpen := m.Acknowledged.IsZero() && !m.IsForwarded
		return isOpen && !m.Due.After(horizon) && time.Since(m.Due) < t.scaled(waits.Redelivery)
	}
	isSettled := func() bool { return hasDuplicate() || !slices.ContainsFunc(counted.Messages(t.groupName), isDue) }
	t.awaitThat(check.ConsumerLimit, isSettled)
	if !isSettled() {
		t.owners.Reject("ExactlyOnce cannot be checked while redeliveries of unacknowledged messages are due: " +
			"shorten their invisible time")
	}
}

// awaitRedelivered waits until the consumer has finished with each message that has come again so far, or until a duplicate
// is found. The links see such a message before the handler does.
func (t *Topic) awaitRedelivered(hasDuplicate func() bool) {
	t.report.T.Helper()
	began := time.Now()
	hasAny := func(is func(tally.Message) bool) bool {
		return slices.ContainsFunc(t.owners.Leases.Tally().Messages(t.groupName), is)
	}
	isRedelivered := func(m tally.Message) bool { return m.Deliveries > 1 }
	if !hasAny(isRedelivered) {
		return
	}
	isHeld := func(m tally.Message) bool {
		return isRedelivered(m) && m.IsOwed && !m.IsForwarded && !m.Delivered.After(began) && time.Now().Before(m.Due)
	}
	t.awaitThat(check.ConsumerLimit, func() bool { return hasDuplicate() || !hasAny(isHeld) })
	t.awaitThat(waits.Settle, hasDuplicate) // A result may follow its acknowledgement.
}

// steadyRounds is how many further periods must have a repeat before a consumer counts as one that keeps repeating.
const steadyRounds = 2

// requireSteadiness checks that a consumer which has recovered does not keep repeating messages. One period with repeats
// may have a reason, such as a late rebalance or the retry of a batch, so the consumer gets further ones.
func (t *Topic) requireSteadiness(topic *check.Topic, a allowance) {
	t.report.T.Helper()
	if t.spec.Repeats || t.spec.ExactlyOnce || t.owners.Judge.HasFailures() {
		return
	}
	c := check.ConsumerDeliversOnce.Saying("the consumer does not keep handling messages again")
	c.Symptom = evidence.Duplicates
	c.Hint = repeatAdvice
	recovered := t.history.Query(func(s *history.State) int { return s.SteadyAsOf })
	for range steadyRounds {
		if topic.Holds(c) {
			break
		}
		t.history.Append(history.Event{Kind: history.Steady, AsOf: recovered})
		t.feedFor(max(t.scaled(waits.Settle), min(a.limit/(steadyRounds+1), t.scaled(waits.Quiet))))
		topic = t.requireNewRead(a)
		if topic == nil {
			return
		}
	}
	t.judgeWith(topic, c, t.signsOfRepeat)
}
