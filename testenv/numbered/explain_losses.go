package numbered

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// losses decides early about the messages that a fault was aimed at. It is safe for concurrent use.
type losses struct {
	// readDeadLettersAt is the earliest time for the next read of the dead-letter topic.
	readDeadLettersAt atomic.Pointer[time.Time]
	// elsewhere has the messages that have a copy from which the consumer may still handle them.
	elsewhere sync.Map
}

// findLost returns a message of a read that a fault has hit, and that no longer wait can bring back, or zero. The consumer has
// committed it and has stopped trying, the results have a later message, and no store, topic or file has a copy.
func (ex *explainer) findLost(topic *check.Topic) history.ID {
	suspects := seq.Filter(ex.shots.withHits(), ex.isLeftBehind)
	if len(suspects) == 0 {
		return 0
	}
	for _, m := range ex.findUnfinished(topic) {
		isSuspect := slices.ContainsFunc(suspects, func(s *aimedShot) bool { return s.target == m.ID })
		if isSuspect && !ex.mayReturn(m) && !ex.history.IsHandled(m.ID) {
			return m.ID
		}
	}
	return 0
}

func (ex *explainer) isLeftBehind(s *aimedShot) bool {
	stopped := s.Progress().Stopped
	if s.target == 0 || stopped.IsZero() || ex.history.IsHandled(s.target) || s.mayHaveStored() {
		return false
	}
	at, _ := ex.pace.placeOf(s.target)
	later := ex.pace.newestHandled(at.partition)
	return poll.Since(stopped) > ex.patienceWith(s)+ex.spec.WatchFor && later > s.target && ex.sentAt(later).After(stopped)
}

// mayReturn reports whether a message has gone to a retry topic, to its own topic again, or to a file of a program.
func (ex *explainer) mayReturn(m check.Placed) bool {
	if _, isKnown := ex.elsewhere.Load(m.ID); isKnown {
		return true
	}
	ex.excuseDeadLetters()
	isSentBack := func(p tally.Pulled) bool { return !p.SentBack.IsZero() }
	latest, err := ex.readWithoutAppending(waits.BestEffort)
	if err != nil {
		return true
	}
	isSpooled := ex.owners.Programs.HasWritten(ex.began, aim.NumberOf(ex.wireNumber(m.ID)).IsIn)
	has := isSpooled || latest.Copies(m.ID) > 1 ||
		slices.ContainsFunc(ex.backend.Pulls(m), isSentBack) || len(ex.readRetries()[m.ID]) > 0
	if has {
		ex.elsewhere.Store(m.ID, nil)
	}
	return has
}

// pollDeadLetters is [poison.excuseDeadLetters] for a wait, which may call it at any rate.
func (ex *explainer) pollDeadLetters() {
	if due := ex.readDeadLettersAt.Load(); due == nil || time.Now().After(*due) {
		ex.readDeadLettersAt.Store(new(time.Now().Add(waits.AtDeadLetters)))
		ex.excuseDeadLetters()
	}
}
