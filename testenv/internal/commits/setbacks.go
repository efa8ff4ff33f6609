package commits

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
)

// resetDelay is how long after a fault a reading may be the first to show its effect.
const resetDelay = time.Second

// Setback is a position that went back.
type Setback struct {
	Partition int
	From, To  int64
	// The position went back between After and At.
	After, At time.Time
	// Excuse is [None] unless a fault explains the setback.
	Excuse Excuse
	// IsSmall says that the client has taken back only what its group has committed since the fault, or since it last
	// fetched its position. A member does that if it commits a message that it had received before a rebalance.
	IsSmall bool
}

// Setbacks returns each backward move of the committed position. A missing offset counts only if a fault explains it.
func (o Observation) Setbacks() (found []Setback) {
	for p := range o.Partitions {
		var latest int64
		var reached time.Time
		for _, r := range o.Readings {
			s := Setback{Partition: p, From: latest, To: r.Offsets[p], After: r.After, At: r.At}
			if s.To < 0 && !o.mayUndo(s) {
				continue
			}
			if max(0, s.To) < s.From {
				found = append(found, o.explain(s, reached))
			}
			if s.To != latest {
				latest = s.To
				reached = r.After
			}
		}
	}
	slices.SortStableFunc(found, func(a, b Setback) int { return a.At.Compare(b.At) })
	return found
}

// explain fills in the excuse and the size of a setback. The group had reached its former position after reached.
func (o Observation) explain(s Setback, reached time.Time) Setback {
	moves := o.movesOf(s.Partition)
	isCause := func(m tally.Move) bool { return m.Offset <= max(0, s.To) && m.At.After(reached) && m.At.Before(s.At) }
	isAsked := slices.ContainsFunc(moves.Rewinds, isCause)
	mayBeAsked := o.IsUnreadable || slices.ContainsFunc(moves.Anonymous, isCause)
	isOvertaken := slices.ContainsFunc(moves.Overtaken, func(m tally.Move) bool { return m.Offset == s.To && m.At.Before(s.At) })
	switch {
	case o.wasTruncated(s.Partition, s.At):
		s.Excuse = Truncated
	case !isAsked && mayBeAsked && o.mayUndo(s):
		s.Excuse = Anonymous
	case !isAsked && o.mayUndo(s):
		s.Excuse = Undone
	case !isAsked && isOvertaken && o.follows(s.At, func(f Fault) bool { return f.MayDelay }):
		s.Excuse = Overwritten
	case o.CommitsOffsets && (isAsked || o.IsUnreadable):
		s.IsSmall = o.isSmall(s)
	}
	return s
}

// mayUndo reports whether a fault could have moved the position at the time of a setback.
func (o Observation) mayUndo(s Setback) bool {
	return o.follows(s.At, func(f Fault) bool {
		isDuring := f.Ended.IsZero() || s.After.Before(f.Ended.Add(resetDelay))
		return f.MayForget || f.MayTruncate || f.MayReset && isDuring
	})
}

// follows reports whether a fault that meets a condition began before a time.
func (o Observation) follows(at time.Time, meets func(Fault) bool) bool {
	return slices.ContainsFunc(o.Faults, func(f Fault) bool { return f.Began.Before(at) && meets(f) })
}

// wasTruncated reports whether a fault before a time has removed the end of a partition, which forces any consumer to go
// back. The evidence is a removed message, or a message that was stored at an offset that the group had already passed.
func (o Observation) wasTruncated(partition int, before time.Time) bool {
	if !o.follows(before, func(f Fault) bool { return f.MayReset || f.MayForget }) {
		return false
	}
	return o.HasRemovals || slices.ContainsFunc(o.Readings, func(r Reading) bool {
		messages := o.Partitions[partition]
		n := below(messages, r.Offsets[partition])
		return n > 0 && messages[n-1].Sent.After(r.At)
	})
}

func (o Observation) isSmall(s Setback) bool {
	isFetchedAgain := slices.ContainsFunc(o.movesOf(s.Partition).Resumptions, func(r tally.Resumption) bool {
		return r.At.Before(s.At) && r.From <= s.To && s.From <= r.To
	})
	// Faults count as one if the client had not recovered between them.
	var began time.Time
	for i, f := range o.Faults {
		if f.Began.Before(s.At) && (i == 0 || !o.Faults[i-1].Ended.IsZero()) {
			began = f.Began
		}
	}
	return isFetchedAgain || !began.IsZero() && s.To >= o.positionAt(s.Partition, began)
}

// positionAt returns the latest reading of a partition's position at a time, or zero.
func (o Observation) positionAt(partition int, at time.Time) (position int64) {
	for _, r := range o.Readings {
		if r.At.After(at) {
			break
		}
		position = r.Offsets[partition]
	}
	return position
}

// Resets returns the setbacks that a fault explains. They include those that no reading has shown, but a response to the
// consumer has.
func (o Observation) Resets() []Setback {
	all := o.Setbacks()
	for p := range o.Partitions {
		for _, r := range o.movesOf(p).Resumptions {
			s := Setback{Partition: p, From: o.positionAt(p, r.At), To: r.From, After: r.At, At: r.At}
			if s.To < s.From {
				all = append(all, o.explain(s, o.Began))
			}
		}
	}
	return slices.DeleteFunc(all, func(s Setback) bool { return s.Excuse == None })
}

// Uncommitted returns the handled messages whose commit a setback has undone.
func (o Observation) Uncommitted(s Setback) []Message {
	messages := o.Partitions[s.Partition]
	return messages[below(messages, s.To):below(messages, s.From)]
}
