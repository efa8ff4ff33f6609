package check

import (
	"fmt"
	"iter"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// Topic is one read of a topic, with the history that it is checked against.
type Topic struct {
	// Read is the event with the records. Its Seq is zero if it is not part of the history.
	Read    history.Event
	history *history.History
	Census
}

// Record appends a read of the topic to a history, and returns that read. asOf is [history.History.Now] before the read
// began: only records that were acknowledged by then must be among those read.
func Record(h *history.History, asOf int, partitions [][]history.Stored) *Topic {
	t := Peek(h, asOf, partitions)
	t.Read.Seq = h.Append(t.Read)
	return t
}

// Peek is [Record] for a read that decides no check, and so is not appended to the history.
func Peek(h *history.History, asOf int, partitions [][]history.Stored) *Topic {
	return topicOf(h, history.Event{Kind: history.Read, AsOf: asOf, Partitions: partitions})
}

func topicOf(h *history.History, read history.Event) *Topic {
	return &Topic{Read: read, history: h, Census: censusOf(read.Partitions)}
}

// Query calls read with the current view. The history does not change meanwhile.
func (t *Topic) Query[T any](read func(*View) T) T {
	return t.history.Query(func(s *history.State) T { return read(&View{State: s, Topic: t}) })
}

// View is all that a rule may look at: the promises, the state of the history, and one read of the topic.
type View struct {
	*history.State
	*Topic
	// stopsEarly makes Where and WhereSent return at their first violation, and hasStopped says that one of them has done so.
	stopsEarly, hasStopped bool
}

// Violation is one record that violates a rule.
type Violation struct {
	// ID is zero for a value that nobody sent.
	ID   history.ID
	Text string
}

func (v Violation) String() string { return v.Text }

// Unknown returns the violation of a value that nobody sent.
func Unknown(value string) Violation { return Violation{Text: fmt.Sprintf("%.40q", value)} }

// Placed is a stored record with its history.
type Placed struct {
	history.Stored
	*history.Record
	Partition int
}

// Below reports whether the record lies below its partition's entry in offsets, and so is committed.
func (p Placed) Below(offsets []int64) bool {
	return p.Partition < len(offsets) && p.Offset < offsets[p.Partition]
}

func (v *View) violation(p Placed, remark string) Violation {
	return Violation{p.ID, fmt.Sprintf("%d (partition %d, %s)%s", p.ID, p.Partition, v.Position(p.Offset), remark)}
}

// Deliverable yields the stored records that a consumer must get, in the order of each partition.
func (v *View) Deliverable() iter.Seq[Placed] {
	return v.deliverableIf(func(history.ID) bool { return true })
}

// deliverableIf is like [View.Deliverable], but loads only the records that meet a condition.
func (v *View) deliverableIf(meets func(history.ID) bool) iter.Seq[Placed] {
	return func(yield func(Placed) bool) {
		for partition, records := range v.Read.Partitions {
			for _, r := range records {
				if r.ID != 0 && meets(r.ID) && !v.is(r.ID, history.Aborted) && !yield(Placed{r, v.Record(r.ID), partition}) {
					return
				}
			}
		}
	}
}

// Where returns the deliverable records for which violates is true.
func (v *View) Where(violates func(Placed) bool) []Violation {
	return v.whereAmong(v.Deliverable(), violates)
}

func (v *View) whereAmong(records iter.Seq[Placed], violates func(Placed) bool) (found []Violation) {
	for p := range records {
		if violates(p) {
			found = append(found, v.violation(p, ""))
			if v.stops() {
				break
			}
		}
	}
	return found
}

// WhereSent returns the sent records, stored or not, for which violates is true.
func (v *View) WhereSent(violates func(history.ID) bool) (found []Violation) {
	var ids []history.ID // These take a third of the memory, while the list grows.
	for id := range v.All().IDs() {
		if violates(id) {
			ids = append(ids, id)
			if v.stops() {
				break
			}
		}
	}
	found = slices.Grow(found, len(ids))
	for _, id := range ids {
		found = append(found, Violation{id, id.String()})
	}
	return found
}

// stops reports whether a search ends at the violation that it has just found.
func (v *View) stops() bool {
	v.hasStopped = v.stopsEarly
	return v.stopsEarly
}

func (v *View) is(id history.ID, outcome history.Kind) bool {
	actual, _ := v.Outcome(id)
	return actual == outcome
}

// IsDue reports whether a record was acknowledged before the topic was read.
func (v *View) IsDue(id history.ID) bool {
	outcome, at := v.Outcome(id)
	return outcome == history.Acknowledged && at <= v.Read.AsOf
}

// CommittedAt returns the number of the first event that showed a record as committed, or zero.
func (v *View) CommittedAt(p Placed) int { return v.FirstCommitted(p.Partition, p.Offset) }

// lane is a sequence of records whose order is promised.
type lane struct {
	partition, caller int
	key               string
}

func (v *View) laneOf(p Placed, caller int) lane {
	if v.Reader {
		return lane{p.Partition, caller, ""}
	}
	return lane{p.Partition, caller, p.Texts().OrderKey}
}

// rank is the place of a record in the order of a caller. If that is not known exactly, lowest and highest differ.
type rank struct{ caller, lowest, highest int }

// inversions returns the records that rank lower than an earlier record of the same lane, and names that record. It
// skips duplicates, and records of rank zero.
func (v *View) inversions(relation string, rankOf func(Placed) rank) (found []Violation) {
	highest := map[lane]int{}
	highestID := map[lane]history.ID{}
	for p := range v.Deliverable() {
		r := rankOf(p)
		switch l := v.laneOf(p, r.caller); {
		case r.highest == 0 || v.Copies(p.ID) > 1:
		case r.highest < highest[l]:
			found = append(found, v.violation(p, fmt.Sprintf(" [%s #%d]", relation, highestID[l])))
		case r.lowest >= highest[l]:
			highest[l] = r.lowest
			highestID[l] = p.ID
		}
	}
	return found
}

// Select returns the deliverable records that meet a condition.
func (t *Topic) Select(meets func(*View, Placed) bool) []Placed {
	return t.Query(func(v *View) (found []Placed) {
		for p := range v.Deliverable() {
			if meets(v, p) {
				found = append(found, p)
			}
		}
		return found
	})
}
