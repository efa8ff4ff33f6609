package commits

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// ownCommit is how long before a handler's return an auto-commit may have covered its message. With a slower handler,
// commitsAhead detects the early commits.
const ownCommit = time.Second

// Repeat is a message that was handled again after its commit.
type Repeat struct {
	Message
	// Excuse is [None] if one of its repeats has no excuse.
	Excuse Excuse
}

// Repeats returns the messages that were redelivered although the broker had confirmed a commit beyond them. Only
// handler completions are observed, and a message may have arrived much earlier. So the commit must normally precede
// the fault that caused the redelivery. For a sequential consumer that commits after handling, any commit counts, but
// only for the message to which the consumer rewinds.
func (o Observation) Repeats() (found []Repeat) {
	rules := repeatRules{Observation: o, resets: o.Resets()}
	rules.anyCommitCounts = o.Sequential && !o.IsUnreadable && !o.commitsAhead()
	var doubtful []int
	for _, messages := range o.Partitions {
		for i, m := range messages {
			var excuses []Excuse
			for k := 1; k < len(m.Handled); k++ {
				excuse, evidence := rules.judge(messages, i, k)
				if evidence == ofTimer {
					doubtful = append(doubtful, len(found))
				}
				if evidence != ofNoCommit {
					excuses = append(excuses, excuse)
				}
			}
			if len(excuses) > 0 {
				found = append(found, Repeat{Message: m, Excuse: slices.Min(excuses)})
			}
		}
	}
	if len(doubtful) > 1 { // An auto-commit timer may explain one such repeat by coincidence, but not several.
		for _, i := range doubtful {
			found[i].Excuse = None
		}
	}
	return found
}

// Undone returns, by their numbers, the messages whose first repeat since the first fault follows from a fault that has
// undone their commit.
func (o Observation) Undone() map[int]Excuse {
	rules := repeatRules{Observation: o, resets: o.Resets()}
	found := map[int]Excuse{}
	followsFault := func(t time.Time) bool { return len(o.Faults) > 0 && t.After(o.Faults[0].Began) }
	for _, messages := range o.Partitions {
		for _, m := range messages {
			k := slices.IndexFunc(m.Handled[1:], followsFault) + 1
			if k == 0 {
				continue
			}
			if excuse := rules.undoing(m, k); excuse != None {
				found[m.Number] = excuse
			}
		}
	}
	return found
}

type repeatRules struct {
	Observation
	resets          []Setback
	anyCommitCounts bool
}

// commitEvidence says what is known about the commit of a message that came again.
type commitEvidence int

const (
	ofCommit commitEvidence = iota
	ofNoCommit
	// ofTimer means a commit that a timer may have sent while the handler had the message for the second time.
	ofTimer
)

// judge returns the excuse for m.Handled[k], where m is the i-th of a partition's messages and k is at least 1.
func (o repeatRules) judge(messages []Message, i, k int) (Excuse, commitEvidence) {
	m := messages[i]
	again := m.Handled[k]
	if excuse := o.undoing(m, k); excuse != None {
		return excuse, ofCommit
	}
	confirmed, position := o.confirmation(m, again)
	isBetween := func(t time.Time) bool { return t.After(m.Handled[k-1]) && t.Before(again) }
	followsPredecessor := i > 0 && slices.ContainsFunc(messages[i-1].Handled, isBetween)
	switch {
	case confirmed.IsZero():
		return None, ofNoCommit
	case o.isResumed(m, k, confirmed):
		return Resumed, ofCommit
	case len(o.Faults) > 0 && again.Before(o.Faults[0].Began):
		return BeforeFault, ofCommit
	case o.wasSettledBeforeFault(m, confirmed, isBetween):
		return None, ofCommit
	case !o.anyCommitCounts || followsPredecessor:
		return InFlight, ofCommit
	case slices.ContainsFunc(o.Unconfirmed, isBetween): // The client cannot know that the broker has stored the commit.
		return Unconfirmed, ofCommit
	case position > m.Offset+1 || o.clientTime(confirmed, again) > ownCommit:
		return None, ofCommit
	}
	return InFlight, ofTimer
}

