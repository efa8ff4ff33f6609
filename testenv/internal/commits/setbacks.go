package commits

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// resetDelay is how long after a fault a reading may be the first to show its effect.
const resetDelay = time.Second

// maxReturns is how often small setbacks may take the position to one offset. A former owner of a partition commits each of
// its messages once, but it may retry, and a partition may have several former owners.
const maxReturns = 3

// Setback is a position that went back.
type Setback struct {
	Partition int
	From, To  int64
	// The position went back between After and At.
	After, At time.Time
	// Excuse is [None] unless a fault explains the setback.
	Excuse Excuse
	// IsSmall says that the client has taken back only what its group has committed since the fault, or since it last
	// fetched its position. A member does that if it commits a message that it had received before a rebalance. A
	// setback is not small if the client keeps taking the position back to the same offset.
	IsSmall bool
}

// candidate is a setback before it is explained.
type candidate struct {
	Setback
	// reached is a time after which the group has reached its former position.
	reached time.Time
	// commit is the successful commit with which the links saw the position go back, or nil.
	commit *tally.Setback
}

// Setbacks returns each backward move of the committed position that a reading or the links have shown.
func (o Observation) Setbacks() (found []Setback) {
	for p := range o.Partitions {
		returns := map[int64]int{}
		for _, c := range withCommits(o.readSetbacks(p), p, o.movesOf(p).Setbacks) {
			s := o.explain(c)
			if s.IsSmall {
				returns[s.To]++
				s.IsSmall = returns[s.To] <= o.toleratedReturns(s)
			}
			found = append(found, s)
		}
	}
	slices.SortStableFunc(found, func(a, b Setback) int { return a.At.Compare(b.At) })
	return found
}

// readSetbacks returns the setbacks that the readings of a partition show. A missing offset counts only if a fault explains it.
func (o Observation) readSetbacks(partition int) (found []candidate) {
	var latest int64
	var reached time.Time
	for _, r := range o.Readings {
		s := Setback{Partition: partition, From: latest, To: r.Offsets[partition], After: r.After, At: r.At}
		if s.To < 0 && !o.mayUndo(s) {
			continue
		}
		if max(0, s.To) < s.From {
			found = append(found, candidate{Setback: s, reached: reached})
		}
		if s.To != latest {
			latest = s.To
			reached = r.After
		}
	}
	return found
}

// withCommits adds the setbacks that the links have seen to those of the readings, in the order of time. A reading and a
// commit of the same period are one setback, which spans the offsets of both.
func withCommits(all []candidate, partition int, commits []tally.Setback) []candidate {
	for _, commit := range commits {
		i := slices.IndexFunc(all, func(c candidate) bool {
			return c.commit == nil && c.After.Before(commit.At) && commit.After.Before(c.At)
		})
		if i < 0 {
			s := Setback{Partition: partition, From: commit.From, To: commit.To, After: commit.After, At: commit.At}
			all = append(all, candidate{Setback: s, reached: commit.After, commit: &commit})
			continue
		}
		all[i].From = max(all[i].From, commit.From)
		all[i].To = min(all[i].To, commit.To)
		all[i].commit = &commit
	}
	slices.SortStableFunc(all, func(a, b candidate) int { return a.At.Compare(b.At) })
	return all
}

// explain fills in the excuse and the size of a setback.
func (o Observation) explain(c candidate) Setback {
	s := c.Setback
	moves := o.movesOf(s.Partition)
	isCause := func(m tally.Move) bool { return m.Offset <= max(0, s.To) && m.At.After(c.reached) && m.At.Before(s.At) }
	isCommitted := c.commit != nil && c.commit.To == s.To
	isAsked := isCommitted && c.commit.IsOfMember || slices.ContainsFunc(moves.Rewinds, isCause)
	mayBeAsked := isCommitted || o.IsUnreadable || slices.ContainsFunc(moves.Anonymous, isCause)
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
		// The partition's new owner may have advanced by the time that the former one commits a message that it had received.
		hasFaultBetween := o.follows(s.At, func(f Fault) bool { return f.Began.After(r.At) })
		isLateCommit := commitsRepeat(s, r) && !hasFaultBetween
		return r.At.Before(s.At) && r.From <= s.To && (s.From <= r.To || isLateCommit)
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

// commitsRepeat reports whether a setback goes to the commit of a message that a resumption has fetched again.
func commitsRepeat(s Setback, r tally.Resumption) bool { return r.From < s.To && s.To <= r.To }

// toleratedReturns returns how many small setbacks may go to the offset of s. Each further delivery may be committed too.
func (o Observation) toleratedReturns(s Setback) int {
	isRedelivery := func(r tally.Resumption) bool { return r.At.Before(s.At) && commitsRepeat(s, r) }
	return maxReturns + seq.Count(o.movesOf(s.Partition).Resumptions, isRedelivery)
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
				all = append(all, o.explain(candidate{Setback: s, reached: o.Began}))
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
