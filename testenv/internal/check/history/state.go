package history

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strconv"
)

// State is the result of applying the events up to some point. Its times are event Seq numbers, and zero means never.
// Readers must not change it.
type State struct {
	Promises
	// Commits are the committed offsets observed since the latest [OffsetsReset], in order.
	Commits []Commit
	// Floors are the commits that the group must never go back behind, in order.
	Floors []Commit
	// Moves has what was seen of the group's position since the latest [OffsetsReset], in order.
	Moves []Move
	// AtRisk is the time of the first [CommitsAtRisk] event.
	AtRisk int
	// FaultAt is the time of the latest [Injected] or [Healed] event.
	FaultAt int
	// SteadyAt is the time of the latest [Steady] event, and SteadyAsOf is its AsOf.
	SteadyAt, SteadyAsOf int
	// Resumed has the committed offsets at the start of each member that joined an empty group.
	Resumed map[int][]int64
	// Foreign are the delivered values that nobody sent.
	Foreign []string
	// Grown and Truncated say that a [PartitionsAdded] or a [Truncated] event has occurred.
	Grown, Truncated bool
	// Collections has the [Collected] events, and Shuffled says that an event of that kind has occurred.
	Collections []Collection
	Shuffled    bool
	// Waived has the IDs of the checks that do not apply.
	Waived map[string]bool
	Samples

	now     int
	records recordTable
	// peaks has, for each partition, the entries of Commits that are higher than all before them.
	peaks [][]peak
	// deleted is when the broker last deleted records on purpose, and expired when retention did.
	deleted, expired int
	backlog          int
	// updated is the record that an event is changing. A local variable would be allocated for each event.
	updated Record
}

// Commit is an observation of the committed offsets.
type Commit struct {
	At      int
	Offsets []int64
}

// Collection is a [Collected] event.
type Collection struct{ At, AsOf int }

// peak is the first observation of a partition's highest committed offset so far.
type peak struct {
	at     int
	offset int64
}

// Move is an event about the group's position in one partition.
type Move struct {
	// Kind is [Committed], [CommitSent], [Positioned] or [Sought].
	Kind          Kind
	At, Partition int
	Offset        int64
	// IsConfirmed and IsTentative describe a commit.
	IsConfirmed, IsTentative bool
	// Instance names the instance of the service that has sent the request, if that has its own links.
	Instance string
}

// Record is what has happened to one record.
type Record struct {
	// Caller sent the record, and Call is the Seq of the Sent event.
	Caller, Call int
	Deliveries   []Delivery
	// Handled is when a handler first returned nil, or when the record's delivery was no longer required.
	Handled int
	// AckConfirmed is the time of the first such event.
	AckConfirmed int
	// DeadLetters is the number of its copies that were read from the dead-letter topic.
	DeadLetters int32
	Marks

	resolved int
}

// Marks are the fields of a [Record] that take one byte.
type Marks struct {
	// Rejected says that a handler has returned an error for it.
	Rejected bool
	// Excused says that Handled was set by an [Excused] event, and not by a handler.
	Excused bool
	// Discarded says that the broker has skipped the record, or has removed it on purpose.
	Discarded bool
	// Compacted says that compaction may have removed the record.
	Compacted bool
	// Elsewhere says that a group member run by the harness committed the record before the client could fetch it.
	Elsewhere bool
	// Failed, AckSent, Redelivered, Unflushed, Poisoned and Diverted say that an event of that kind has named the record.
	Failed, AckSent, Redelivered, Unflushed, Poisoned, Diverted bool

	outcome Kind
}

// HasResult reports whether the record's send has ended.
func (r *Record) HasResult() bool { return r.Failed || r.resolved > 0 }

// NeedsHandling reports whether a consumer still has to handle the record.
func (r *Record) NeedsHandling() bool { return r.Handled == 0 && !r.Poisoned }

// Delivery is one call of a handler.
type Delivery struct{ At, Member int }

// Earliest returns the time after which the handler is known to have got a delivery. That is its own time, unless it stands for
// a result that was read later.
func (s *State) Earliest(d Delivery) int {
	i := sort.Search(len(s.Collections), func(i int) bool { return s.Collections[i].At > d.At })
	if i == 0 {
		return d.At
	}
	return s.Collections[i-1].AsOf
}

// Now returns the Seq of the latest event.
func (s *State) Now() int { return s.now }

// Len returns the number of records that were sent.
func (s *State) Len() int { return s.records.length }

// All returns the records that were sent.
func (s *State) All() Span { return Span{1, s.records.length} }

// Record returns a copy of the state of a record, which must have been sent.
func (s *State) Record(id ID) *Record {
	var r Record
	s.records.load(id, &r)
	return &r
}

