package commits

import (
	"slices"
	"time"
)

const (
	// ownCommit is how long before a handler's return an auto-commit may have covered its message. With a slower
	// handler, commitsAhead detects the early commits.
	ownCommit = time.Second
	// resetDelay is how long after a fault a reading may be the first to show its effect.
	resetDelay = time.Second
)

// Setback is a position that went back.
type Setback struct {
	Partition int
	From, To  int64
	// At is when it was seen.
	At time.Time
	// ByFault says that a fault explains it.
	ByFault bool
}

// Setbacks returns each backward move of the committed position. A missing offset counts only if a fault explains it.
func (o Observation) Setbacks() (found []Setback) {
	latest := map[int]int64{}
	for _, r := range o.Readings {
		byFault := slices.ContainsFunc(o.Faults, func(f Fault) bool {
			isDuring := f.Ended.IsZero() || r.After.Before(f.Ended.Add(resetDelay))
			return r.At.After(f.Began) && (f.MayTruncate || f.MayReset && isDuring)
		})
		for p, offset := range r.Offsets {
			if offset < 0 && !byFault {
				continue
			}
			if max(0, offset) < latest[p] {
				found = append(found, Setback{Partition: p, From: latest[p], To: offset, At: r.At, ByFault: byFault})
			}
			latest[p] = offset
		}
	}
	return found
}

// Repeated returns the messages that were redelivered although the broker had confirmed a commit beyond them. Only
// handler completions are observed, and a message may have arrived much earlier. So the commit must normally precede
// the fault that caused the redelivery. For a sequential consumer that commits after handling, any commit counts, but
// only for the message to which the consumer rewinds.
func (o Observation) Repeated() []Message {
	anyCommitCounts := o.Sequential && !o.commitsAhead()
	var certain, doubtful []Message
	for _, messages := range o.Partitions {
		for i, m := range messages {
			for k, again := range m.Handled[1:] {
				confirmed, position := o.confirmation(m, again)
				isBetween := func(t time.Time) bool { return t.After(m.Handled[k]) && t.Before(again) }
				followsPredecessor := i > 0 && slices.ContainsFunc(messages[i-1].Handled, isBetween)
				switch {
				case confirmed.IsZero() || len(o.Faults) > 0 && again.Before(o.Faults[0].Began):
				case o.wasSettledBeforeFault(m, confirmed, isBetween):
					certain = append(certain, m)
				case !anyCommitCounts || followsPredecessor:
				case slices.ContainsFunc(o.Unconfirmed, isBetween): // The client cannot know that the broker has stored the commit.
				case position > m.Offset+1 || again.Sub(confirmed) > ownCommit:
					certain = append(certain, m)
				default:
					doubtful = append(doubtful, m)
				}
			}
		}
	}
	if len(doubtful) > 1 { // A timer does not hit that moment twice.
		certain = append(certain, doubtful...)
	}
	return slices.CompactFunc(certain, func(a, b Message) bool { return a.Number == b.Number })
}

// confirmation returns the position at a time, and since when it has covered m. since is zero if m is not covered.
func (o Observation) confirmation(m Message, at time.Time) (since time.Time, position int64) {
	for _, r := range o.Readings {
		if r.At.After(at) {
			break
		}
		switch position = r.Offsets[m.Partition]; {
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
