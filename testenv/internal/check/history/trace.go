package history

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// maxSteps bounds a trace, whose record may have been delivered thousands of times.
const maxSteps = 40

// Trace returns what happened to a record, and the faults meanwhile. read is the Seq of the [Read] that shows where the
// record is stored, or zero. Each step has the name of its event's kind, or "stored" or "not stored".
func (h *History) Trace(id ID, read int) []evidence.TraceEvent {
	var stored [][]Stored
	if read > 0 {
		stored = h.Event(read).Partitions
	}
	partition, offset, where := locate(h.Promises(), id, stored)
	var steps []evidence.TraceEvent
	committed := false
	for e := range h.eventsWhere(func(seq int, kind Kind) bool { return kind != Read || seq == read }) {
		step := evidence.TraceEvent{MS: e.At.Milliseconds(), Kind: e.Kind.String()}
		switch {
		case e.Seq == read:
			step.Kind = "stored"
			step.Text = where
			if where == "" {
				step.Kind = "not stored"
				step.Text = "the reference client reads the topic"
			}
		case e.Kind == Committed && where != "" && partition < len(e.Offsets):
			if committed == (offset < e.Offsets[partition]) {
				continue
			}
			committed = !committed
			step.Text = fmt.Sprintf("partition %d is seen committed up to %s", partition, h.Promises().Position(e.Offsets[partition]))
			if !committed {
				step.Kind = "uncommitted"
			}
		case e.Kind == Injected || e.Kind == Healed:
			step.Text = e.Name
		case e.Kind == TopicDeleted || e.Kind == Expired || e.Kind == Truncated:
		case e.N > 0 && e.Has(id):
			step.Text = e.describe()
		default:
			continue
		}
		steps = append(steps, step)
	}
	return shorten(steps)
}

// locate returns the position of a record's first copy, and describes up to four copies.
func locate(of Promises, id ID, partitions [][]Stored) (partition int, offset int64, where string) {
	copies := 0
	for p, records := range partitions {
		for _, r := range records {
			if r.ID != id {
				continue
			}
			copies++
			if copies == 1 {
				partition = p
				offset = r.Offset
				where = fmt.Sprintf("partition %d, %s", p, of.Position(r.Offset))
			} else if copies <= 4 {
				where += fmt.Sprintf("; again in partition %d, %s", p, of.Position(r.Offset))
			}
		}
	}
	return partition, offset, where
}

func (e Event) describe() string {
	actor := func(role string) string {
		if e.Actor == Reference {
			return "the reference client"
		}
		return fmt.Sprint(role, " ", e.Actor)
	}
	switch e.Kind {
	case Sent:
		if e.N == 1 {
			return "by " + actor("caller")
		}
		return fmt.Sprintf("by %s, in one call with records %d to %d", actor("caller"), e.First, e.Last())
	case Delivered:
		return "to " + actor("member")
	case Withdrawn:
		return "its result has disappeared"
	case Outlived:
		return fmt.Sprintf("it is reported as handled after instance %d has stopped", e.Actor)
	case Handled, Rejected:
		return "by " + actor("member")
	}
	return cmp.Or(e.Text, e.Name)
}

// shorten keeps the beginning of a long trace, from the last fault before the send, and its end.
func shorten(steps []evidence.TraceEvent) []evidence.TraceEvent {
	if len(steps) > maxSteps {
		sent := slices.IndexFunc(steps, func(s evidence.TraceEvent) bool { return s.Kind == Sent.String() })
		steps = steps[max(0, sent-2):]
	}
	if len(steps) <= maxSteps {
		return steps
	}
	gap := evidence.TraceEvent{MS: steps[maxSteps/2].MS, Kind: "...", Text: fmt.Sprintf("%d more events", len(steps)-maxSteps)}
	return slices.Concat(steps[:maxSteps/2], []evidence.TraceEvent{gap}, steps[len(steps)-maxSteps/2:])
}