// clientTime returns the time between from and to, without the time that a sequential handler waited for the harness.
func (o Observation) clientTime(from, to time.Time) time.Duration {
	left := to.Sub(from)
	for _, r := range o.Reads {
		if r.Ended.After(from) && !r.Ended.After(to) {
			left -= r.Ended.Sub(tally.Later(r.Began, from))
		}
	}
	return left
}

// undoing returns how a fault has undone the commit of a message before m.Handled[k], or [None]. A reset explains one
// repeat of each message that it has uncommitted.
func (o repeatRules) undoing(m Message, k int) Excuse {
	again := m.Handled[k]
	for _, s := range o.resets {
		isFirst := k == 1 || m.Handled[k-1].Before(s.At)
		// The consumer may have committed its first repeats by the time of the reading.
		isUncommitted := m.Offset >= s.To-1 || again.Before(s.At)
		wasCommitted := s.Partition == m.Partition && m.Offset < s.From
		isUndone := wasCommitted && isUncommitted
		if isUndone && isFirst && again.After(s.After) {
			return s.Excuse
		}
	}
	mayForget := func(f Fault) bool { return f.MayForget || f.MayReset && o.HidesResets }
	hidesReset := func(t time.Time) bool {
		return t.After(m.Handled[k-1]) && t.Before(again) && o.follows(t, func(f Fault) bool { return f.MayForget || f.MayReset })
	}
	switch {
	case o.wasTruncated(m.Partition, again):
		return Truncated
	case m.IsRedelivered && o.follows(again, mayForget):
		return Forgotten
	case slices.ContainsFunc(o.Unread, hidesReset), o.HidesResets && o.IsUnreadable && o.follows(again, mayForget):
		return Unseen
	}
	return None
}

// isResumed reports whether the consumer has received a message again because it had fetched its position before the
// message's commit was confirmed. Each such position explains one repeat.
func (o Observation) isResumed(m Message, k int, confirmed time.Time) bool {
	resumptions := seq.Filter(o.movesOf(m.Partition).Resumptions, func(r tally.Resumption) bool {
		return r.From <= m.Offset && m.Offset < r.To && r.At.Before(confirmed)
	})
	for i, r := range resumptions {
		if repeats := seq.Count(m.Handled[1:k+1], r.At.Before); repeats <= len(resumptions)-i {
			return true
		}
	}
	return false
}

// confirmation returns the position at a time, and since when it has covered m. since is zero if m is not covered.
func (o Observation) confirmation(m Message, at time.Time) (since time.Time, position int64) {
	for _, r := range o.Readings {
		if r.At.After(at) {
			break
		}
		position = r.Offsets[m.Partition]
		switch {
		case position <= m.Offset:
			since = time.Time{}
		case since.IsZero():
			since = r.At
		}
	}
	return since, position
}

// wasSettledBeforeFault reports whether a fault began between two deliveries and after the commit, when no copy from an
// earlier fault could be in flight.
func (o Observation) wasSettledBeforeFault(m Message, confirmed time.Time, isBetween func(time.Time) bool) bool {
	calmSince := o.Began
	for _, f := range o.Faults {
		isNew := !calmSince.IsZero() && !m.Sent.Before(calmSince)
		if isNew && confirmed.Before(f.Began) && isBetween(f.Began) {
			return true
		}
		calmSince = f.Ended
	}
	return false
}

// commitsAhead reports whether a message was ever committed before it was handled.
func (o Observation) commitsAhead() bool {
	for _, r := range o.Readings {
		for p, messages := range o.Partitions {
			if n := below(messages, r.Offsets[p]); n > 0 && !messages[n-1].Handled[0].Before(r.At) {
				return true
			}
		}
	}
	return false
}
