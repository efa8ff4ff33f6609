package numbered

import (
	"maps"
	"slices"
	"sync/atomic"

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
	byInput       reason = "the input topic has lost them"
	beforeStart   reason = "the consumer has begun after them"
	withoutResult reason = "a fault may have kept the producer from reporting their result"
)

// excuses has the messages that a topic's checks have not required. It belongs to the test's goroutine.
type excuses struct {
	// released has the messages that the consumer need not handle. The reason is empty if a check has reported them.
	released map[history.ID]reason
	// counted has the messages that the result counts already, since a case may call a check several times.
	counted map[history.ID]bool
	// expiredUpTo is the latest message that ExpireRecords may have removed. The history excuses those messages, so this only
	// serves to count them.
	expiredUpTo atomic.Int64
}

// release frees the consumer from messages. by is the check that the history names.
func (rc *recorder) release(by check.Check, why reason, messages []history.ID) {
	for _, id := range messages {
		if _, isReleased := rc.released[id]; !isReleased {
			rc.released[id] = why
			rc.history.Append(history.Event{Kind: history.Excused, Name: by.ID, Span: history.One(id)})
		}
	}
}

// countReleased counts in the result the released and the expired messages that the consumer has not handled after all.
func (rc *recorder) countReleased() {
	rc.report.T.Helper()
	unhandled := rc.history.Query(func(s *history.State) map[reason][]history.ID {
		found := map[reason][]history.ID{}
		for id, why := range rc.released {
			if why != "" && rc.hasNotArrived(s.Record(id)) {
				found[why] = append(found[why], id)
			}
		}
		for id := history.ID(1); int64(id) <= rc.expiredUpTo.Load(); id++ {
			if _, isReleased := rc.released[id]; !isReleased && rc.hasNotArrived(s.Record(id)) {
				found[byExpiry] = append(found[byExpiry], id)
			}
		}
		return found
	})
	for _, why := range slices.Sorted(maps.Keys(unhandled)) {
		rc.countExcused(check.ConsumerComplete, why, unhandled[why])
	}
}

// hasNotArrived reports whether a message has not arrived where it belongs.
func (rc *recorder) hasNotArrived(r *history.Record) bool {
	if r.Poisoned {
		return r.DeadLetters == 0 && !rc.spec.NoDeadLetters
	}
	return len(r.Deliveries) == 0
}

// countExcused adds messages to the result's count of excused messages.
func (rc *recorder) countExcused(c check.Check, why reason, messages []history.ID) {
	rc.report.T.Helper()
	before := len(rc.counted)
	for _, id := range messages {
		rc.counted[id] = true
	}
	rc.owners.Judge.Excused(c.ID, len(rc.counted)-before, string(why))
}

// excuseMessagesBeforeStart allows a consumer to begin at the end of each partition, as many do by default.
func (rc *recorder) excuseMessagesBeforeStart(topic *check.Topic) {
	if topic == nil {
		return
	}
	started := map[int]bool{}
	for p := range rc.traits.Partitions { // The message with which the consumer began may have left the topic.
		first := rc.pace.firstHandled(p)
		records := topic.Read.Partitions[p]
		started[p] = first != 0 && len(records) > 0 && first < records[0].ID
	}
	rc.release(check.ConsumerStarts, beforeStart, idsOf(topic.Query(func(v *check.View) []check.Violation {
		return v.Where(func(p check.Placed) bool {
			started[p.Partition] = started[p.Partition] || len(p.Deliveries) > 0
			return !started[p.Partition] && p.Handled == 0
		})
	})))
}
