package numbered

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// maxRanges bounds each list of the line "handled".
const maxRanges = 6

// withHandled adds the line "handled" to the evidence about a failure in which no message is missing.
func (ex *explainer) withHandled(s verdict.Signs) verdict.Signs {
	s.Handled = ex.describeHandled(nil)
	return s
}

// describeHandled returns the line "handled". missing has the messages that were not handled at the time limit, in order.
// It leaves them out of the handled ones even if they have arrived since, so that all lines of a failure agree.
func (ex *explainer) describeHandled(missing []history.ID) string {
	p := period{name: "in all", shift: ex.began.Sub(ex.owners.Record.Timeline().Started())}
	if ex.hasFault {
		p.name = "since the fault"
		p.after = ex.eventsAtFault
		if len(ex.owners.Faults.All()) > 1 {
			p.name = "since the first fault"
		}
	}
	inTime := func(yield func(history.Event) bool) {
		for e := range ex.history.EventsOf(history.Handled) {
			if _, isLate := slices.BinarySearch(missing, e.First); !isLate && !yield(e) {
				return
			}
		}
	}
	return p.describeHandled(inTime) + describeMissing(missing)
}

// describeArrivals returns the line "handled" for a failure of order. messages has the handled messages of a partition,
// sorted by offset. The list begins shortly before the message whose number is first.
func describeArrivals(messages []check.Placed, first history.ID) string {
	arrivals := make([]int, len(messages))
	for i := range arrivals {
		arrivals[i] = i
	}
	slices.SortFunc(arrivals, func(a, b int) int { return cmp.Compare(messages[a].Handled, messages[b].Handled) })
	var runs []span
	var sizes []int
	start := 0
	for n, i := range arrivals {
		id := messages[i].ID
		if n == 0 || arrivals[n-1] != i-1 {
			runs = append(runs, span{first: id})
			sizes = append(sizes, 0)
		}
		last := len(runs) - 1
		runs[last].last = id
		sizes[last]++
		if id == first {
			start = max(0, last-1)
		}
	}
	end := min(len(runs), start+maxRanges)
	list := ranges{shown: runs[start:end]}
	for _, size := range sizes[end:] {
		list.omitted += size
	}
	return fmt.Sprintf("partition %d in this order: %s%v", messages[0].Partition, seq.When(start > 0, "..., "), list)
}

// period is the part of a history after the event with a Seq.
type period struct {
	name  string
	after int
	// shift converts the time of an event to the timeline's clock.
	shift time.Duration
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
		if last.Seq <= p.after {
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
	return fmt.Sprintf("%s; the last was #%d, at %s", text, last.First, evidence.Seconds((last.At + p.shift).Milliseconds()))
}

func describeMissing(missing []history.ID) string {
	if len(missing) == 0 {
		return ""
	}
	var all ranges
	for _, id := range missing {
		all.add(id, "")
	}
	return fmt.Sprintf("; %s missing: %v", evidence.Plural(len(missing), "required message"), all)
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
			parts = append(parts, fmt.Sprintf("#%d%s", s.first, s.remark))
		} else {
			parts = append(parts, fmt.Sprintf("#%d to #%d%s", s.first, s.last, s.remark))
		}
	}
	if r.omitted > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(parts, ", "), r.omitted)
	}
	return strings.Join(parts, ", ")
}
