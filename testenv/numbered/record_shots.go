package numbered

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/stores"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// shots has the shots that faults have fired at a topic's messages. It is safe for concurrent use.
type shots struct {
	*base

	mu  sync.Mutex
	all []*aimedShot
}

// aimedShot is a shot with the messages that it may affect.
type aimedShot struct {
	*aim.Shot

	// target is the message that it is aimed at, or zero if any message may be hit.
	target history.ID
	// from is the oldest message that was not handled when it was fired.
	from history.ID
	// watches record the requests of the target at the other stores.
	watches []*aim.Shot
}

func (ss *shots) add(s *aimedShot) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	ss.all = append(ss.all, s)
}

// withHits returns the shots that have hit a request, the latest first.
func (ss *shots) withHits() []*aimedShot {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	hits := seq.Filter(ss.all, (*aimedShot).HasHit)
	slices.Reverse(hits)
	return hits
}

// at returns the latest shot that was aimed at a message and has hit it, or nil.
func (ss *shots) at(id history.ID) *aimedShot {
	return seq.Find(ss.withHits(), func(s *aimedShot) bool { return s.target == id })
}

// near returns the first shot that has hit a request while the consumer may have had a message, or nil.
func (ss *shots) near(id history.ID) *aimedShot {
	for _, s := range slices.Backward(ss.withHits()) {
		if ss.wasInHand(s, id) && (s.Holds || s.isCut() || ss.sentAt(id).Before(s.Progress().LastHit)) {
			return s
		}
	}
	return nil
}

// isHeld reports whether the requests of a message are being held or rejected.
func (ss *shots) isHeld(id history.ID) bool {
	s := ss.at(id)
	if s == nil {
		return false
	}
	isRejected := s.Action == stores.Reject && s.target == id && !s.IsSpent()
	return isRejected || s.Holds && s.Progress().Stopped.IsZero()
}

// wasInHand reports whether the consumer may have had a message while a shot was active.
func (ss *shots) wasInHand(s *aimedShot, id history.ID) bool {
	stopped := s.Progress().Stopped
	return id >= s.from && (stopped.IsZero() || ss.sentAt(id).Before(stopped))
}

// justifyDeadLetter reports whether the store has kept rejecting or holding requests while the consumer had a message.
func (ss *shots) justifyDeadLetter(id history.ID) bool {
	return slices.ContainsFunc(ss.withHits(), func(s *aimedShot) bool {
		return (s.Holds || s.isCut() || s.Progress().Hits > 1) && ss.wasInHand(s, id)
	})
}

// isCut reports whether the shot has begun a cut, which hides the later attempts from it.
func (s *aimedShot) isCut() bool { return s.For == aim.UntilStopped }

func (s *aimedShot) end() {
	s.End()
	for _, watch := range s.watches {
		watch.End()
	}
}

// requests returns what was seen of the message at all stores, in order. Of a blind shot, only the hits count.
func (s *aimedShot) requests() []aim.Sighting {
	all := seq.Filter(s.Sightings(), func(seen aim.Sighting) bool { return seen.IsHit || !s.IsBlind() })
	for _, watch := range s.watches {
		all = append(all, watch.Sightings()...)
	}
	slices.SortStableFunc(all, func(a, b aim.Sighting) int { return a.At.Compare(b.At) })
	return all
}

func (s *aimedShot) hits() []aim.Sighting {
	return seq.Filter(s.Sightings(), func(seen aim.Sighting) bool { return seen.IsHit })
}

// patienceWith returns after which time without a request the service is taken to have given up.
func (rc *recorder) patienceWith(s *aimedShot) time.Duration {
	var longest time.Duration
	hits := s.hits()
	for i := 1; i < len(hits) && len(hits) == s.Progress().Hits; i++ {
		longest = max(longest, hits[i].At.Sub(hits[i-1].At))
	}
	return rc.scaled(waits.Retry) + 2*longest
}

// mayHaveStored reports whether a store may have the message in some form, such as in an inbox, from which its result can follow.
func (s *aimedShot) mayHaveStored() bool {
	return s.IsBlind() || slices.ContainsFunc(s.requests(), func(seen aim.Sighting) bool {
		hasArrived := !seen.IsHit || s.Action == stores.LoseResponse
		return hasArrived && !seen.IsRead && (seen.Transaction == 0 || seen.IsCommit)
	})
}

// describeFirstHit returns a clause such as "INSERT to the database was rejected with 503".
func (s *aimedShot) describeFirstHit() string {
	hit := s.hits()[0]
	return fmt.Sprintf("%s to %s was %s", hit.Name, s.Point.Name, service.Outcome(s.Shot, hit))
}
