package numbered

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
)

// commitRhythm is how a consumer commits while no fault disturbs it.
type commitRhythm struct {
	// interval is the longest time between two moves of the group's position, if the second was due right after the first.
	interval time.Duration
	// isSeen says that there was such an interval. The first commit shows none, because it may come at any point of one.
	isSeen bool
	// movedAt is the time of the latest move in the history, and owed is how long work has waited for the next.
	movedAt, owed time.Duration
	// longestHold bounds the intervals that matter.
	longestHold time.Duration
}

// readRhythm reads the rhythm from the history.
func (a *aimer) readRhythm() (r commitRhythm) {
	directly := a.scaled(waits.Settle)
	r.longestHold = a.scaled(waits.LongestHold)
	var position []int64
	var oldest *history.Event
	// isWhole says that no fault has begun or ended since the latest move.
	isWhole := false
	kinds := []history.Kind{history.Acknowledged, history.Handled, history.Committed, history.Injected, history.Healed, history.Started}
	for e := range a.history.EventsOf(kinds...) {
		switch e.Kind {
		case history.Acknowledged, history.Handled:
			oldest = cmp.Or(oldest, &e)
			r.owed = e.At - oldest.At
		case history.Committed:
			isMove := position != nil && !slices.Equal(e.Offsets, position) && slices.Max(e.Offsets) > 0
			if isMove && isWhole && oldest != nil && oldest.At-r.movedAt < directly {
				r.interval = max(r.interval, e.At-r.movedAt)
				r.isSeen = true
			}
			if isMove {
				r.movedAt = e.At
				isWhole = true
			}
			if isMove || position == nil {
				r.owed = 0
				oldest = nil
			}
			position = e.Offsets
		default:
			r.owed = 0
			oldest = nil
			isWhole = false
		}
	}
	return r
}

// isKnown reports whether a longer watch would show nothing new.
func (r commitRhythm) isKnown() bool { return r.isSeen || r.owed > r.longestHold }

// within returns a time within which the consumer commits, or zero if no hold is that long.
func (r commitRhythm) within() time.Duration {
	if r.interval > r.longestHold {
		return 0
	}
	return r.interval
}

// watchCommits implements [service.Topic.CommitsWithin].
func (a *aimer) watchCommits(ctx context.Context) time.Duration {
	if a.spec.OwnOffsets || a.spec.CommitsAtClose || a.hidesAcknowledgements() || !a.hasJoined() {
		return 0
	}
	r := a.readRhythm()
	if !r.isKnown() {
		a.note("the kill waits to see how often the group %q commits", a.groupName)
	}
	a.run(ctx, goal{budget: 2 * r.longestHold, feeds: true, every: max(waits.AtGroup, a.pause()), holds: func() bool {
		r = a.readRhythm()
		if a.isBlind && !r.isKnown() { // The feed follows the results.
			a.env.Go(func(ctx context.Context) { _ = a.appendBurst(ctx, 1) })
		}
		return r.isKnown()
	}})
	return r.within()
}
