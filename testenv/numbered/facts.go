package numbered

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// facts gathers the input of the rules of blame. Without a read of the topic, it has nothing about single messages.
func (t *Topic) facts(topic *check.Topic) facts {
	owners := t.owners
	f := facts{kind: t.backend.kind, group: t.Group, hides: t.backend.store.HidesDelivered()}
	f.isUndisturbed = !owners.Faults.AnyActive() && owners.Faults.AreKnown()
	f.requests, f.window = owners.Judge.Requests()
	if topic == nil {
		return f
	}
	counted := owners.Leases.Tally()
	f.dispatched = t.dispatched()
	f.usesRetries = counted.SentTo(t.Name+"-"+t.Group+"-RETRY") > 0
	f.partitions = make([]partitionFacts, len(topic.Read.Partitions))
	for n, records := range topic.Read.Partitions {
		p := &f.partitions[n]
		p.demand = counted.Demand(t.Group, tally.Partition{Topic: t.Name, Number: int64(n)})
		if f.kind == onPulsar {
			p.source = t.sourceOf(n)
		}
		if len(records) > 0 {
			p.start = records[0].Offset
		}
	}
	f.firstGone = topic.Query(firstGone)
	f.lastStored = seq.Map(f.requests.Deletions, func(d tally.Deletion) (last history.ID) {
		for e := range t.history.EventsOf(history.Acknowledged) {
			if t.began.Add(e.At).Before(d.Recreated) {
				last = max(last, e.First+history.ID(e.N-1))
			}
		}
		return last
	})
	return f
}

func (t *Topic) dispatched() map[int64]tally.Message {
	all := map[int64]tally.Message{}
	messages := t.owners.Leases.Tally().Messages(t.Group)
	if t.backend.kind == onRocketMQ { // The group's other topics have messages with the same numbers.
		messages = t.owners.Leases.Tally().MessagesOf(t.sourceOf(0))
	}
	for _, m := range messages {
		if m.Body != nil {
			m.ID = int64(t.find(t.form.Value(m.Body)))
		}
		m.Deliveries += all[m.ID].Deliveries
		all[m.ID] = m
	}
	return all
}

func firstGone(v *check.View) history.ID {
	for id := range v.All().IDs() {
		if outcome, _ := v.Outcome(id); v.Copies(id) == 0 && (outcome == history.Acknowledged || v.Record(id).Handled > 0) {
			return id
		}
	}
	return 0
}

func (t *Topic) signsOfRepeat(topic *check.Topic, id history.ID) (s verdict.Signs) {
	// The history is read first, because the links count a delivery before the handler gets it.
	handled := t.history.Query(func(s *history.State) int { return len(s.Record(id).Deliveries) })
	if copies := placedWhere(topic, func(_ *check.View, p check.Placed) bool { return p.ID == id }); len(copies) == 1 {
		s = t.facts(topic).ofRepeat(copies[0], handled)
	}
	return t.withHandled(t.aboutMessage(s, topic, id))
}

func (t *Topic) signsOfOrder(topic *check.Topic, id history.ID) verdict.Signs {
	later := placedWhere(topic, func(v *check.View, p check.Placed) bool {
		return len(p.Deliveries) > 0 && p.Deliveries[0].At >= v.Record(id).Deliveries[0].At
	})
	i := slices.IndexFunc(later, func(p check.Placed) bool { return p.ID == id })
	overtaken := seq.Filter(later[:i], func(p check.Placed) bool { return p.Partition == later[i].Partition })
	s := t.aboutMessage(t.facts(topic).ofOrder(later[i], overtaken), topic, id)
	handled := placedWhere(topic, func(_ *check.View, p check.Placed) bool {
		return p.Partition == later[i].Partition && p.Handled > 0
	})
	s.Handled = describeArrivals(handled, id)
	return s
}

// awaitSigns returns the first evidence that a rule finds within settleFor. Sends in flight can hide a difference
// between two counts, but they do not last.
func (t *Topic) awaitSigns(rule func(*tally.Tally) verdict.Signs) verdict.Signs {
	counted := t.owners.Leases.Tally()
	var found atomic.Pointer[verdict.Signs]
	found.Store(new(verdict.Signs))
	t.await(settleFor, func() bool {
		found.Store(new(rule(counted)))
		return *found.Load() != verdict.Signs{}
	})
	return *found.Load()
}

func (t *Topic) signsOfLostSends(checked, missing int) verdict.Signs {
	return t.awaitSigns(func(counted *tally.Tally) verdict.Signs {
		// The producer's count is read first, because the links count a confirmation before the client receives it.
		reported := t.sends.read().acknowledged
		return facts{requests: counted.Read(), onlyQueues: t.spec.OnlyQueues}.ofLostSends(reported, int64(checked), int64(missing))
	})
}

func (t *Topic) signsOfRepeatedSends(*check.Topic, history.ID) verdict.Signs {
	return t.awaitSigns(func(counted *tally.Tally) verdict.Signs {
		sent := counted.SentTo(t.Name) // This count is read first, because a message is queued before it is sent.
		return facts{requests: counted.Read()}.ofRepeatedSends(t.sends.read().queued, sent)
	})
}

// watchProducer returns a function with the evidence against a producer that has stopped sending. Any goroutine may call
// it.
func (t *Topic) watchProducer() func() verdict.Signs {
	counted := t.owners.Leases.Tally()
	atStart := t.facts(nil)
	hasReconnected := t.hasReconnected()
	return func() verdict.Signs {
		f := atStart
		f.requests = counted.Read()
		f.window.Now = time.Now()
		f.awaitsReceipt = counted.AwaitsReceipt()
		return f.ofStoppedProducer(hasReconnected)
	}
}

// judgeWith is like the reporter's Judge, and adds the evidence about the first violation.
func (t *Topic) judgeWith(topic *check.Topic, c check.Check, signs func(*check.Topic, history.ID) verdict.Signs) bool {
	t.report.T.Helper()
	result := topic.Evaluate(c)
	err := t.report.Describe(result)
	if err != nil {
		seen := signs(topic, result.Violations[0].ID)
		seen.CaseOmission = seen.ClientAct // Without a client under test, such an act still clears the broker.
		err = judge.WithSigns(seen, err)
	}
	return t.report.ConcludeWithResult(c, &result, err)
}

// hasReconnected reports whether the latest fault has closed the client's connections. The broker then redelivers every
// message whose acknowledgement was lost, so a correct consumer leaves no gap.
func (t *Topic) hasReconnected() bool {
	i := t.owners.Faults.Recovering()
	if i == nil || i.Read == nil {
		return false
	}
	o := i.Observe()
	hitsAllNodes := o.HitsNodes && !o.SparesNodes
	hasLostConnections := o.Now.Hit.Lost > o.Start.Hit.Lost // Hit counts the connections to the fault's target nodes.
	return hitsAllNodes && hasLostConnections
}
