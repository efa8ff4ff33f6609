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
	*base
	phase      *phase
	brokerView *brokerView
	waiter     *waiter
	reader     *reader
	supply     *supply
	group      *group
	results    *results
	blame      *blame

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
func (in *instances) prepareAbsence(next lifecycle.Fault) {
	in.report.T.Helper()
	instance := seq.Find(in.nodes.Instances(), func(s *lease.Selection) bool { return s.Instance() == next.Instance })
	isForConsumer := in.supply.feeding || in.supply.appended || in.history.Query(hasDeliveries)
	if instance == nil || !isForConsumer {
		return
	}
	counted := in.owners.Leases.Tally()
	isAtWork := func() bool {
		// Without a feed, another instance may have drained the topic.
		asks := !in.supply.feeding && instance.ClientCounts().Transfers > 0
		mayWork := instance.ClientCounts().Connected > 0 && counted.Read().Unreadable
		return asks || mayWork || counted.MessagesOfInstance(next.Instance) > 0
	}
	in.waiter.await(in.scaled(shareLimit), isAtWork)
	if instance.ClientCounts().Connected == 0 {
		in.owners.Reject("instance %d has not connected, so its fault would prove nothing: start an instance of the service "+
			"with the addresses of NewInstance before the fault", next.Instance)
	}
	if !isAtWork() {
		in.owners.Reject("instance %d has got no message of %q, so its fault would prove nothing: call Feed, and set Partitions "+
			"in the topic's Spec to at least the number of instances", next.Instance, in.name)
	}
	var members atomic.Int64
	in.reader.withReference(func(context.Context) error {
		n, err := in.brokerView.countConsumers()
		members.Store(int64(n))
		return err
	})
	in.away = append(in.away, absence{instance, len(in.owners.Faults.All()), int(members.Load())})
}

// requireReturns checks that each instance whose fault is over has returned to the group, because the others would hide its
// stall. It then waits until the instance works again, so that the later checks see what it does on its return.
func (in *instances) requireReturns(limit time.Duration) {
	in.report.T.Helper()
	if len(in.away) == 0 || in.owners.Faults.AnyActive() {
		return
	}
	defer in.supply.startFeed()()
	away := in.away
	in.away = nil
	for _, a := range away {
		if !in.requireReturn(a, limit) {
			return
		}
		number := a.instance.Instance()
		counted := in.owners.Leases.Tally()
		before := counted.MessagesOfInstance(number)
		works := func() bool { return counted.MessagesOfInstance(number) > before }
		in.waiter.await(in.scaled(judge.MeetLimit), works)
		in.env.Note("instance %d has returned%s", number, seq.When(!works(), ", and gets no messages, like a standby"))
	}
}

func (in *instances) requireReturn(a absence, limit time.Duration) bool {
	in.report.T.Helper()
	ended := in.owners.Faults.All()[a.fault].Ended
	c := check.ConsumerResumes.Saying(fmt.Sprintf("instance %d returns to its group", a.instance.Instance()))
	c.Symptom = evidence.Stall
	defer in.owners.Record.Announce(c.Text)()
	var latest atomic.Pointer[string] // It says what the instance has not done yet, or is empty.
	latest.Store(new("has exchanged nothing with the broker since its fault ended"))
	read := func(context.Context) error {
		if a.instance.Traffic().Exchanged <= ended {
			return nil
		}
		n, err := in.brokerView.countConsumers()
		if err == nil {
			absent := fmt.Sprintf("has not rejoined its group, which has %d of its %d members", n, a.members)
			latest.Store(new(seq.When(n < a.members, absent)))
		}
		return err
	}
	// The first return counts. A later reading may find the group in another rebalance.
	in.waiter.await(limit, func() bool { return read(in.env.Context()) == nil && *latest.Load() == "" })
	if *latest.Load() != "" { // The latest request may have failed, which says nothing about the instance.
		in.reader.withReference(read)
	}
	why := *latest.Load()
	if why == "" {
		return in.report.Conclude(c, nil)
	}
	defer in.reader.takeWitness()()
	return in.report.Conclude(c, judge.WithSigns(omission("it %s", why), fmt.Errorf("after %v, it %s", limit, why)))
}
