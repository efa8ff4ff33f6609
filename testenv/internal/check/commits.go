package check

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// The rules in this file are about a group's commits and acknowledgements, and about the records that it handles again.

// IsCommitted reports whether the group's position covers a record, or the client has acknowledged it. An attempt is enough,
// because a fault may drop a correct client's acknowledgement.
func (v *View) IsCommitted(p Placed) bool { return p.AckSent || p.Below(v.Committed()) }

// IsOwed reports whether a record is handled and not committed.
func (v *View) IsOwed(p Placed) bool { return len(p.Deliveries) > 0 && !v.IsCommitted(p) }

// IsUnfinished reports whether a record is committed and not handled.
func (v *View) IsUnfinished(p Placed) bool { return p.NeedsHandling() && v.IsCommitted(p) }

func owed(v *View) []Violation { return v.Where(v.IsOwed) }

// passedOver returns the owed records that precede an acknowledged one in their partition.
func passedOver(v *View) []Violation {
	lastAcknowledged := map[int]int64{}
	for p := range v.Deliverable() {
		if p.AckSent {
			lastAcknowledged[p.Partition] = p.Offset + 1
		}
	}
	return v.Where(func(p Placed) bool { return v.IsOwed(p) && p.Offset < lastAcknowledged[p.Partition] })
}

// repeatedWhileSteady returns the records that were handled more than once since the recovery, and last in the latest
// steady period. One repeat of an earlier record is the fault's.
func repeatedWhileSteady(v *View) []Violation {
	return v.Where(func(p Placed) bool {
		since := seq.Count(p.Deliveries, func(d history.Delivery) bool { return d.At > v.SteadyAsOf })
		return v.SteadyAt > 0 && since > v.Copies(p.ID) && p.Deliveries[len(p.Deliveries)-1].At > v.SteadyAt
	})
}

// Setback is a move of the group's position to a lower offset.
type Setback struct {
	history.Move
	// From is the earlier position.
	From history.Move
}

// Setbacks returns the backward moves that are not explained. A commit is compared with what was known when the client sent
// it, so a commit that a fault has only delayed is no setback.
func Setbacks(v *View) []Setback {
	type place struct {
		partition int
		offset    int64
	}
	var found []Setback
	known, read := map[int]history.Move{}, map[int]history.Move{}
	isSent := map[place]bool{}
	returns := map[place]int{}
	for _, m := range v.Moves {
		at := place{m.Partition, m.Offset}
		s := Setback{Move: m, From: known[m.Partition]}
		isJudged := m.IsConfirmed
		switch {
		case m.Kind == history.CommitSent:
			isSent[at] = true
			if m.IsConfirmed && (!m.IsTentative || m.Offset < s.From.Offset) {
				known[m.Partition] = m
			}
		case m.Kind == history.Positioned:
			known[m.Partition] = m
		case m.Kind == history.Committed && m.Offset >= 0:
			// A reading matters by itself if the links have not seen the commit, as under TLS.
			s.From = read[m.Partition]
			isJudged = !isSent[at] && !v.isAtRisk(m.At)
			known[m.Partition] = m
			read[m.Partition] = m
		}
		if isJudged && m.Offset < s.From.Offset {
			returns[at]++
			if returns[at] > v.rereads(s) || v.isOfZombie(m) {
				found = append(found, s)
			}
		}
	}
	return found
}

// isOfZombie reports whether a commit comes from an instance whose partition another instance has taken over, and has
// committed further. That both have read the record is then no excuse, unless the broker has sent the first one back to it.
func (v *View) isOfZombie(commit history.Move) bool {
	isOvertaken := false
	positioned := map[string]int{}
	for _, m := range v.Moves {
		isOwn := m.Instance == commit.Instance
		isFurther := m.Offset > commit.Offset
		switch {
		case m.At >= commit.At || m.Partition != commit.Partition:
		case m.Kind == history.Positioned:
			positioned[m.Instance] = m.At
			isOvertaken = isOvertaken && (!isOwn || isFurther)
		case m.IsConfirmed && !m.IsTentative && isFurther:
			isOvertaken = isOvertaken || positioned[m.Instance] > positioned[commit.Instance]
		}
	}
	return commit.Kind == history.CommitSent && isOvertaken
}

func (v *View) isAtRisk(at int) bool { return v.AtRisk > 0 && v.AtRisk < at }

