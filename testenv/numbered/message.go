package numbered

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
)

// step is something that has happened to a message.
type step struct {
	at   time.Time
	what string
}

const sentStep = "sent"

// maxSteps bounds the line "message". It keeps the first steps and the last one.
const maxSteps = 7

// aboutMessage adds the line "message", the history of a failure's first message, and its partition. It does
// nothing unless the read has that message once.
func (bl *blame) aboutMessage(s verdict.Signs, topic *check.Topic, id history.ID) verdict.Signs {
	if topic == nil {
		return s
	}
	copies := placedWhere(topic, func(_ *check.View, p check.Placed) bool { return p.ID == id })
	if len(copies) != 1 {
		return s
	}
	m := copies[0]
	s.Topic = bl.name
	s.Partition = strconv.Itoa(m.Partition)
	f := bl.facts(topic)
	steps := f.stepsOf(m)
	for e := range bl.history.EventsOf(history.Sent, history.Handled) {
		switch {
		case id < e.First || int(id-e.First) >= e.N:
		case e.Kind == history.Sent:
			steps = append(steps, step{bl.began.Add(e.At), sentStep})
		default:
			steps = append(steps, step{bl.began.Add(e.At), "handled"})
		}
	}
	steps = append(steps, bl.stepsOfPosition(m)...)
	s.Message = report.NumberOf(id) + " " + describeSteps(steps, bl.owners.Record.Timeline().Started())
	if f.isUndelivered(m) {
		s.Message += "; the links have seen no delivery of it"
	}
	return s
}

// isUndelivered reports whether the links have followed the deliveries to a Pulsar subscription, and none had a message.
func (f facts) isUndelivered(m check.Placed) bool {
	isTracked := f.kind == onPulsar && len(f.dispatched) > 0 && !f.requests.Unreadable && !f.requests.Forgets
	return isTracked && f.dispatched[m.Offset].Deliveries == 0
}

// stepsOf returns what the links have seen of a message. It is empty if they cannot attribute that to the group.
func (f facts) stepsOf(m check.Placed) (steps []step) {
	trail := f.ownTrail(m)
	if f.kind == onKafka && !f.hides {
		if trail.Deliveries == 0 && trail.To == 0 {
			return nil
		}
		return stepsOfFetches(f.partitions[m.Partition].demand, m.Offset)
	}
	if trail.Deliveries == 0 {
		return nil
	}
	got := f.dispatched[m.Offset]
	if f.kind == onRocketMQ {
		got = f.dispatched[int64(m.ID)]
	}
	what := "delivered"
	if got.Deliveries > 1 {
		what = fmt.Sprintf("delivered %d times, once", got.Deliveries)
	}
	steps = append(steps, step{got.Delivered, what})
	switch {
	case !got.Acknowledged.IsZero():
		steps = append(steps, step{got.Acknowledged, "acknowledged"})
	case f.kind == onPulsar && f.requests.Resumed.After(got.Delivered) && len(f.requests.Groups) == 1:
		steps = append(steps, step{f.requests.Resumed, "a SUBSCRIBE or a request for redelivery"})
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
func (bl *blame) stepsOfPosition(m check.Placed) (steps []step) {
	format := bl.history.Promises().Position
	isCommitted := false
	for r := range bl.history.EventsOf(history.Committed) {
		position := r.Offsets[m.Partition]
		switch {
		case position < 0, m.Below(r.Offsets) == isCommitted:
			continue
		case isCommitted:
			steps = append(steps, step{bl.began.Add(r.At), "position back to " + format(position)})
		default:
			steps = append(steps, step{bl.began.Add(r.At), "position moved to " + format(position)})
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
