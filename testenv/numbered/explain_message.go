package numbered

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
)

// step is something that has happened to a message.
type step struct {
	at   time.Time
	what string
}

const sentStep, deliveredStep = "sent", "delivered"

// maxSteps bounds the line "message". It keeps the first steps and the last one.
const maxSteps = 7

// aboutMessage adds the line "message", the history of a failure's first message, and its partition. It does
// nothing unless the read has that message.
func (ex *explainer) aboutMessage(s verdict.Signs, topic *check.Topic, id history.ID) verdict.Signs {
	if topic == nil {
		return s
	}
	copies := topic.Select(func(_ *check.View, p check.Placed) bool { return p.ID == id })
	if len(copies) == 0 {
		return s
	}
	m := copies[0]
	s.Topic = ex.name
	s.Number = ex.numberOf(id)
	s.Partition = strconv.Itoa(m.Partition)
	f := ex.facts(topic)
	steps := slices.Concat(f.stepsOf(m), ex.stepsOfPulls(m), ex.stepsOfShot(id))
	for e := range ex.history.EventsOf(history.Sent, history.Handled) {
		switch {
		case id < e.First || int(id-e.First) >= e.N:
		case e.Kind == history.Sent:
			s.Sent = ex.began.Add(e.At)
			steps = append(steps, step{s.Sent, sentStep})
		default:
			steps = append(steps, step{ex.began.Add(e.At), "handled"})
		}
	}
	steps = append(steps, ex.stepsOfPosition(m)...)
	s.Message = ex.fullName(id) + " " + describeSteps(steps, ex.owners.Record.Timeline().Started())
	if f.isUndelivered(m) {
		s.Message += "; the links have seen no delivery of it"
	}
	for _, clause := range ex.describeCopies(copies[1:], ex.readRetries()[id]) {
		s.Message += "; " + clause
	}
	return s
}

// fullName returns the name of a message with the number that the service has seen, for which a user can search its logs.
func (ex *explainer) fullName(id history.ID) string {
	return report.NumberOf(id) + " (" + ex.wireNumber(id) + ")"
}

// isUndelivered reports whether the links have followed the deliveries to a Pulsar subscription, and none had a message.
func (f facts) isUndelivered(m check.Placed) bool {
	isTracked := f.traits.Pushes && !f.dispatched.IsEmpty() && !f.requests.Unreadable && !f.requests.Forgets
	return isTracked && f.dispatched.Of(m).Deliveries == 0
}

// stepsOf returns what the links have seen of a message. It is empty if they cannot attribute that to the group.
func (f facts) stepsOf(m check.Placed) (steps []step) {
	trail := f.ownTrail(m)
	if f.isFetched() {
		if trail.Deliveries == 0 && trail.To == 0 {
			return nil
		}
		return stepsOfFetches(f.partitions[m.Partition].demand, m.Offset)
	}
	if trail.Deliveries == 0 {
		return nil
	}
	got := f.dispatched.Of(m)
	steps = stepsOfDeliveries(got)
	switch {
	case !got.Acknowledged.IsZero():
		steps = append(steps, step{got.Acknowledged, "acknowledged"})
	case f.traits.Pushes && f.requests.Resumed.After(got.Delivered) && len(f.requests.Groups) == 1:
		steps = append(steps, step{f.requests.Resumed, "a SUBSCRIBE or a request for redelivery"})
	}
	return steps
}

// stepsOfDeliveries returns a step for each delivery of a message, or one for all if their times are not known.
func stepsOfDeliveries(m tally.Message) []step {
	switch {
	case m.Deliveries == 1:
		return []step{{m.Delivered, "delivered"}}
	case m.Deliveries != len(m.Times):
		return []step{{m.Delivered, fmt.Sprintf("delivered %d times, once", m.Deliveries)}}
	}
	steps := []step{{m.Times[0], "delivered"}}
	for _, at := range m.Times[1:] {
		steps = append(steps, step{at, "delivered again"})
	}
	return steps
}

// stepsOfFetches returns the deliveries of an offset, and the fetches that have jumped over it in either direction.
func stepsOfFetches(d tally.Demand, offset int64) (steps []step) {
	for _, batch := range d.Batches {
		if batch.From <= offset && offset < batch.To {
			steps = append(steps, step{batch.Began, "delivered"})
		}
	}
	for i, r := range d.Runs {
		if i > 0 && r.IsAsked && (d.Runs[i-1].To <= offset) != (r.From <= offset) {
			steps = append(steps, step{r.Began, fmt.Sprintf("a fetch from offset %d", r.From)})
		}
	}
	return steps
}

// stepsOfPosition returns the readings at which the group's position had passed a message, or had gone back behind it.
func (ex *explainer) stepsOfPosition(m check.Placed) (steps []step) {
	format := ex.history.Promises().Position
	isCommitted := false
	for r := range ex.history.EventsOf(history.Committed) {
		position := r.Offsets[m.Partition]
		switch {
		case position < 0, m.Below(r.Offsets) == isCommitted:
			continue
		case isCommitted:
			steps = append(steps, step{ex.began.Add(r.At), "position back to " + format(position)})
		default:
			steps = append(steps, step{ex.began.Add(r.At), "position moved to " + format(position)})
		}
		isCommitted = !isCommitted
	}
	return steps
}

// describeSteps lists steps in order, on the clock that began at origin.
func describeSteps(steps []step, origin time.Time) string {
	slices.SortStableFunc(steps, func(a, b step) int { return a.at.Compare(b.at) })
	// The harness may record its own send only after the consumer has got the message.
	if i := slices.IndexFunc(steps, func(s step) bool { return s.what == sentStep }); i > 0 {
		steps = slices.Delete(steps, i, i+1)
	}
	var parts []string
	for _, s := range steps {
		parts = append(parts, s.what+" at "+evidence.Seconds(s.at.Sub(origin).Milliseconds()))
	}
	if omitted := len(parts) - maxSteps; omitted > 1 {
		parts = slices.Replace(parts, maxSteps-1, len(parts)-1, fmt.Sprintf("%d more events", omitted))
	}
	return strings.Join(parts, "; ")
}

// citedFirst orders missing messages so that the first is the one which the evidence cites. It moves whole partitions: the
// first one that meets the earliest condition, and then the others by their oldest message.
func citedFirst(missing []check.Placed, conditions ...func(partition []check.Placed) bool) []check.Placed {
	partitions := seq.Group(missing, partitionOf)
	slices.SortFunc(partitions, func(a, b []check.Placed) int { return cmp.Compare(a[0].ID, b[0].ID) })
	for _, isCited := range conditions {
		if i := slices.IndexFunc(partitions, isCited); i >= 0 {
			return slices.Concat(slices.Concat(partitions[i:i+1], partitions[:i], partitions[i+1:])...)
		}
	}
	return slices.Concat(partitions...)
}

// decides returns a condition for [citedFirst]: that a rule cites a partition. An act outweighs an unhandled message.
func decides(rule func([]check.Placed) verdict.Signs, missing []check.Placed) func([]check.Placed) bool {
	hasAct := rule(missing).ClientAct != ""
	return func(partition []check.Placed) bool {
		s := rule(partition)
		return s.ClientAct != "" || !hasAct && s == unhandled(partition[0])
	}
}

// startingWith returns a copy of violations in which that of a message comes first.
func startingWith(violations []check.Violation, id history.ID) []check.Violation {
	isFirst := func(v check.Violation) bool { return v.ID == id }
	return append(seq.Filter(violations, isFirst), slices.DeleteFunc(slices.Clone(violations), isFirst)...)
}
