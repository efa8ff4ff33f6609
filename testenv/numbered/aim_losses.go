package numbered

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// findLost returns a message of a read that a fault has hit, and that no longer wait can bring back, or zero. The consumer has
// committed it and has stopped trying, the results have a later message, and no store, topic or file has a copy.
func (a *aimer) findLost(topic *check.Topic) history.ID {
	suspects := seq.Filter(a.shots.withHits(), a.isLeftBehind)
	if len(suspects) == 0 {
		return 0
	}
	for _, m := range a.findUnfinished(topic) {
		isSuspect := slices.ContainsFunc(suspects, func(s *aimedShot) bool { return s.target == m.ID })
		if isSuspect && !a.mayReturn(m) && !a.history.IsHandled(m.ID) {
			return m.ID
		}
	}
	return 0
}

func (a *aimer) isLeftBehind(s *aimedShot) bool {
	stopped := s.Progress().Stopped
	if s.target == 0 || stopped.IsZero() || a.history.IsHandled(s.target) || s.mayHaveStored() {
		return false
	}
	at, _ := a.pace.placeOf(s.target)
	later := a.pace.newestHandled(at.partition)
	return poll.Since(stopped) > a.patienceWith(s)+a.spec.WatchFor && later > s.target && a.sentAt(later).After(stopped)
}
