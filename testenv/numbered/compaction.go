package numbered

import (
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// keyed is what the rule of compaction knows of a message. Its times are the numbers of history events.
type keyed struct {
	id  history.ID
	key string
	// acknowledged is zero if the send has failed or is pending. Such a message may be stored at any time.
	sent, acknowledged int
	// isQueued says that the message comes from Next, and has to be stored in the order of the numbers.
	isQueued bool
	// partition is known only for a stored message.
	partition int
}

// compacted returns the missing messages that Kafka's compaction may have removed, given those that a read has found.
//
// The cleaner removes a message only for a later one with the same key, and it then removes all earlier ones with that
// key too. So it explains a missing message if a partition still has the key, and has it only in messages that may have
// been stored later.
func compacted(missing []keyed, stored iter.Seq[keyed]) (explained []history.ID) {
	type earliest struct {
		acknowledged int
		queued       history.ID
	}
	remaining := map[string]map[int]earliest{} // by key and partition
	for m := range stored {
		if remaining[m.key] == nil {
			remaining[m.key] = map[int]earliest{}
		}
		e, found := remaining[m.key][m.partition]
		if !found {
			e = earliest{math.MaxInt, math.MaxInt}
		}
		if m.acknowledged > 0 {
			e.acknowledged = min(e.acknowledged, m.acknowledged)
			if m.isQueued {
				e.queued = min(e.queued, m.id)
			}
		}
		remaining[m.key][m.partition] = e
	}
	for _, m := range missing {
		for _, e := range remaining[m.key] {
			if hasEarlier := e.acknowledged < m.sent || m.isQueued && e.queued < m.id; !hasEarlier {
				explained = append(explained, m.id)
				break
			}
		}
	}
	return explained
}

// superseded returns the unhandled messages for whose key the consumer has handled a message that may be later. Without
// that condition, a consumer could stop, and wait until compaction has removed all that it owes.
func superseded(unhandled []keyed, handled iter.Seq[keyed]) []keyed {
	latest := map[string]int{}
	for m := range handled {
		latest[m.key] = max(latest[m.key], m.sent, m.acknowledged)
	}
	return slices.DeleteFunc(slices.Clone(unhandled), func(m keyed) bool { return latest[m.key] <= m.sent })
}

// isCompactable reports whether the topic can be a compacted one. Pulsar's compaction leaves the topic whole, and a compacted
// Kafka topic rejects messages without keys.
func (t *Topic) isCompactable() bool { return t.backend.kind == onKafka && t.spec.Keys > 0 }

// compacts asks the broker whether it may remove a message for a later one with its key. An old or an attached broker may
// not tell, and the result is then ifUnknown.
func (t *Topic) compacts(ifUnknown bool) bool {
	policy, isKnown := t.retention()["cleanup.policy"]
	return strings.Contains(policy, "compact") || !isKnown && ifUnknown
}

func (t *Topic) keyed(s *history.State, id history.ID) keyed {
	r := s.Record(id)
	_, acknowledged := s.Outcome(id)
	return keyed{id: id, key: t.keyOfID(id), sent: r.Call, acknowledged: acknowledged, isQueued: r.Caller == queuing && !t.spec.AnyOrder}
}

func (t *Topic) allKeyed(s *history.State, messages []history.ID) []keyed {
	return seq.Map(messages, func(id history.ID) keyed { return t.keyed(s, id) })
}

func idsOf(messages []check.Violation) []history.ID {
	return seq.Map(messages, func(m check.Violation) history.ID { return m.ID })
}

// findCompacted returns those of the messages that a read lacks, and that compaction would explain.
func (t *Topic) findCompacted(topic *check.Topic, messages []history.ID) []history.ID {
	missing := seq.Filter(messages, func(id history.ID) bool { return topic.Copies(id) == 0 })
	if len(missing) == 0 || !t.isCompactable() {
		return nil
	}
	return check.Query(topic, func(v *check.View) []history.ID {
		return compacted(t.allKeyed(v.State, missing), func(yield func(keyed) bool) {
			for p := range v.Deliverable() {
				m := t.keyed(v.State, p.ID)
				if m.partition = p.Partition; !yield(m) {
					return
				}
			}
		})
	})
}

// excuseUnstored frees the producer from the messages that compaction may have removed, and returns their number.
func (t *Topic) excuseUnstored(topic *check.Topic) int {
	explained := t.findCompacted(topic, idsOf(topic.Evaluate(check.TopicNoLoss).Violations))
	if len(explained) == 0 || !t.compacts(false) { // The loss of any key's first message looks the same.
		return 0
	}
	for _, id := range explained {
		t.history.Append(history.Event{Kind: history.Compacted, Span: history.One(id)})
	}
	return len(explained)
}

// excuseUnhandled frees the consumer from those of the unhandled messages that compaction may have removed before it could
// fetch them, and returns their number. It reads the topic again, since the cleaner keeps working.
func (t *Topic) excuseUnhandled(topic *check.Topic, unhandled []check.Violation) int {
	candidates := history.Query(t.history, func(s *history.State) []keyed {
		return superseded(t.allKeyed(s, idsOf(unhandled)), func(yield func(keyed) bool) {
			for id := range s.All().IDs() {
				if len(s.Record(id).Deliveries) > 0 && !yield(t.keyed(s, id)) {
					return
				}
			}
		})
	})
	if len(candidates) == 0 {
		return 0
	}
	explained := t.findCompacted(t.reread(topic), seq.Map(candidates, func(m keyed) history.ID { return m.id }))
	if len(explained) == 0 || !t.compacts(true) { // The topic has lost these messages since it stored them.
		return 0
	}
	for _, id := range explained {
		t.history.Append(history.Event{Kind: history.Excused, Name: check.ConsumerComplete.ID, Span: history.One(id)})
	}
	return len(explained)
}

// noteCompacted says in the timeline how many messages a check has not required. kind is an adjective for them.
func (t *Topic) noteCompacted(n int, kind string) {
	t.report.T.Helper()
	if n > 0 {
		t.env.Note("compaction may have removed %d %s messages of %q, so they are not required", n, kind, t.Name)
	}
}
