package commits

import "time"

// Silence is a Kafka group that has not committed since a fault, and whose handler is not observed.
type Silence struct {
	Rhythm Rhythm
	// Lasted is how long it has been watched, and Budget the time that the case gives its client to recover.
	Lasted, Budget time.Duration
	// Uncommitted is the number of records beyond its position, and Grows says that this has risen recently.
	Uncommitted int64
	Grows       bool
	HasMember   bool
	// Fetches and Tries say that the links have recently seen a fetch and a commit, and Alone that they know no other
	// group. Opaque says that TLS hides all of that.
	Fetches, Tries, Alone, Opaque bool
	// Busy says that the case has a busy client, which may be the consumer.
	Busy bool
}

// Finding is what a [Silence] means.
type Finding int

const (
	// Undecided needs more time.
	Undecided Finding = iota
	// Idle is a group with too little to commit, or without a consumer at work.
	Idle
	// Suspect is a group that should have committed, unless the case has stopped its consumer.
	Suspect
	// Stopped is a group whose consumer is at work, and should have committed.
	Stopped
)

// minSilence is long enough to see that a consumer no longer fetches.
const minSilence = 10 * time.Second

// Finding judges the silence so far.
func (s Silence) Finding() Finding {
	limit := max(minSilence, s.Budget, s.Rhythm.Patience())
	if s.Rhythm.Commits == 1 {
		limit = max(limit, LongestInterval)
	}
	consumes := !s.Opaque && s.Fetches && (s.HasMember || s.Tries)
	mayConsume := (s.Opaque || s.Fetches) && (s.HasMember || s.Busy)
	hasEnough := s.Rhythm.IsEnough(s.Uncommitted)
	switch {
	case !consumes && !mayConsume, !hasEnough && !s.Grows:
		return Idle
	case s.Lasted < limit:
		return Undecided
	case !hasEnough:
		return Idle
	case consumes && s.Alone:
		return Stopped
	}
	return Suspect
}
