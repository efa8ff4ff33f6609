package numbered

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// shareLimit is how long an instance gets to receive its share of the messages. It covers both rounds of a cooperative
// rebalance.
const shareLimit = 20 * time.Second

// instances follows the instances of the services that use a topic. Apart from handlers, it belongs to the
// test's goroutine.
type instances struct {
	// away has the instances that a fault has hit, until they are seen to have returned.
	away []absence
	// members is how many instances have to be in the group after the latest fault, or zero.
	members int
	// settledAt is when a check has last waited for the group to settle.
	settledAt time.Time
	// handlers has the origin of each service that is known to have called Handled.
	handlers sync.Map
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
	isForConsumer := t.supply.feeding || t.supply.appended || t.history.Query(hasDeliveries)
	if instance == nil || !isForConsumer {
		return
	}
	counted := t.owners.Leases.Tally()
	isAtWork := func() bool {
		// Without a feed, another instance may have drained the topic.
		asks := !t.supply.feeding && instance.ClientCounts().Transfers > 0
		mayWork := instance.ClientCounts().Connected > 0 && counted.Read().Unreadable
		return asks || mayWork || counted.MessagesOfInstance(next.Instance) > 0
	}
	t.await(t.scaled(shareLimit), isAtWork)
	if instance.ClientCounts().Connected == 0 {
		t.owners.Reject("instance %d has not connected, so its fault would prove nothing: start an instance of the service "+
			"with the addresses of NewInstance before the fault", next.Instance)
	}
	if !isAtWork() {
		t.owners.Reject("instance %d has got no message of %q, so its fault would prove nothing: call Feed, and set Partitions "+
			"in the topic's Spec to at least the number of instances", next.Instance, t.name)
	}
	var members atomic.Int64
	t.withReference(func(context.Context) error {
		n, err := t.countConsumers()
		members.Store(int64(n))
		return err
	})
	t.away = append(t.away, absence{instance, len(t.owners.Faults.All()), int(members.Load())})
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
		t.await(t.scaled(judge.MeetLimit), works)
		t.env.Note("instance %d has returned%s", number, seq.When(!works(), ", and gets no messages, like a standby"))
	}
}

func (t *Topic) requireReturn(a absence, limit time.Duration) bool {
	t.report.T.Helper()
	ended := t.owners.Faults.All()[a.fault].Ended
	c := check.ConsumerResumes.Saying(fmt.Sprintf("instance %d returns to its group", a.instance.Instance()))
	c.Symptom = evidence.Stall
	defer t.owners.Record.Announce(c.Text)()
	var latest atomic.Pointer[string] // It says what the instance has not done yet, or is empty.
	latest.Store(new("has exchanged nothing with the broker since its fault ended"))
	read := func(context.Context) error {
		if a.instance.Traffic().Exchanged <= ended {
			return nil
		}
		n, err := t.countConsumers()
		if err == nil {
			absent := fmt.Sprintf("has not rejoined its group, which has %d of its %d members", n, a.members)
			latest.Store(new(seq.When(n < a.members, absent)))
		}
		return err
	}
	// The first return counts. A later reading may find the group in another rebalance.
	t.await(limit, func() bool { return read(t.env.Context()) == nil && *latest.Load() == "" })
	if *latest.Load() != "" { // The latest request may have failed, which says nothing about the instance.
		t.withReference(read)
	}
	why := *latest.Load()
	if why == "" {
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
	t.await(t.scaled(shareLimit), func() bool { return !isAlone() })
	if isAlone() {
		t.owners.Reject("the group %q has one member, so no other can take over while %s: start a second consumer before the fault, "+
			"or give the fault a duration with For", t.groupName, next.Name)
	}
}
