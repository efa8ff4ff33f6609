package numbered

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// removals says which messages the case has removed on purpose.
type removals struct {
	// askedUpTo is the latest message that DeleteTopic or ElectUnclean may have removed.
	askedUpTo atomic.Int64
	// storedAtFault has the producer's messages that were read before the first fault.
	storedAtFault check.Census
}

func (rc *recorder) noteRemoval(isExpiry bool) {
	if isExpiry {
		rc.history.Append(history.Event{Kind: history.Expired})
		rc.expiredUpTo.Store(int64(rc.history.Len()))
	} else {
		rc.askedUpTo.Store(int64(rc.history.Len()))
	}
}

func (rc *recorder) isDiscarded(id history.ID) bool { return int64(id) <= rc.askedUpTo.Load() }

// findAbsent returns the messages that were acknowledged before a read, are missing from it, and meet a condition.
func findAbsent(topic *check.Topic, meets func(*history.Record) bool) []history.ID {
	return idsOf(topic.Query(func(v *check.View) []check.Violation {
		return v.WhereSent(func(id history.ID) bool { return v.IsDue(id) && v.Copies(id) == 0 && meets(v.Record(id)) })
	}))
}

// releaseDiscarded excuses the consumer from the messages that a fault has removed on purpose.
func (rc *recorder) releaseDiscarded(topic *check.Topic) {
	if rc.askedUpTo.Load() > 0 {
		unhandled := findAbsent(topic, func(r *history.Record) bool { return r.Handled == 0 })
		rc.release(check.ConsumerComplete, byDiscard, seq.Filter(unhandled, rc.isDiscarded))
	}
}

// releaseRemovedInSetUp excuses the consumer from the appended messages that had left the topic at the first fault, unless it
// had received them.
func (rc *recorder) releaseRemovedInSetUp(topic *check.Topic) {
	unhandled := findAbsent(topic, func(r *history.Record) bool { return r.Caller == history.Reference && r.Handled == 0 })
	rc.release(check.ConsumerComplete, bySetUp, slices.DeleteFunc(unhandled, rc.watchReceived()))
}

// findGone returns those of the messages that have left the topic. A message that is newer than all of a read has not, because
// an open transaction hides the later messages on Pulsar.
func findGone(topic *check.Topic, messages []check.Violation) []check.Violation {
	var newest history.ID
	for _, records := range topic.Read.Partitions {
		if len(records) > 0 {
			newest = max(newest, records[len(records)-1].ID)
		}
	}
	return seq.Filter(messages, func(m check.Violation) bool { return topic.Copies(m.ID) == 0 && (m.ID < newest || newest == 0) })
}

// onceStored returns those of the missing messages that the reference client has written or read. An acknowledgement
// reported by the producer under test is not proof.
func (rc *recorder) onceStored(topic *check.Topic, missing []check.Violation) []check.Violation {
	return topic.Query(func(v *check.View) []check.Violation {
		return seq.Filter(missing, func(m check.Violation) bool {
			return v.Record(m.ID).Caller == history.Reference || rc.storedAtFault.Copies(m.ID) > 0
		})
	})
}

// restoreHandled returns a read with the handled messages that had left the topic before it, so that neither compaction nor
// retention hides what the consumer has done with them. It restores only those whose location is known.
func (rc *recorder) restoreHandled(topic *check.Topic) *check.Topic {
	restored := map[int][]history.Stored{}
	absent := topic.Query(func(v *check.View) []check.Violation {
		return v.WhereSent(func(id history.ID) bool { return len(v.Record(id).Deliveries) > 0 && v.Copies(id) == 0 })
	})
	for _, id := range idsOf(absent) {
		at := rc.pace.locationOf(id)
		if at == nil || rc.isDiscarded(id) {
			continue
		}
		records := topic.Read.Partitions[at.Partition]
		if len(records) > 0 && at.Offset < records[len(records)-1].Offset { // Otherwise it may be newer than the read.
			record := history.Stored{Offset: at.Offset, ID: id}.With(history.Texts{OrderKey: rc.keyOfID(id)})
			restored[at.Partition] = append(restored[at.Partition], record)
		}
	}
	if len(restored) == 0 {
		return topic
	}
	partitions := slices.Clone(topic.Read.Partitions)
	for p, records := range restored {
		partitions[p] = slices.Concat(records, partitions[p])
		rc.history.Promises().Sort(partitions[p])
	}
	return check.Record(rc.history, topic.Read.AsOf, partitions)
}

// causeOfRemoval says why no side is named for messages that have left the topic. A setting, an operator and a bug of the
// broker all look the same to the reference client.
func (rc *recorder) causeOfRemoval() string {
	requests := rc.owners.Leases.Tally().Read()
	for _, request := range []string{"DeleteRecords", "DeleteTopics"} {
		if requests.HasSucceeded(request, time.Time{}) {
			return "a client of the case has sent " + request
		}
	}
	return "the run does not show what has removed the messages"
}

// explainRemoved adds the facts about messages that have left the topic to err, which lists the missing ones. gone has those
// of them that were stored once, and that the read lacks. It begins with the oldest, and may be empty.
func (rc *recorder) explainRemoved(topic *check.Topic, missing int, gone []check.Violation, err error) error {
	if len(gone) == 0 {
		return err
	}
	starts := topic.Query(func(v *check.View) []string { return describeStarts(v, gone[0].ID) })
	return fmt.Errorf("%w; %s", err, describeRemoval(missing, len(gone), starts, rc.retention()))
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
