package numbered

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// removals says which messages the case has removed on purpose. The history knows those of ExpireRecords.
type removals struct {
	// askedUpTo is the latest message that DeleteTopic or ElectUnclean may have removed.
	askedUpTo atomic.Int64
	// beforeFault has the messages that remained when the first fault began, of those that were acknowledged by the event
	// beforeFaultAsOf. The case's set-up has removed the others.
	beforeFault     check.Census
	beforeFaultAsOf int
}

func (t *Topic) noteRemoval(how kafka.Removal) {
	if how == kafka.Expired {
		t.history.Append(history.Event{Kind: history.Expired})
	} else {
		t.removals.askedUpTo.Store(int64(t.history.Len()))
	}
}

func (r *removals) isDiscarded(id history.ID) bool { return int64(id) <= r.askedUpTo.Load() }

func (r *removals) leftBeforeFault(v *check.View, id history.ID) bool {
	_, acknowledged := v.Outcome(id)
	return acknowledged <= r.beforeFaultAsOf && r.beforeFault.Copies(id) == 0
}

// wasStored reports whether the reference client has written or read an acknowledged message, or has found the missing
// offset that its compaction has left. An acknowledgement reported by the producer under test is not proof.
func (t *Topic) wasStored(v *check.View, id history.ID) bool {
	r := v.Record(id)
	return r.Caller == history.Reference || r.Compacted || t.storedAtFault.Copies(id) > 0
}

// watchReceived returns a function that reports whether the links had seen, by the time of this call, that a Kafka
// consumer holds one of the reference client's messages, or had consumed it before a fault.
func (t *Topic) watchReceived() func(history.ID) bool {
	demands := t.demands()
	return func(id history.ID) bool {
		at := t.pace.locationOf(id)
		return at != nil && (demands[at.partition].Holds(at.offset) || t.excuses.earlierDemands.hasConsumed(*at))
	}
}

// reachesEnd reports whether each partition of a read has a message that was sent after the read began. A read may stop
// early on Pulsar, where an open transaction hides the later messages.
func reachesEnd(v *check.View) bool {
	isNew := func(r history.Stored) bool { return r.ID != 0 && v.Record(r.ID).Call > v.Read.AsOf }
	hasNew := func(records []history.Stored) bool { return slices.ContainsFunc(records, isNew) }
	return seq.All(v.Read.Partitions, hasNew)
}

// findRemoved returns the unhandled messages that are known to have been stored, and that a read lacks although the case
// has not asked for that.
func (t *Topic) findRemoved(topic *check.Topic) []check.Violation {
	isReceived := t.watchReceived()
	missing := check.Query(topic, func(v *check.View) []check.Violation {
		if !reachesEnd(v) {
			return nil
		}
		return v.WhereSent(func(id history.ID) bool {
			if v.Record(id).Handled > 0 || !v.IsDue(id) || v.Copies(id) > 0 {
				return false
			}
			isOfSetUp := t.removals.leftBeforeFault(v, id) && !isReceived(id)
			return !isOfSetUp && !t.removals.isDiscarded(id)
		})
	})
	if len(t.onceStored(topic, missing)) < len(missing) {
		t.markCompacted()
	}
	return t.onceStored(topic, missing)
}

// restoreHandled returns a read with the handled messages that had left the topic before it, so that neither compaction nor
// retention hides what the consumer has done with them. It restores only those whose location is known.
func (t *Topic) restoreHandled(topic *check.Topic) *check.Topic {
	restored := map[int][]history.Stored{}
	for _, id := range check.Query(topic, handledAndAbsent) {
		at := t.pace.locationOf(id)
		if at == nil || t.removals.isDiscarded(id) {
			continue
		}
		records := topic.Read.Partitions[at.partition]
		if len(records) > 0 && at.offset < records[len(records)-1].Offset { // Otherwise it may be newer than the read.
			record := history.Stored{Offset: at.offset, ID: id}.With(history.Texts{OrderKey: t.keyOfID(id)})
			restored[at.partition] = append(restored[at.partition], record)
		}
	}
	if len(restored) == 0 {
		return topic
	}
	partitions := slices.Clone(topic.Read.Partitions)
	for p, records := range restored {
		partitions[p] = slices.Concat(records, partitions[p])
		t.history.Promises().Sort(partitions[p])
	}
	return check.Peek(t.history, topic.Read.AsOf, partitions)
}

func handledAndAbsent(v *check.View) (found []history.ID) {
	for id := range v.All().IDs() {
		if len(v.Record(id).Deliveries) > 0 && v.Copies(id) == 0 {
			found = append(found, id)
		}
	}
	return found
}

