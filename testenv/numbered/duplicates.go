package numbered

import (
	"errors"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
)

func (t *Topic) judgeDuplicates(topic *check.Topic) {
	t.report.T.Helper()
	t.group.judgedRepeats = t.group.repeats.Load()
	t.env.RecordCount("handled again", countStored(topic, func(p check.Placed) bool { return len(p.Deliveries) > 1 }))
	if t.spec.Repeats {
		return
	}
	passed := t.judgePosition(topic)
	if !passed || !t.spec.ExactlyOnce {
		return
	}
	once := check.ConsumerNoReplay.Saying("no message is handled twice")
	once.Heading = "handled twice"
	hasDuplicate := func() bool { return len(topic.Evaluate(once).Violations) > 0 }
	if err := t.awaitRedeliveries(hasDuplicate); err != nil {
		once = once.At(check.Advisory).Saying("the case outlasts the redeliveries that are due")
		once.Symptom = evidence.Violation
		t.report.Conclude(once, judge.Unexplained("the case has ended before their delivery", err))
		return
	}
	t.judgeWith(topic, once, t.signsOfRepeat)
}

// redeliveryDelay is how long a broker may take to redeliver a message whose invisible time has expired.
const redeliveryDelay = 10 * time.Second

// awaitRedeliveries waits until each message delivered so far is acknowledged or past its redelivery time, or until a
// duplicate is found. It returns an error if redeliveries are still pending at the time limit.
func (t *Topic) awaitRedeliveries(hasDuplicate func() bool) error {
	owners := hooks.Of(t.env)
	switch {
	case !t.backend.hidesDelivered():
		return nil
	case owners.Leases.Tally().Read().Unreadable:
		return errors.New("the links cannot see which messages are still unacknowledged")
	}
	var horizon time.Time
	for _, m := range owners.Leases.Tally().Messages(t.Group) {
		horizon = tally.Later(horizon, m.Due)
	}
	isDue := func(m tally.Message) bool {
		return m.Acknowledged.IsZero() && !m.Due.After(horizon) && time.Since(m.Due) < owners.Settings.Scaled(redeliveryDelay)
	}
	isSettled := func() bool {
		return hasDuplicate() || !slices.ContainsFunc(owners.Leases.Tally().Messages(t.Group), isDue)
	}
	t.await(owners.Settings.Scaled(check.ConsumerLimit), isSettled)
	if !isSettled() {
		return errors.New("redeliveries of unacknowledged messages are still due; shorten their invisible time")
	}
	return nil
}
