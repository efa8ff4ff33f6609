package numbered

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
)

// commitRhythm is how a consumer has committed before the first fault, which may delay any commit.
type commitRhythm struct {
	// commits counts the moves of the group's position that have followed some work.
	commits int
	// lag is the longest time that work has waited for one of them, and owed is how long it has waited since.
	lag, owed time.Duration
}

// rhythmOf reads the rhythm from a history. work is the kind of event after which a commit is due.
func rhythmOf(h *history.History, work history.Kind) (r commitRhythm) {
	var oldest *history.Event
	var position []int64
	for e := range h.EventsOf(work, history.Committed, history.Injected) {
		isReading := e.Kind == history.Committed
		isMove := isReading && !slices.Equal(e.Offsets, position) && slices.Max(e.Offsets) > 0
		// The first reading does not show when the position has moved, and a message may be stored long before the consumer starts.
		if isReading && position == nil && (isMove || work != history.Handled) {
			r.owed = 0
			oldest = nil
		}
		if isReading {
			position = e.Offsets
		}
		if e.Kind == work && oldest == nil {
			oldest = &e
		}
		// Work may be recorded after its commit, so only further work shows that a group which has committed is behind.
		if oldest != nil && (e.Kind == work || isMove || r.commits == 0) {
			r.owed = e.At - oldest.At
		}
		switch {
		case e.Kind == history.Injected:
			return r
		case isMove && oldest != nil:
			r = commitRhythm{commits: r.commits + 1, lag: max(r.lag, r.owed)}
			oldest = nil
		}
	}
	return r
}

// isKnown reports whether a whole interval was seen. The first commit does not show one, because it may come at any point of it.
func (r commitRhythm) isKnown() bool { return r.commits > 1 || r.owed > service.RarestCommit }

// within returns a time within which the consumer commits. It is zero if that is the usual time, or longer than any hold.
func (r commitRhythm) within() time.Duration {
	const margin = 2 * time.Second
	switch {
	case r.owed > service.RarestCommit:
		return 0
	case r.owed > max(service.UsualHold, 2*r.lag):
		return service.LongestHold
	case r.lag <= service.UsualHold:
		return 0
	case r.commits == 1: // Its timer has started before its first message.
		return min(2*r.lag, service.LongestHold)
	}
	return min(r.lag+margin, service.LongestHold)
}