// rereads returns how often the group may take its position back to the offset of a setback. Whoever reads a record again
// may commit it again, as the new and the former owner of a partition do after a rebalance.
func (v *View) rereads(s Setback) int {
	var last history.Record
	if s.Partition < len(v.Read.Partitions) {
		records := v.Read.Partitions[s.Partition]
		n := sort.Search(len(records), func(i int) bool { return records[i].Offset >= s.Offset })
		if n > 0 && records[n-1].ID != 0 {
			last = *v.Record(records[n-1].ID)
		}
	}
	if last.Call > s.From.At { // The log was truncated, and a new record has the offset.
		return 1
	}
	// A consumer that drops duplicates handles nothing again. The first position is that of the group's start.
	positions := seq.Filter(v.Moves, func(m history.Move) bool { return m.Kind == history.Positioned && m.Partition == s.Partition })
	resumptions := seq.Count(positions[min(1, len(positions)):], func(m history.Move) bool {
		return last.Call < m.At && m.At < s.At && m.Offset <= s.Offset
	})
	// What the harness has handled in place of an evicted member does not entitle that member to go back.
	reads := seq.Count(last.Deliveries, func(d history.Delivery) bool { return d.Member != history.Reference })
	return max(reads-1, resumptions)
}

func staleCommits(v *View) []Violation {
	return seq.Map(Setbacks(v), func(s Setback) Violation {
		text := fmt.Sprintf("partition %d from %s to %s", s.Partition, v.Position(s.From.Offset), v.Position(s.Offset))
		return Violation{Text: text + seq.When(s.Instance != "", " by "+s.Instance)}
	})
}

// rewound returns the records that were committed at a floor or at the client's own seek, and were then handled again or
// seen to be uncommitted.
func rewound(v *View) []Violation {
	seeks := seq.Filter(v.Moves, func(m history.Move) bool { return m.Kind == history.Sought })
	floor := v.Floor()
	lowest := v.lowestSince(floor)
	return v.Where(func(p Placed) bool {
		if v.Copies(p.ID) != 1 {
			return false
		}
		isRewind := func(d history.Delivery) bool { return v.isRewind(p, d.At, seeks) }
		if len(p.Deliveries) > 1 && slices.ContainsFunc(p.Deliveries[1:], isRewind) {
			return true
		}
		// In a case, ConsumerNoStaleCommit judges the position.
		return !v.AtLeastOnce && p.Below(floor.Offsets) && !p.Below(lowest)
	})
}

// lowestSince returns the offsets below which a floor and all later observations show the records as committed. It
// leaves out the observations after a fault that may undo commits.
func (v *View) lowestSince(floor history.Commit) []int64 {
	lowest := slices.Clone(floor.Offsets)
	for _, c := range v.Commits {
		if c.At > floor.At && !v.isAtRisk(c.At) {
			lowest = lowest[:min(len(lowest), len(c.Offsets))]
			for p := range lowest {
				lowest[p] = min(lowest[p], c.Offsets[p])
			}
		}
	}
	return lowest
}

// isRewind reports whether the repeat of a record at a time is forbidden.
func (v *View) isRewind(p Placed, at int, seeks []history.Move) bool {
	first, since := 0, 0
	for _, f := range v.Floors {
		isCovered := p.Below(f.Offsets) && p.Call < f.At || p.AckConfirmed > 0 && p.AckConfirmed < f.At
		if isCovered && f.At < at {
			first = cmp.Or(first, f.At)
			since = f.At
		}
	}
	isBetween := func(m history.Move) bool { return m.Partition == p.Partition && since < m.At && m.At < at }
	for _, m := range seeks {
		if isBetween(m) && (since > 0 && v.Ledgers || p.Offset < m.Offset) {
			return true
		}
	}
	undoes := func(m history.Move) bool {
		isFromBroker := m.Kind == history.Committed || m.Kind == history.Positioned
		return isFromBroker && isBetween(m) && m.Offset <= p.Offset
	}
	isUndone := v.isAtRisk(at) && (p.Redelivered || slices.ContainsFunc(v.Moves, undoes))
	return since > 0 && !isUndone && !v.isHandedOver(p, first, at)
}

// isHandedOver reports whether the repeat of a record at a time can be the first read of a consumer that took its position
// before the record's first floor. The former owner's commit was too late for that consumer.
func (v *View) isHandedOver(p Placed, floor, at int) bool {
	return slices.ContainsFunc(v.Moves, func(m history.Move) bool {
		isBeforeRecord := m.Kind == history.Positioned && m.Partition == p.Partition && m.Offset <= p.Offset
		if !isBeforeRecord || m.At < p.Call || m.At > floor {
			return false
		}
		reads := seq.Count(p.Deliveries, func(d history.Delivery) bool { return m.At < d.At && d.At < at })
		if m.Offset > 0 && m.At < p.Deliveries[0].At { // The partition had an owner, which may still have held the record.
			reads--
		}
		return reads == 0
	})
}
