package numbered

import (
	"context"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/store"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Kafka's compaction explains a missing message only if its key shows that the cleaner could remove it, and a missing
// offset shows that the cleaner has done so. The consumer is excused only if it had not already received that offset.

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
			hasEarlier := e.acknowledged < m.sent || m.isQueued && e.queued < m.id
			if !hasEarlier {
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

// isCompactable reports whether the topic can be a compacted Kafka topic, which rejects messages without keys.
func (t *Topic) isCompactable() bool { return t.backend.kind == onKafka && t.spec.Keys > 0 }

// readPolicy asks the broker how it removes messages. An old or an attached broker may not report its policy. Both
// results are then true, and the missing offsets are the only evidence of a compaction.
func (t *Topic) readPolicy() (mayCompact, mayDelete bool) {
	if !t.isCompactable() {
		return false, true
	}
	policy, isKnown := t.retention()["cleanup.policy"]
	return strings.Contains(policy, "compact") || !isKnown, strings.Contains(policy, "delete") || !isKnown
}

func (t *Topic) mayCompact() bool {
	may, _ := t.readPolicy()
	return may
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

func setOf(messages []history.ID) map[history.ID]bool {
	set := map[history.ID]bool{}
	for _, id := range messages {
		set[id] = true
	}
	return set
}

// remaining yields the records of a read. It includes those that are not numbered messages, such as tombstones, because
// they replace messages too.
func (t *Topic) remaining(v *check.View) iter.Seq[keyed] {
	return func(yield func(keyed) bool) {
		for partition, records := range v.Read.Partitions {
			for _, r := range records {
				m := keyed{key: r.Texts().Key}
				if r.ID != 0 {
					m = t.keyed(v.State, r.ID)
				}
				m.partition = partition
				if !yield(m) {
					return
				}
			}
		}
	}
}

// reached yields the messages that the consumer is done with. Handled cannot report a tombstone, so a record that is
// not a numbered message counts once the consumer has handled a later message of its partition.
func (t *Topic) reached(v *check.View) iter.Seq[keyed] {
	return func(yield func(keyed) bool) {
		for id := range v.All().IDs() {
			if v.Record(id).Handled > 0 && !yield(t.keyed(v.State, id)) {
				return
			}
		}
		for _, records := range v.Read.Partitions {
			isPassed := false
			for _, r := range slices.Backward(records) {
				if r.ID != 0 {
					isPassed = isPassed || v.Record(r.ID).Handled > 0
				} else if isPassed && !yield(keyed{key: r.Texts().Key, sent: math.MaxInt}) {
					return
				}
			}
		}
	}
}

// findReplaced returns those of the messages that a read lacks, and whose keys fit a compaction.
func (t *Topic) findReplaced(v *check.View, messages []history.ID) []history.ID {
	missing := seq.Filter(messages, func(id history.ID) bool { return v.Copies(id) == 0 })
	if len(missing) == 0 || !t.isCompactable() {
		return nil
	}
	return compacted(t.allKeyed(v.State, missing), t.remaining(v))
}

// findSuperseded returns those of the messages for whose key the consumer has handled a message that may be later.
func (t *Topic) findSuperseded(v *check.View, messages []history.ID) []history.ID {
	found := superseded(t.allKeyed(v.State, messages), t.reached(v))
	return seq.Map(found, func(m keyed) history.ID { return m.id })
}

// survey is a read of a Kafka topic with its missing offsets, and with the fetches that the links had seen by then.
type survey struct {
	*check.Topic
	gaps    gaps
	demands []tally.Demand
	earlier earlierDemands
}

// survey reads a topic that may be compacted. It returns nil for any other topic, and if the read fails.
func (t *Topic) survey() *survey {
	mayCompact, mayDelete := t.readPolicy()
	if !mayCompact {
		return nil
	}
	ctx, cancel := context.WithTimeout(t.env.Context(), hooks.Of(t.env).Settings.Scaled(check.UsualLimit))
	defer cancel()
	asOf := t.history.Now()
	partitions := make([][]history.Stored, t.backend.partitions)
	s := &survey{gaps: make(gaps, len(partitions))}
	for p := range partitions {
		layout, err := t.backend.kafka.Survey(ctx, p, func(r store.Record) {
			record := t.history.Stored(r.Offset, r.Value)
			if record.ID == 0 {
				record = record.With(history.Texts{Key: r.Key})
			}
			partitions[p] = append(partitions[p], record)
		})
		if err != nil {
			t.env.Note("the reference client could not read the offsets of %q: %v", t.Name, err)
			return nil
		}
		t.history.Promises().Sort(partitions[p])
		if !mayDelete && layout.Start > 0 { // Some implementations move the start when they compact.
			s.gaps[p] = []reference.Gap{{From: 0, To: layout.Start}}
		}
		s.gaps[p] = append(s.gaps[p], layout.Gaps...)
	}
	s.Topic = check.Peek(t.history, asOf, partitions)
	s.demands = t.demands()
	s.earlier = t.excuses.earlierDemands
	return s
}

// demands returns what the links have seen of the group's fetches in each partition of a Kafka topic.
func (t *Topic) demands() []tally.Demand {
	all := make([]tally.Demand, t.backend.partitions)
	for p := range all {
		all[p] = hooks.Of(t.env).Leases.Tally().Demand(t.Group, tally.Partition{Topic: t.Name, Number: int64(p)})
	}
	return all
}

// earlierDemands has the group's fetches as the links knew them before each fault. They are saved because a restarted
// service may add a second reader, after which the links cannot tell which fetches are the group's.
type earlierDemands [][]tally.Demand

// hasConsumed reports whether the group had received and committed an offset before a fault. Receiving it is not
// enough, because the group may fetch an uncommitted offset again, and find it compacted.
func (e earlierDemands) hasConsumed(at location) bool {
	return slices.ContainsFunc(e, func(demands []tally.Demand) bool {
		d := demands[at.partition]
		return at.offset < d.Confirmed && d.Holds(at.offset)
	})
}

func (t *Topic) keepDemands() {
	if t.isCompactable() {
		t.excuses.earlierDemands = append(t.excuses.earlierDemands, t.demands())
	}
}

func anyOffset(location) bool { return true }

// mayBeUndelivered reports whether an offset may have been missing when the consumer reached it.
func (s *survey) mayBeUndelivered(at location) bool {
	if s.earlier.hasConsumed(at) {
		return false
	}
	d := s.demands[at.partition]
	return len(d.Runs) == 0 || at.offset < d.Offset && !d.HasMet(at.offset)
}

// reasonAt returns why a compacted message is excused. at is nil if the message may have been in any partition.
func (s *survey) reasonAt(at *location) reason {
	for p, d := range s.demands {
		if len(d.Runs) == 0 && (at == nil || at.partition == p) {
			return byUnseenCompaction
		}
	}
	return byCompaction
}

// findAbsent returns all acknowledged messages that a survey lacks, since they compete for its missing offsets. choose
// selects those that the caller asks about.
func (t *Topic) findAbsent(s *survey, choose func(*check.View, []history.ID) []history.ID) []absent {
	return check.Query(s.Topic, func(v *check.View) []absent {
		isMissing := func(id history.ID) bool { return v.IsDue(id) && v.Copies(id) == 0 && !t.removals.isDiscarded(id) }
		missing := idsOf(v.WhereSent(isMissing))
		isReplaced := setOf(t.findReplaced(v, choose(v, missing)))
		partitionsOfKey := map[string][]int{}
		for m := range t.remaining(v) {
			if !slices.Contains(partitionsOfKey[m.key], m.partition) {
				partitionsOfKey[m.key] = append(partitionsOfKey[m.key], m.partition)
			}
		}
		return seq.Map(missing, func(id history.ID) absent {
			return absent{id: id, at: t.pace.locationOf(id), partitions: partitionsOfKey[t.keyOfID(id)], isReplaced: isReplaced[id]}
		})
	})
}

func allMessages(_ *check.View, messages []history.ID) []history.ID { return messages }

// explainUnstored returns the messages that compaction has removed. excess is the minimum number of messages whose keys
// fit a compaction, but for which no offset is missing.
func (t *Topic) explainUnstored(s *survey) (explained []history.ID, excess int) {
	return s.gaps.explain(t.findAbsent(s, allMessages), anyOffset)
}

// explainUndelivered is like explainUnstored for the messages that compaction has removed before the consumer fetched them.
func (t *Topic) explainUndelivered(s *survey) (explained []history.ID, excess int) {
	messages := t.findAbsent(s, func(v *check.View, missing []history.ID) []history.ID {
		return t.findSuperseded(v, seq.Filter(missing, func(id history.ID) bool { return len(v.Record(id).Deliveries) == 0 }))
	})
	return s.gaps.explain(messages, s.mayBeUndelivered)
}

// findOmitted returns the unhandled messages that the topic still has, and that the broker has left out of its responses.
// Each replica has its own cleaner, so the consumer may have read one that was further ahead.
func (t *Topic) findOmitted(s *survey) []history.ID {
	if !t.backend.hasReplicas {
		return nil
	}
	return check.Query(s.Topic, func(v *check.View) []history.ID {
		omitted := v.Where(func(p check.Placed) bool { return isUnhandled(p) && s.demands[p.Partition].Omits(p.Offset) })
		return t.findSuperseded(v, idsOf(omitted))
	})
}

// markCompacted records the missing messages that were stored, and that compaction has removed since.
func (t *Topic) markCompacted() {
	s := t.survey()
	if s == nil {
		return
	}
	explained, _ := t.explainUnstored(s)
	fresh := check.Query(s.Topic, func(v *check.View) []history.ID {
		return seq.Filter(explained, func(id history.ID) bool { return !v.Record(id).Compacted })
	})
	for _, id := range fresh {
		t.history.Append(history.Event{Kind: history.Compacted, Span: history.One(id)})
	}
}

// releaseCompacted excuses the consumer from the messages that compaction removed before it fetched them. It does so
// only once the consumer has moved past an unhandled message. It rereads the topic, because the cleaner keeps working.
func (t *Topic) releaseCompacted(topic *check.Topic, unhandled []check.Violation) {
	if t.readsCompacted() {
		t.release(check.ConsumerComplete, byView, t.findLeftOut(topic))
	}
	if !t.isCompactable() {
		return
	}
	passed := check.Query(topic, func(v *check.View) []history.ID { return t.findSuperseded(v, idsOf(unhandled)) })
	if len(passed) == 0 && len(check.Query(topic, passedOver)) == 0 {
		return
	}
	if s := t.survey(); s != nil {
		explained, _ := t.explainUndelivered(s)
		for _, id := range slices.Concat(explained, t.findOmitted(s)) {
			t.release(check.ConsumerComplete, s.reasonAt(t.pace.locationOf(id)), []history.ID{id})
		}
	}
}

// considerUnstored adds to the failure of topic/no-loss why compaction does not explain the missing messages.
func (t *Topic) considerUnstored(missing []check.Violation, err error) error {
	t.report.T.Helper()
	s := t.survey()
	if s == nil {
		return err
	}
	t.rejectDeletedKeys(s, missing, anyOffset)
	if _, excess := t.explainUnstored(s); excess > 0 {
		return fmt.Errorf("%w; compaction has not removed at least %d of them, because too few offsets are missing", err, excess)
	}
	return err
}

// considerUndelivered is like considerUnstored for consumer/complete.
func (t *Topic) considerUndelivered(unhandled []check.Violation, err error) error {
	t.report.T.Helper()
	s := t.survey()
	if s == nil {
		return err
	}
	t.rejectDeletedKeys(s, unhandled, s.mayBeUndelivered)
	if _, excess := t.explainUndelivered(s); excess > 0 {
		return fmt.Errorf("%w; compaction had not removed at least %d of them when the consumer reached their offsets", err, excess)
	}
	return err
}

// rejectDeletedKeys ends the case without a verdict if tombstones would explain all missing messages. The cleaner also
// removes a tombstone after delete.retention.ms, so its only trace is one more missing offset.
func (t *Topic) rejectDeletedKeys(s *survey, missing []check.Violation, isUsable func(location) bool) {
	t.report.T.Helper()
	isMissing := setOf(idsOf(missing))
	all := t.findAbsent(s, allMessages)
	keys := map[string]bool{}
	for _, m := range all {
		hasOffset := m.at == nil || s.gaps.has(*m.at) && isUsable(*m.at)
		if isMissing[m.id] && len(m.partitions) == 0 && hasOffset {
			keys[t.keyOfID(m.id)] = true
			delete(isMissing, m.id)
		}
	}
	spare := -len(all)
	for p := range s.gaps {
		spare += s.gaps.count(p, anyOffset)
	}
	if len(isMissing) == 0 && spare >= len(keys) {
		hooks.Of(t.env).Reject("%q no longer has the key %q, and a tombstone that compaction has removed too would explain that: "+
			"raise the topic's delete.retention.ms, so that the checks can see tombstones", t.Name, t.keyOfID(missing[0].ID))
	}
}