func (t *Topic) unhandledOf(messages []check.Violation) []check.Violation {
	return history.Query(t.history, func(s *history.State) []check.Violation {
		return slices.DeleteFunc(slices.Clone(messages), func(m check.Violation) bool { return s.Record(m.ID).Handled > 0 })
	})
}

// onceStored returns those of the missing messages that are known to have been stored.
func (t *Topic) onceStored(topic *check.Topic, missing []check.Violation) []check.Violation {
	return check.Query(topic, func(v *check.View) []check.Violation {
		return slices.DeleteFunc(slices.Clone(missing), func(m check.Violation) bool { return !t.wasStored(v, m.ID) })
	})
}

// stillOwed returns the messages of a read that the consumer can still handle to make up for the unhandled ones: those
// messages themselves, and the later ones for which compaction has removed them.
func (t *Topic) stillOwed(topic *check.Topic, unhandled []check.Violation) []check.Violation {
	messages := idsOf(unhandled)
	ids := setOf(messages)
	return check.Query(topic, func(v *check.View) []check.Violation {
		isSuperseded := setOf(t.findSuperseded(v, messages))
		keys := map[string]bool{}
		for _, id := range t.findReplaced(v, messages) {
			if !isSuperseded[id] {
				keys[t.keyOfID(id)] = true
			}
		}
		return v.Where(func(p check.Placed) bool {
			return ids[p.ID] || len(keys) > 0 && isUnhandled(p) && keys[t.keyOfID(p.ID)]
		})
	})
}

// retention returns the settings by which messages leave the topic, as far as the broker reports them.
func (t *Topic) retention() map[string]string {
	ctx, cancel := context.WithTimeout(t.env.Context(), hooks.Of(t.env).Settings.Scaled(check.UsualLimit))
	defer cancel()
	return t.backend.retention(ctx)
}

// signsOfRemoval returns the evidence about unhandled messages that have left the topic.
func (t *Topic) signsOfRemoval(gone []check.Violation) verdict.Signs {
	messages := idsOf(gone)
	signs := verdict.Signs{Unexplained: t.causeOfRemoval()}
	if id := seq.Find(messages, t.watchReceived()); id != 0 && !t.removals.isDiscarded(id) && t.mayCompact() {
		signs = unhandled(check.Placed{Stored: history.Stored{ID: id}})
	}
	signs.Handled = t.describeHandled(messages)
	return signs
}

// causeOfRemoval says why no side is named for messages that have left the topic. A setting, an operator and a bug of the
// broker all look the same to the reference client.
func (t *Topic) causeOfRemoval() string {
	requests := hooks.Of(t.env).Leases.Tally().Read()
	for _, request := range []string{"DeleteRecords", "DeleteTopics"} {
		if requests.HasSucceeded(request, time.Time{}) {
			return "a client of the case has sent " + request
		}
	}
	return "the run does not show what has removed the messages"
}

// explainRemoved adds the facts about messages that have left the topic to err, which lists the missing ones. gone has those
// of them that were stored once, and that the read lacks. It begins with the oldest, and may be empty.
func (t *Topic) explainRemoved(topic *check.Topic, missing int, gone []check.Violation, err error) error {
	if len(gone) == 0 {
		return err
	}
	starts := check.Query(topic, func(v *check.View) []string { return describeStarts(v, gone[0].ID) })
	return fmt.Errorf("%w; %s", err, describeRemoval(missing, len(gone), starts, t.retention()))
}

// describeRemoval says how many of the missing messages are gone, where the partitions begin, and the topic's settings.
func describeRemoval(missing, gone int, starts []string, retention map[string]string) string {
	count := fmt.Sprintf("the topic no longer has them (%d in all)", gone)
	if gone < missing {
		count = fmt.Sprintf("%d of these %d have left the topic", gone, missing)
	}
	facts := append([]string{count}, starts...)
	var settings []string
	for _, name := range slices.Sorted(maps.Keys(retention)) {
		settings = append(settings, name+"="+retention[name])
	}
	if len(settings) > 0 {
		facts = append(facts, "the topic has the settings "+strings.Join(settings, ", "))
	}
	return strings.Join(facts, "; ")
}

// describeStarts says where the partitions begin whose first message is later than a missing one.
func describeStarts(v *check.View, missing history.ID) (starts []string) {
	const maxListed = 3
	for p, records := range v.Read.Partitions {
		if len(records) > 0 && records[0].ID > missing && records[0].Offset > 0 && len(starts) < maxListed {
			const format = "partition %d now begins at %s, with message #%d"
			starts = append(starts, fmt.Sprintf(format, p, v.Position(records[0].Offset), records[0].ID))
		}
	}
	return starts
}
