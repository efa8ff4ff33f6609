package numbered

import (
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// instances follows the instances of the services that use a topic. It belongs to the test's goroutine.
type instances struct {
	// away has the instances that a fault has hit, until they are seen to have returned.
	away []absence
	// members is how many instances have to be in the group after the latest fault, or zero.
	members int
	// settledAt is when a check has last waited for the group to settle.
	settledAt time.Time
}

type absence struct {
	instance *lease.Selection
	// fault is the index of the injection, and members the size of the group before it.
	fault, members int
}

// prepareAbsence ensures that the instance which a fault is about to hit has work for another one to take over.
func (t *Topic) prepareAbsence(next lifecycle.Fault) {
	t.report.T.Helper()
	instance := seq.Find(t.nodes.Instances(), func(s *lease.Selection) bool { return s.Instance() == next.Instance })
	isForConsumer := t.feeding || t.appended || t.history.Query(hasDeliveries)
	if instance == nil || !isForConsumer {
		return
	}
	counted := t.owners.Leases.Tally()
	isAtWork := func() bool {
		// Without a feed, another instance may have drained the topic.
		asks := !t.feeding && instance.ClientCounts().Transfers > 0
		mayWork := instance.ClientCounts().Connected > 0 && counted.Read().Unreadable
		return asks || mayWork || counted.MessagesOfInstance(next.Instance) > 0
	}
	t.awaitThat(waits.Share, isAtWork)
	if instance.ClientCounts().Connected == 0 {
		t.owners.Reject("instance %d has not connected, so its fault would prove nothing: start an instance of the service "+
			"with the addresses of NewInstance before the fault", next.Instance)
	}
	if !isAtWork() {
		t.owners.Reject("instance %d has got no message of %q, so its fault would prove nothing: call Feed, and set Partitions "+
			"in the topic's Spec to at least the number of instances", next.Instance, t.name)
	}
	t.away = append(t.away, absence{instance, len(t.owners.Faults.All()), t.requireGroup(t.began).Listed})
}

// requireReturns checks that each instance whose fault is over has returned to the group, because the others would hide its
// stall. It then waits until the instance works again, so that the later checks see what it does on its return.
func (t *Topic) requireReturns(limit time.Duration) {
	t.report.T.Helper()
	if len(t.away) == 0 || t.owners.Faults.AnyActive() {
		return
	}
	defer t.startFeed()()
	away := t.away
	t.away = nil
	for _, a := range away {
		if !t.requireReturn(a, limit) {
			return
		}
		number := a.instance.Instance()
		counted := t.owners.Leases.Tally()
		before := counted.MessagesOfInstance(number)
		works := func() bool { return counted.MessagesOfInstance(number) > before }
		t.awaitThat(judge.MeetLimit, works)
		t.env.Note("instance %d has returned%s", number, seq.When(!works(), ", and gets no messages, like a standby"))
	}
}

func (t *Topic) requireReturn(a absence, limit time.Duration) bool {
	t.report.T.Helper()
	ended := t.owners.Faults.All()[a.fault].Ended
	c := check.ConsumerResumes.Saying(fmt.Sprintf("instance %d returns to its group", a.instance.Instance()))
	c.Symptom = evidence.Stall
	defer t.owners.Record.Announce(c.Text)()
	hasExchanged := func() bool { return a.instance.Traffic().Exchanged > ended }
	// The first return counts. A later reading may find the group in another rebalance.
	_, hasReturned := t.await(goal{budget: limit, holds: func() bool {
		n, err := t.countConsumers()
		return hasExchanged() && err == nil && n >= a.members
	}})
	why := "has exchanged nothing with the broker since its fault ended"
	if !hasReturned && hasExchanged() { // The latest request may have failed, which says nothing about the instance.
		n := t.requireGroup(t.began).Listed
		hasReturned = n >= a.members
		why = fmt.Sprintf("has not rejoined its group, which has %d of its %d members", n, a.members)
	}
	if hasReturned {
		return t.report.Conclude(c, nil)
	}
	defer t.takeWitness()()
	return t.report.Conclude(c, judge.WithSigns(omission("it %s", why), fmt.Errorf("after %v, it %s", limit, why)))
}

// prepareTakeover ensures that the group has a member to take over from a program that stays paused. Otherwise a correct
// service would be blamed for a stall, or a program that has not joined yet would be paused in vain.
func (t *Topic) prepareTakeover(next lifecycle.Fault) {
	t.report.T.Helper()
	if !next.PausesClient() || !next.Avoidable || !next.Lasting || !t.history.Query(hasDeliveries) {
		return
	}
	isAlone := func() bool {
		n, err := t.countConsumers()
		return n == 1 && err == nil
	}
	t.awaitThat(waits.Share, func() bool { return !isAlone() })
	if isAlone() {
		t.owners.Reject("the group %q has one member, so no other can take over while %s: start a second consumer before the fault, "+
			"or give the fault a duration with For", t.groupName, next.Name)
	}
}
