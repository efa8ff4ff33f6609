package numbered

import (
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// reason is why a check does not require a message, in the words of the result. docs/reference/excuses.md has the
// evidence that each one needs.
type reason string

const (
	byCompaction       reason = "compaction has removed them"
	byUnseenCompaction reason = "compaction has removed them, perhaps after the consumer had received them"
	byView             reason = "ReadCompacted leaves them out"
	byExpiry           reason = "ExpireRecords may have removed them"
	byDiscard          reason = "DeleteTopic or ElectUnclean may have removed them"
	bySetUp            reason = "they had left the topic before the first fault"
	beforeStart        reason = "the consumer has begun after them"
	neverSeen          reason = "no read has found them in the topic"
	leftTopic          reason = "they have left the topic since they were handled"
	storedTwice        reason = "they are stored more than once"
	staleRepeat        reason = "they were handled again after later messages, which were not repeated"
	withoutResult      reason = "the producer has reported no result for them"
	likeTombstone      reason = "their value is empty, as in a tombstone that compaction has removed"
)

// excuses has the messages that a topic's checks have not required. It belongs to the test's goroutine.
type excuses struct {
	// released has the messages that the consumer need not handle, although they are known to have been stored.
	released map[history.ID]reason
	// counted has the messages that the result counts already, since a case may call a check several times.
	counted map[excusedMessage]bool
	// earlierDemands is empty unless the topic may be compacted.
	earlierDemands earlierDemands
	// tombstones is the number of empty values that the result already counts.
	tombstones int
}

type excusedMessage struct {
	check string
	id    history.ID
}

// release frees the consumer from messages. They are counted only when the check ends, because the consumer may yet
// handle them. by is the check that the history names.
func (t *Topic) release(by check.Check, why reason, messages []history.ID) {
	if t.excuses.released == nil {
		t.excuses.released = map[history.ID]reason{}
	}
	for _, id := range messages {
		if _, isReleased := t.excuses.released[id]; !isReleased {
			t.excuses.released[id] = why
			t.history.Append(history.Event{Kind: history.Excused, Name: by.ID, Span: history.One(id)})
		}
	}
}

// countExcused adds messages to the result's count of excused messages. Each message is counted once for each check.
func (t *Topic) countExcused(c check.Check, why reason, messages []history.ID) {
	t.report.T.Helper()
	if t.excuses.counted == nil {
		t.excuses.counted = map[excusedMessage]bool{}
	}
	before := len(t.excuses.counted)
	for _, id := range messages {
		t.excuses.counted[excusedMessage{c.ID, id}] = true
	}
	hooks.Of(t.env).Judge.Excused(c.ID, len(t.excuses.counted)-before, string(why))
}

// countUnstored counts the acknowledged messages that a read lacks, once topic/no-loss has passed.
func (t *Topic) countUnstored(topic *check.Topic) {
	t.report.T.Helper()
	t.countAcknowledged(topic, check.TopicNoLoss, func(v *check.View, id history.ID) reason {
		switch {
		case v.Copies(id) > 0:
			return ""
		case v.Record(id).Compacted:
			return byCompaction
		}
		return byExpiry
	})
}

// countUnhandled counts the acknowledged messages that the handler has not got, once consumer/complete has passed.
func (t *Topic) countUnhandled(topic *check.Topic) {
	t.report.T.Helper()
	t.countAcknowledged(topic, check.ConsumerComplete, func(v *check.View, id history.ID) reason {
		why, isReleased := t.excuses.released[id]
		switch {
		case len(v.Record(id).Deliveries) > 0:
			return ""
		case isReleased:
			return why
		case !v.IsDue(id):
			return byExpiry
		case t.removals.isDiscarded(id):
			return byDiscard
		case t.removals.leftBeforeFault(v, id) && t.wasStored(v, id):
			return bySetUp
		}
		return neverSeen
	})
}

// countUnplaced counts the handled messages that a read lacks, since the checks of order and repeats need their positions.
func (t *Topic) countUnplaced(topic *check.Topic) {
	t.report.T.Helper()
	var repeated []history.ID
	gone := check.Query(topic, func(v *check.View) []history.ID {
		earlier := seq.Filter(handledAndAbsent(v), func(id history.ID) bool { return v.Record(id).Deliveries[0].At <= v.Read.AsOf })
		repeated = seq.Filter(earlier, func(id history.ID) bool { return len(v.Record(id).Deliveries) > 1 })
		return earlier
	})
	if !t.spec.AnyOrder {
		t.countExcused(check.ConsumerOrder, leftTopic, gone)
	}
	if !t.spec.Repeats {
		t.countExcused(check.ConsumerNoReplay, leftTopic, repeated)
	}
}

// countAcknowledged counts each message that was acknowledged before a read or released, and for which reasonOf returns
// a reason. It calls reasonOf for every such message, so that the result shows every message that the check did not
// require.
func (t *Topic) countAcknowledged(topic *check.Topic, c check.Check, reasonOf func(*check.View, history.ID) reason) {
	t.report.T.Helper()
	isOwed := make([]bool, t.history.Len()+1)
	for e := range t.history.EventsOf(history.Acknowledged, history.Excused) {
		precedesRead := e.Kind == history.Acknowledged && e.Seq <= topic.Read.AsOf
		isReleased := e.Kind == history.Excused && c.ID == check.ConsumerComplete.ID
		isRelevant := precedesRead || isReleased
		for id := range e.IDs() {
			if isRelevant && int(id) < len(isOwed) {
				isOwed[id] = true
			}
		}
	}
	excused := check.Query(topic, func(v *check.View) map[reason][]history.ID {
		found := map[reason][]history.ID{}
		for id := range history.ID(len(isOwed)) {
			if !isOwed[id] {
				continue
			}
			if why := reasonOf(v, id); why != "" {
				found[why] = append(found[why], id)
			}
		}
		return found
	})
	for _, why := range slices.Sorted(maps.Keys(excused)) {
		t.countExcused(c, why, excused[why])
	}
	if len(excused[byUnseenCompaction]) > 0 {
		const why = "the links cannot tell whether the consumer had received the compacted messages; set Keys so high that no key repeats"
		hooks.Of(t.env).Judge.NotChecked(c.ID, why)
	}
}
