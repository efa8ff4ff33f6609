package numbered

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/backend"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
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

func (rc *recorder) keyed(s *history.State, id history.ID) keyed {
	r := s.Record(id)
	_, acknowledged := s.Outcome(id)
	isQueued := r.Caller == check.Queuing && !rc.spec.AnyOrder
	return keyed{id: id, key: rc.keyOfID(id), sent: r.Call, acknowledged: acknowledged, isQueued: isQueued}
}

func (rc *recorder) allKeyed(s *history.State, messages []history.ID) []keyed {
	return seq.Map(messages, func(id history.ID) keyed { return rc.keyed(s, id) })
}

// remaining yields the records of a read. It includes those that are not numbered messages, such as tombstones, because
// they replace messages too.
func (rc *recorder) remaining(v *check.View) iter.Seq[keyed] {
	return func(yield func(keyed) bool) {
		for partition, records := range v.Read.Partitions {
			for _, r := range records {
				m := keyed{key: r.Texts().Key}
				if r.ID != 0 {
					m = rc.keyed(v.State, r.ID)
				}
				m.partition = partition
				if !yield(m) {
					return
				}
			}
		}
	}
}

// reached yields the messages that the consumer is done with. Handled reports neither a tombstone nor a poison
// message, so such a record counts once the consumer has handled a later message of its partition.
func (rc *recorder) reached(v *check.View) iter.Seq[keyed] {
	return func(yield func(keyed) bool) {
		for id := range v.All().IDs() {
			if v.Record(id).Handled > 0 && !yield(rc.keyed(v.State, id)) {
				return
			}
		}
		for _, records := range v.Read.Partitions {
			isPassed := false
			for _, r := range slices.Backward(records) {
				m := keyed{key: r.Texts().Key, sent: math.MaxInt}
				if r.ID != 0 && !v.Record(r.ID).Poisoned {
					isPassed = isPassed || v.Record(r.ID).Handled > 0
					continue
				} else if r.ID != 0 {
					m = rc.keyed(v.State, r.ID)
				}
				if isPassed && !yield(m) {
					return
				}
			}
		}
	}
}

// findReplaced returns those of the messages that a read lacks, and whose keys fit a compaction.
func (rc *recorder) findReplaced(v *check.View, messages []history.ID) []history.ID {
	missing := seq.Filter(messages, func(id history.ID) bool { return v.Copies(id) == 0 })
	if len(missing) == 0 || !rc.traits.Compacts {
		return nil
	}
	return compacted(rc.allKeyed(v.State, missing), rc.remaining(v))
}

// findSuperseded returns those of the messages for whose key the consumer has handled a message that may be later.
func (rc *recorder) findSuperseded(v *check.View, messages []history.ID) []history.ID {
	found := superseded(rc.allKeyed(v.State, messages), rc.reached(v))
	return seq.Map(found, func(m keyed) history.ID { return m.id })
}

// survey is a read of a Kafka topic that may be compacted.
type survey struct {
	*check.Topic
	// gaps has the offsets without a record. Each message that compaction has removed has left one, whereas a message that was
	// never stored has not.
	gaps map[backend.Place]bool
	// absent has the acknowledged messages that the read lacks.
	absent []history.ID
}

// readGaps reads a topic that may be compacted. It returns nil for any other topic, and if the read fails.
func (rc *recorder) readGaps() *survey {
	mayCompact, mayDelete := rc.readPolicy()
	if !mayCompact {
		return nil
	}
	ctx, cancel := rc.limited(check.UsualLimit + rc.reference.timeToRead())
	defer cancel()
	asOf := rc.history.Now()
	partitions := make([][]history.Stored, rc.traits.Partitions)
	layouts, err := store.ReadEach(ctx, len(partitions), func(ctx context.Context, p int) (reference.Layout, error) {
		return rc.backend.Survey(ctx, p, func(r store.Record) {
			record := rc.history.Stored(r.Offset, r.Value)
			if record.ID == 0 {
				record = record.With(history.Texts{Key: r.Key})
			}
			partitions[p] = append(partitions[p], record)
		})
	})
	if err != nil {
		rc.env.Note("the reference client could not read the offsets of %q: %v", rc.name, err)
		return nil
	}
	s := &survey{gaps: map[backend.Place]bool{}}
	for p, layout := range layouts {
		rc.history.Promises().Sort(partitions[p])
		if !mayDelete && layout.Start > 0 { // Some implementations move the start when they compact.
			layout.Gaps = append(layout.Gaps, reference.Gap{To: layout.Start})
		}
		for _, gap := range layout.Gaps {
			for offset := gap.From; offset < gap.To; offset++ {
				s.gaps[backend.Place{Partition: p, Offset: offset}] = true
			}
		}
	}
	s.Topic = check.Peek(rc.history, asOf, partitions)
	s.absent = idsOf(s.Query(func(v *check.View) []check.Violation {
		return v.WhereSent(func(id history.ID) bool { return v.IsDue(id) && v.Copies(id) == 0 && !rc.isDiscarded(id) })
	}))
	return s
}

