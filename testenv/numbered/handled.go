package numbered

import (
	"fmt"
	"iter"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// maxRanges bounds each list of the line "handled".
const maxRanges = 6

// withHandled adds the line "handled" to the evidence about a failure in which no message is missing.
func (t *Topic) withHandled(s verdict.Signs) verdict.Signs {
	s.Handled = t.describeHandled(nil)
	return s
}

// describeHandled returns the line "handled". missing must be sorted.
func (t *Topic) describeHandled(missing []history.ID) string {
	p := period{name: "in all", to: time.Since(t.group.began)}
	if faults := t.group.Faults(); len(faults) > 0 {
		p.name, p.from = "since the fault", faults[0].Began.Sub(t.group.began)
		if len(faults) > 1 {
			p.name = "since the first fault"
		}
	}
	return p.describeHandled(t.history.EventsOf(history.Handled)) + describeMissing(missing)
}

// stillMissing returns the unhandled messages in order: the required ones, and any others of a read that were sent before
// the event asOf. The read may be nil.
func (t *Topic) stillMissing(read *check.Topic, asOf int, required map[history.ID]bool) []history.ID {
	return history.Query(t.history, func(s *history.State) (missing []history.ID) {
		for id := range s.All().IDs() {
			if r := s.Record(id); r.Handled == 0 && (required[id] || read != nil && read.Copies(id) > 0 && r.Call <= asOf) {
				missing = append(missing, id)
			}
		}
		return missing
	})
}

// period is a part of a history, by the times of its events.
type period struct {
	name     string
	from, to time.Duration
}

// handling is how often a message was handled before a period, and in it.
type handling struct{ before, within int32 }

func (h handling) String() string {
	switch {
	case h.before > 0 && h.within > 1:
		return fmt.Sprintf(" (%d more times)", h.within)
	case h.before > 0:
		return " (again)"
	case h.within > 1:
		return fmt.Sprintf(" (%d times)", h.within)
	}
	return ""
}

// describeHandled lists the messages of the [history.Handled] events in the period.
func (p period) describeHandled(events iter.Seq[history.Event]) string {
	var byID []handling
	var last history.Event
	for last = range events {
		if grow := int(last.First) + 1 - len(byID); grow > 0 {
			byID = append(byID, make([]handling, grow)...)
		}
		if last.At < p.from {
			byID[last.First].before = 1
		} else {
			byID[last.First].within++
		}
	}
	if last.First == 0 {
		return "no message at all"
	}
	var got ranges
	for id, h := range byID {
		if h.within > 0 {
			got.add(history.ID(id), h.String())
		}
	}
	text := "no message " + p.name
	if got.messages > 0 {
		text = fmt.Sprintf("%s %s: %v", evidence.Plural(got.messages, "message"), p.name, got)
	}
	return fmt.Sprintf("%s; the last was %d, %v ago", text, last.First, max(0, p.to-last.At).Round(time.Second))
}

func describeMissing(missing []history.ID) string {
	if len(missing) == 0 {
		return ""
	}
	var all ranges
	for _, id := range missing {
		all.add(id, "")
	}
	return fmt.Sprintf("; %d missing by now: %v", len(missing), all)
}

// ranges lists rising numbers. It has the first maxRanges ranges, and counts the messages of all.
type ranges struct {
	shown             []span
	messages, omitted int
}

// span is a range of messages with the same remark.
type span struct {
	first, last history.ID
	remark      string
}

func (r *ranges) add(id history.ID, remark string) {
	r.messages++
	switch n := len(r.shown) - 1; {
	case n >= 0 && r.shown[n].last == id-1 && r.shown[n].remark == remark:
		r.shown[n].last = id
	case len(r.shown) < maxRanges:
		r.shown = append(r.shown, span{id, id, remark})
	default:
		r.omitted++
	}
}

func (r ranges) String() string {
	var parts []string
	for _, s := range r.shown {
		if s.first == s.last {
			parts = append(parts, fmt.Sprintf("%d%s", s.first, s.remark))
		} else {
			parts = append(parts, fmt.Sprintf("%d to %d%s", s.first, s.last, s.remark))
		}
	}
	if r.omitted > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(parts, ", "), r.omitted)
	}
	return strings.Join(parts, ", ")
}