// Progress returns whether a record was delivered, whether it still needs handling, and its marks. Unlike [State.Record], it
// allocates nothing, so a wait can ask for each record of a backlog at each attempt.
func (s *State) Progress(id ID) (isDelivered, needsHandling bool, marks Marks) {
	p := s.records.at(id)
	r := Record{Handled: int(p.handled), Marks: p.marks}
	return p.delivered > 0 || p.member == inList, r.NeedsHandling(), p.marks
}

// maxDigits is the length of the longest ID.
const maxDigits = 19

// Find returns the ID of the record with this value, or zero if nobody sent it.
func (s *State) Find(value string) ID {
	if len(value) > maxDigits { // The error of Atoi would have a copy of the value.
		return 0
	}
	n, err := strconv.Atoi(value)
	if err != nil || value[0] < '1' || n <= s.Base || n-s.Base > s.records.length { // "+1" and "01" were not sent
		return 0
	}
	return ID(n - s.Base)
}

// Committed returns the offsets of the latest [Committed] event, or nil.
func (s *State) Committed() []int64 { return latest(s.Commits).Offsets }

// FirstCommitted returns the time of the first of [State.Commits] that is beyond an offset of a partition, or zero.
func (s *State) FirstCommitted(partition int, offset int64) int {
	if partition >= len(s.peaks) {
		return 0
	}
	peaks := s.peaks[partition]
	if i := sort.Search(len(peaks), func(i int) bool { return peaks[i].offset > offset }); i < len(peaks) {
		return peaks[i].at
	}
	return 0
}

func (s *State) notePeaks(c Commit) {
	for p, offset := range c.Offsets {
		if p == len(s.peaks) {
			s.peaks = append(s.peaks, nil)
		}
		if peaks := s.peaks[p]; len(peaks) == 0 || peaks[len(peaks)-1].offset < offset {
			s.peaks[p] = append(peaks, peak{c.At, offset})
		}
	}
}

// Floor returns the latest floor. It has no offsets if there is none.
func (s *State) Floor() Commit { return latest(s.Floors) }

func latest(commits []Commit) Commit {
	if len(commits) == 0 {
		return Commit{}
	}
	return commits[len(commits)-1]
}

// Outcome returns [Acknowledged], [Aborted], [Abandoned] or [Revoked], and the time of that event. It returns
// zeros if the record may be stored or not: its call is pending or has failed, or the broker has since deleted records.
// Retention may also have deleted a record that was stored, and not yet acknowledged.
func (s *State) Outcome(id ID) (outcome Kind, at int) {
	if r := s.records.at(id); int(r.resolved) > s.deleted && int(r.call) >= s.expired {
		return r.marks.outcome, int(r.resolved)
	}
	return 0, 0
}

// Apply advances the state by the next event of a history.
func (s *State) Apply(e Event) {
	s.now = e.Seq
	switch e.Kind {
	case Sent:
		for range e.N {
			s.records.add(Record{Caller: e.Actor, Call: e.Seq})
		}
	case Acknowledged, Aborted, Abandoned, Revoked:
		s.update(e.Span, func(r *Record) {
			r.outcome = e.Kind
			r.resolved = e.Seq
		})
	case Delivered:
		if e.N == 0 {
			s.Foreign = append(s.Foreign, e.Text)
		}
		s.records.deliver(e.Span, Delivery{e.Seq, e.Actor})
	case Handled, HandledElsewhere, Discarded, Excused, Diverted:
		s.update(e.Span, func(r *Record) {
			r.Discarded = r.Discarded || e.Kind == Discarded
			r.Diverted = r.Diverted || e.Kind == Diverted
			if r.Handled == 0 {
				r.Handled = e.Seq
				r.Excused = e.Kind == Excused || e.Kind == Diverted
			}
		})
	case Collected:
		s.Collections = append(s.Collections, Collection{e.Seq, e.AsOf})
	case Shuffled:
		s.Shuffled = true
	case Withdrawn:
		s.update(e.Span, func(r *Record) {
			if !r.Excused {
				r.Handled = 0
			}
		})
	case Rejected:
		s.update(e.Span, func(r *Record) { r.Rejected = true })
	case Compacted:
		s.update(e.Span, func(r *Record) { r.Compacted = true })
	case CommittedElsewhere:
		s.update(e.Span, func(r *Record) { r.Elsewhere = len(r.Deliveries) == 0 })
	case Failed:
		s.update(e.Span, func(r *Record) { r.Failed = true })
	case AckSent:
		s.update(e.Span, func(r *Record) { r.AckSent = true })
	case AckConfirmed:
		s.update(e.Span, func(r *Record) { r.AckConfirmed = cmp.Or(r.AckConfirmed, e.Seq) })
	case Redelivered:
		s.update(e.Span, func(r *Record) { r.Redelivered = true })
	case Unflushed:
		s.update(e.Span, func(r *Record) { r.Unflushed = true })
	case Poisoned:
		s.update(e.Span, func(r *Record) { r.Poisoned = true })
	case DeadLettered:
		s.update(e.Span, func(r *Record) { r.DeadLetters++ })
	case Waived:
		if s.Waived == nil {
			s.Waived = map[string]bool{}
		}
		s.Waived[e.Name] = true
	case Injected, Healed:
		s.FaultAt = e.Seq
	case Sampled:
		s.add(e.Sample)
	case PartitionsAdded:
		s.Grown = true
	case TopicDeleted, Expired, Truncated:
		s.deleted = e.Seq
		s.backlog = 0
		if e.Kind != Expired || !s.AtLeastOnce { // An expiry undoes no commit of a case's group.
			s.Floors = nil
		}
		s.Truncated = s.Truncated || e.Kind == Truncated
		if e.Kind == Expired {
			s.expired = e.Seq
		}
	default:
		s.applyToGroup(e)
	}
}

