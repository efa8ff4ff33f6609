package numbered

import (
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
)

// reason is why a check does not require a message, in the words of the result.
type reason string

const (
	byCompaction  reason = "compaction has removed them"
	byView        reason = "ReadCompacted leaves them out"
	byDiscard     reason = "DeleteTopic or ElectUnclean may have removed them"
	byExpiry      reason = "ExpireRecords may have removed them"
	bySetUp       reason = "they had left the topic before the first fault"
	beforeStart   reason = "the consumer has begun after them"
	withoutResult reason = "a fault may have kept the producer from reporting their result"
)

// excuses has the messages that a topic's checks have not required. It belongs to the test's goroutine.
type excuses struct {
	// released has the messages that the consumer need not handle. The reason is empty if a check has reported them.
	released map[history.ID]reason
	// counted has the messages that the result counts already, since a case may call a check several times.
	counted map[history.ID]bool
}

// release frees the consumer from messages. by is the check that the history names.
func (t *Topic) release(by check.Check, why reason, messages []history.ID) {
	for _, id := range messages {
		if _, isReleased := t.excuses.released[id]; !isReleased {
			t.excuses.released[id] = why
			t.history.Append(history.Event{Kind: history.Excused, Name: by.ID, Span: history.One(id)})
		}
	}
}

// countReleased counts in the result the released and the expired messages that the consumer has not handled after all.
func (t *Topic) countReleased() {
	t.report.T.Helper()
	unhandled := t.history.Query(func(s *history.State) map[reason][]history.ID {
		found := map[reason][]history.ID{}
		for id, why := range t.excuses.released {
			if why != "" && t.hasNotArrived(s.Record(id)) {
				found[why] = append(found[why], id)
			}
		}
		for id := history.ID(1); int64(id) <= t.removals.expiredUpTo.Load(); id++ {
			if _, isReleased := t.excuses.released[id]; !isReleased && t.hasNotArrived(s.Record(id)) {
				found[byExpiry] = append(found[byExpiry], id)
			}
		}
		return found
	})
	for _, why := range slices.Sorted(maps.Keys(unhandled)) {
		t.countExcused(check.ConsumerComplete, why, unhandled[why])
	}
}

// hasNotArrived reports whether a message has not arrived where it belongs.
func (t *Topic) hasNotArrived(r *history.Record) bool {
	if r.Poisoned {
		return r.DeadLetters == 0 && !t.spec.NoDeadLetters
	}
	return len(r.Deliveries) == 0
}

// countExcused adds messages to the result's count of excused messages.
func (t *Topic) countExcused(c check.Check, why reason, messages []history.ID) {
	t.report.T.Helper()
	before := len(t.excuses.counted)
	for _, id := range messages {
		t.excuses.counted[id] = true
	}
	t.owners.Judge.Excused(c.ID, len(t.excuses.counted)-before, string(why))
}
