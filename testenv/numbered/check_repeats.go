package numbered

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

const repeatAdvice = "if the repeats are meant, set Repeats in the topic's Spec"

// judgeRepeats checks that neither the group's position nor the consumer has gone back behind a commit.
func (t *Topic) judgeRepeats(topic *check.Topic) {
	t.report.T.Helper()
	repeated := placedWhere(topic, func(_ *check.View, p check.Placed) bool { return len(p.Deliveries) > 1 })
	t.env.RecordCount("handled again", len(repeated))
	switch {
	case t.spec.Repeats:
		return
	case t.removals.askedUpTo.Load() > 0:
		t.owners.Judge.NotApplicable(check.ConsumerNoRewind.ID, "after a truncation or a deletion, any consumer may have to go back")
	case t.owners.Case.Client.IsNone && len(t.owners.Leases.ForcedStops()) > 0:
		t.owners.Judge.LeftOut(check.ConsumerNoRewind.ID, "the broker was killed in a graceful stop, so it may have forgotten commits")
	case !t.judgeSetbacks(topic) || !t.judgeRewind(topic):
		return
	}
	if t.spec.ExactlyOnce {
		once := handledOnce()
		t.awaitRedeliveries(func() bool { return len(topic.Glance(once).Violations) > 0 })
		t.judgeWith(topic, once, t.signsOfRepeat)
	}
}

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
	suspects := setOf(idsOf(topic.Evaluate(c).Violations))
	if len(suspects) > 0 && t.group.isAtRisk.Load() {
		if requests := t.owners.Leases.Tally().Read(); requests.Unreadable || requests.Forgets {
			t.owners.Judge.NotChecked(c.ID, "the fault may have undone commits, and "+unfollowed)
			return true
		}
		// The history is read first, because the links count a delivery before the handler gets it.
		handled := map[history.ID]int{}
		repeated := placedWhere(topic, func(_ *check.View, p check.Placed) bool {
			handled[p.ID] = len(p.Deliveries)
			return len(p.Deliveries) > 1
		})
		delivered := t.readDeliveries()
		for _, p := range repeated {
			if delivered.of(p).Deliveries >= handled[p.ID] {
				t.noteOnce(history.Redelivered, p.ID, func(r *history.Record) bool { return r.Redelivered })
			}
		}
	}
	return t.judgeWith(topic, c, t.signsOfRewind)
}

// redeliveryDelay is how long a broker may take to redeliver a message whose invisible time has expired.
const redeliveryDelay = 10 * time.Second

// awaitRedeliveries waits until each message delivered so far is acknowledged or past its redelivery time, or until a
// duplicate is found.
func (t *Topic) awaitRedeliveries(hasDuplicate func() bool) {
	t.report.T.Helper()
	counted := t.owners.Leases.Tally()
	if !t.backend.store.HidesDelivered() {
		return
	}
	var horizon time.Time
	for _, m := range counted.Messages(t.groupName) {
		horizon = tally.Later(horizon, m.Due)
	}
	isDue := func(m tally.Message) bool {
		return m.Acknowledged.IsZero() && !m.Due.After(horizon) && time.Since(m.Due) < t.scaled(redeliveryDelay)
	}
	isSettled := func() bool { return hasDuplicate() || !slices.ContainsFunc(counted.Messages(t.groupName), isDue) }
	t.await(t.scaled(check.ConsumerLimit), isSettled)
	if !isSettled() {
		t.owners.Reject("ExactlyOnce cannot be checked while redeliveries of unacknowledged messages are due: " +
			"shorten their invisible time")
	}
}