// applyToGroup applies an event about the group's position.
func (s *State) applyToGroup(e Event) {
	switch e.Kind {
	case Committed:
		earlier := s.Committed()
		for p, offset := range e.Offsets {
			if p >= len(earlier) || earlier[p] != offset {
				s.Moves = append(s.Moves, Move{Kind: Committed, At: e.Seq, Partition: p, Offset: offset})
			}
		}
		s.Commits = append(s.Commits, Commit{e.Seq, e.Offsets})
		s.notePeaks(latest(s.Commits))
	case CommitSent, Positioned, Sought:
		s.Moves = append(s.Moves, Move{
			Kind: e.Kind, At: e.Seq, Partition: e.Actor, Offset: e.Offsets[0], IsTentative: e.Name == Tentative, Instance: e.Text,
		})
	case CommitConfirmed:
		if i, found := slices.BinarySearchFunc(s.Moves, e.Ref, func(m Move, at int) int { return m.At - at }); found {
			s.Moves[i].IsConfirmed = true
		}
	case Floor:
		floor := Commit{e.Seq, e.Offsets}
		if e.Offsets == nil {
			floor.Offsets = s.Committed()
		}
		s.Floors = append(s.Floors, floor)
	case Resumed:
		if s.Resumed == nil {
			s.Resumed = map[int][]int64{}
		}
		s.Resumed[e.Actor] = e.Offsets
	case OffsetsReset:
		s.Commits = nil
		s.peaks = nil
		s.Moves = nil
	case CommitsAtRisk:
		s.AtRisk = cmp.Or(s.AtRisk, e.Seq)
	case Steady:
		s.SteadyAt = e.Seq
		s.SteadyAsOf = e.AsOf
	}
}

func (s *State) update(span Span, change func(*Record)) {
	r := &s.updated
	for id := range span.IDs() {
		s.backlog -= s.waiting(id)
		s.records.load(id, r)
		change(r)
		s.records.store(id, r)
		s.backlog += s.waiting(id)
	}
}

// waiting returns 1 if a record belongs to the backlog, because it is acknowledged and not handled. Otherwise it returns 0.
func (s *State) waiting(id ID) int {
	if outcome, _ := s.Outcome(id); outcome == Acknowledged && s.records.at(id).handled == 0 {
		return 1
	}
	return 0
}

func (s *State) validate(e Event) error {
	sent := s.records.length
	isEarlier := func(seq int) bool { return 0 <= seq && seq <= s.now }
	spanWasSent := e.First >= 1 && e.N >= 0 && e.N <= sent-int(e.First)+1
	switch {
	case e.Seq != s.now+1:
		return fmt.Errorf("event %d follows event %d", e.Seq, s.now)
	case e.Kind == 0:
		return fmt.Errorf("event %d has no kind", e.Seq)
	case !isEarlier(e.Ref) || !isEarlier(e.AsOf):
		return fmt.Errorf("event %d refers to an event that does not precede it", e.Seq)
	case (e.Kind == CommitSent || e.Kind == Positioned || e.Kind == Sought) && (len(e.Offsets) != 1 || e.Actor < 0):
		return fmt.Errorf("event %d needs a partition and one offset", e.Seq)
	case e.Kind == Sampled && e.Sample == nil:
		return fmt.Errorf("event %d has no sample", e.Seq)
	case e.Kind == Sent && (int(e.First) != sent+1 || e.N < 0):
		return fmt.Errorf("event %d sends %d records from %d, but the next record is %d", e.Seq, e.N, e.First, sent+1)
	case e.Kind != Sent && e.N != 0 && !spanWasSent:
		return fmt.Errorf("event %d is about %d records from %d, but %d were sent", e.Seq, e.N, e.First, sent)
	}
	for _, partition := range e.Partitions {
		for _, r := range partition {
			if r.ID < 0 || int(r.ID) > sent {
				return fmt.Errorf("event %d reads record %d, but %d were sent", e.Seq, r.ID, sent)
			}
		}
	}
	return nil
}