// markCompacted records the missing messages that were stored, and that compaction has removed since. If too few offsets
// are missing, nothing shows which of them those are, so it records none.
func (rc *recorder) markCompacted() {
	s := rc.readGaps()
	if s == nil {
		return
	}
	replaced := s.Query(func(v *check.View) []history.ID { return rc.findReplaced(v, s.absent) })
	if len(replaced) > len(s.gaps) {
		return
	}
	for _, id := range replaced {
		rc.noteOnce(history.Compacted, id, func(r *history.Record) bool { return r.Compacted })
	}
}

// releaseCompacted excuses the consumer from the messages that compaction removed before it fetched them. It does so
// only once the consumer has handled a later message with the key. It rereads the topic, because the cleaner keeps working.
func (rc *recorder) releaseCompacted(topic *check.Topic) {
	rc.report.T.Helper()
	if rc.backend.Mode().ReadsCompacted {
		rc.release(check.ConsumerComplete, byView, rc.findLeftOut(topic))
	}
	if !rc.traits.Compacts || topic.Holds(check.ConsumerComplete) {
		return
	}
	s := rc.readGaps()
	if s == nil {
		return
	}
	demands := rc.demands()
	isUnreceived := func(at backend.Place) bool {
		return demands[at.Partition].Omits(at.Offset) || at.Offset < demands[at.Partition].Start()
	}
	var omitted, passed []history.ID
	hasUnhandled := s.Query(func(v *check.View) bool {
		undelivered := seq.Filter(s.absent, func(id history.ID) bool { return len(v.Record(id).Deliveries) == 0 })
		passed = rc.findSuperseded(v, rc.findReplaced(v, undelivered))
		// Each replica has its own cleaner, so the consumer may have read one that was further ahead.
		omitted = rc.findSuperseded(v, idsOf(v.Where(func(p check.Placed) bool {
			return rc.traits.HasReplicas && p.NeedsHandling() && demands[p.Partition].Omits(p.Offset)
		})))
		return slices.ContainsFunc(passed, func(id history.ID) bool { return v.Record(id).Handled == 0 })
	})
	if hasUnhandled && slices.ContainsFunc(demands, func(d tally.Demand) bool { return len(d.Runs) == 0 }) {
		rc.owners.Reject("compaction has removed unhandled messages of %q, and the links cannot tell whether the consumer had "+
			"received them: set Keys in the topic's Spec so high that no key repeats", rc.name)
	}
	// A message of the reference client needs its own offset. The others share the offsets that the consumer has not received.
	passed = seq.Filter(passed, func(id history.ID) bool {
		at := rc.pace.locationOf(id)
		return at == nil || s.gaps[*at] && isUnreceived(*at)
	})
	if len(passed) > seq.Count(slices.Collect(maps.Keys(s.gaps)), isUnreceived) {
		passed = nil
	}
	rc.release(check.ConsumerComplete, byCompaction, append(passed, omitted...))
}

// awaitsReplacement reports whether compaction has removed one of the messages for a later one that is unhandled too.
func (rc *recorder) awaitsReplacement(topic *check.Topic, gone []check.Violation) bool {
	return topic.Query(func(v *check.View) bool {
		replaced := rc.findReplaced(v, idsOf(gone))
		return len(rc.findSuperseded(v, replaced)) < len(replaced)
	})
}

// considerCompaction adds to the error about missing messages why compaction does not explain them. It ends the case without
// a verdict if tombstones would. The cleaner also removes a tombstone after delete.retention.ms, so its only trace is one more
// missing offset.
func (rc *recorder) considerCompaction(missing []check.Violation, err error) error {
	rc.report.T.Helper()
	s := rc.readGaps()
	if s == nil {
		return err
	}
	remains := map[string]bool{}
	replaced := s.Query(func(v *check.View) []history.ID {
		for m := range rc.remaining(v) {
			remains[m.key] = true
		}
		return rc.findReplaced(v, s.absent)
	})
	hasNoKey := func(m check.Violation) bool { return !remains[rc.keyOfID(m.ID)] }
	if seq.All(missing, hasNoKey) && len(s.gaps) > len(s.absent) {
		rc.owners.Reject("%q no longer has the key %q, and a tombstone that compaction has removed too would explain that: "+
			"raise the topic's delete.retention.ms, so that the checks can see tombstones", rc.name, rc.keyOfID(missing[0].ID))
	}
	if excess := len(replaced) - len(s.gaps); excess > 0 {
		return fmt.Errorf("%w; compaction has not removed at least %d of them, because too few offsets are missing", err, excess)
	}
	return err
}
