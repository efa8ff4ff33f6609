package numbered

import (
	"slices"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// explainer is the third layer of a topic. It tells why a rule has failed.
type explainer struct {
	recorder
	// elsewhere has the messages that have a copy from which the consumer may still handle them.
	elsewhere sync.Map
}

// facts gathers the input of the rules of blame. Without a read of the topic, it has nothing about single messages.
func (ex *explainer) facts(topic *check.Topic) facts {
	owners := ex.owners
	f := facts{traits: ex.traits, group: ex.groupName, hides: ex.backend.HidesDelivered()}
	f.isUndisturbed = !owners.Faults.AnyActive() && owners.Faults.AreKnown()
	f.requests, f.window = owners.Judge.Requests()
	if topic == nil {
		return f
	}
	counted := owners.Leases.Tally()
	f.dispatched = ex.backend.Deliveries()
	f.usesRetries = counted.SentTo(ex.name+"-"+ex.groupName+"-RETRY") > 0
	f.partitions = make([]partitionFacts, len(topic.Read.Partitions))
	for n, records := range topic.Read.Partitions {
		p := &f.partitions[n]
		p.demand = counted.Demand(ex.groupName, tally.Partition{Topic: ex.name, Number: int64(n)})
		p.source = ex.backend.Source(n)
		if len(records) > 0 {
			p.start = records[0].Offset
		}
	}
	f.firstGone = topic.Query(firstGone)
	f.lastStored = seq.Map(f.requests.Deletions, func(d tally.Deletion) (last history.ID) {
		for e := range ex.history.EventsOf(history.Acknowledged) {
			if ex.began.Add(e.At).Before(d.Recreated) {
				last = max(last, e.First+history.ID(e.N-1))
			}
		}
		return last
	})
	return f
}

func firstGone(v *check.View) history.ID {
	for id := range v.All().IDs() {
		if outcome, _ := v.Outcome(id); v.Copies(id) == 0 && (outcome == history.Acknowledged || v.Record(id).Handled > 0) {
			return id
		}
	}
	return 0
}

func (ex *explainer) signsOfRepeat(topic *check.Topic, id history.ID) (s verdict.Signs) {
	// The history is read first, because the links count a delivery before the handler gets it.
	handled := ex.history.Query(func(s *history.State) int { return len(s.Record(id).Deliveries) })
	if copies := topic.Select(func(_ *check.View, p check.Placed) bool { return p.ID == id }); len(copies) == 1 {
		s = ex.facts(topic).ofRepeat(copies[0], handled)
	}
	return ex.withHandled(ex.aboutMessage(s, topic, id))
}

// findOvertaken returns a message that was handled too early, and the earlier ones of its partition that were handled after it.
func findOvertaken(topic *check.Topic, id history.ID) (early check.Placed, overtaken []check.Placed) {
	later := topic.Select(func(v *check.View, p check.Placed) bool {
		return len(p.Deliveries) > 0 && p.Deliveries[0].At >= v.Record(id).Deliveries[0].At
	})
	i := slices.IndexFunc(later, func(p check.Placed) bool { return p.ID == id })
	return later[i], seq.Filter(later[:i], func(p check.Placed) bool { return p.Partition == later[i].Partition })
}

func (ex *explainer) signsOfOrder(topic *check.Topic, id history.ID) verdict.Signs {
	early, overtaken := findOvertaken(topic, id)
	s := ex.aboutMessage(ex.facts(topic).ofOrder(early, overtaken), topic, id)
	handled := topic.Select(func(_ *check.View, p check.Placed) bool {
		return p.Partition == early.Partition && p.Handled > 0
	})
	s.Handled = describeArrivals(handled, id)
	return s
}

// judgeWith is like the reporter's Judge, and adds the evidence about the first violation.
func (ex *explainer) judgeWith(topic *check.Topic, c check.Check, signs func(*check.Topic, history.ID) verdict.Signs) bool {
	ex.report.T.Helper()
	result := topic.Evaluate(c)
	err := ex.report.Describe(result)
	if err != nil {
		seen := signs(topic, result.Violations[0].ID)
		seen.CaseOmission = seen.ClientAct // Without a client under test, such an act still clears the broker.
		err = judge.WithSigns(seen, ex.tell(topic, result.Violations[0].ID, err))
		c.Hint = ex.adviseOnRepeats(c)
	}
	return ex.report.ConcludeWithResult(c, &result, err)
}

// signsOfRemoval returns the evidence about unhandled messages that have left the topic.
func (ex *explainer) signsOfRemoval(gone []check.Violation) verdict.Signs {
	messages := idsOf(gone)
	signs := verdict.Signs{Unexplained: ex.causeOfRemoval()}
	if id := seq.Find(messages, ex.watchReceived()); id != 0 && !ex.isDiscarded(id) && ex.mayCompact() {
		signs = unhandled(check.Placed{ID: id})
	}
	signs.Handled = ex.describeHandled(messages)
	return signs
}
