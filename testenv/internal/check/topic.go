package check

import (
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The checks of what is stored.
var (
	TopicAsSent = define(Check{
		ID: "topic/as-sent", Text: "they are stored as they were sent", Limit: 15 * time.Second,
		Doc: "Before any fault, the client's records are in the topic that it was given, with the values that were sent. " +
			"A wrapper that encodes values needs `Encode` and `Decode`.",
	})
	TopicNoLoss = define(Check{
		ID: "topic/no-loss", Text: "every acknowledged record is stored", Symptom: evidence.Loss, Stage: Stored, Rule: lost,
		Heading: "not stored",
		Doc:     "Every acknowledged record is stored.",
	})
	ServiceFlushes = define(Check{
		ID: "service/flushes", Text: "what the service has reported as sent is stored when it returns", Symptom: evidence.Loss,
		Rule: unflushed, Heading: "stored only after the service had stopped, when a real process would have ended",
		Hint: "flush or close the producer before the function of RunService returns; " +
			"to survive a kill, report a message as sent only once the broker has confirmed it",
		Doc: "No message that a service of `RunService` has reported as sent is stored only by the goroutines that it has left behind.",
	})
	TopicNoDuplicates = define(Check{
		ID:      "topic/no-duplicates",
		Text:    "no acknowledged record is stored more often than promised",
		Symptom: evidence.Duplicates,
		Stage:   Stored,
		Rule:    duplicated,
		Heading: "stored more than once",
		Hint:    "if the producer is not meant to be idempotent, set Client.Repeats",
		Doc: "No acknowledged record is stored twice. It applies to Kafka without `Repeats`, " +
			"and to Pulsar's producer-only claims, which enable deduplication.",
	})
	TopicOrder = define(Check{
		ID: "topic/order", Text: "each caller's records are stored in order", Symptom: evidence.Order, Stage: Stored, Rule: storedLate,
		Heading: "stored out of order",
		Doc:     "Each caller's acknowledged records are in order within a partition.",
	})
	TopicNoPhantoms = define(Check{
		ID: "topic/no-phantoms", Text: "only records that were sent are stored", Symptom: evidence.Phantom, Stage: Stored, Rule: NeverSent,
		Heading: "stored, but never sent",
		Doc:     "Only records that were sent are stored.",
	})
	TopicKeyAffinity = define(Check{
		ID: "topic/key-affinity", Text: "records with the same key are stored in one partition", Symptom: evidence.Order,
		Heading: "in another partition than their key",
		Stage:   Stored, Rule: strayed, When: func(v *View) bool { return !v.Grown },
		Hint: "choose a partitioner that hashes the key over all partitions, including unavailable ones",
		Doc:  "Records with the same key are stored in one partition, also while one has no leader (Kafka, with `Key`).",
	})
	TopicNoAborted = define(Check{
		ID: "topic/no-aborted", Text: "no record of an aborted transaction is visible", Symptom: evidence.Phantom,
		Heading: "aborted, but visible",
		Stage:   Stored, Rule: visibleThoughAborted, When: transactional,
		Doc: "No record of an aborted transaction is visible.",
	})
	TopicAtomic = define(Check{
		ID: "topic/atomic", Text: "each transaction is visible entirely or not at all", Symptom: evidence.Loss,
		Heading: "missing from a visible transaction",
		Stage:   Stored, Rule: torn, When: transactional,
		Doc: "A transaction is visible entirely or not at all.",
	})
	TopicAbortHolds = define(Check{
		ID:      "topic/abort-holds",
		Text:    "no transaction is visible whose abort was reported as successful",
		Symptom: evidence.Phantom,
		Rule:    visibleThoughRevoked,
		Heading: "the commit failed and the abort succeeded, but these records are committed",
		Doc:     "An abort that follows a failed commit succeeds only if the records are not committed (in `commit-unconfirmed`).",
	})
)

func transactional(v *View) bool { return v.Transactional }

func lost(v *View) []Violation {
	return v.WhereSent(func(id history.ID) bool {
		return v.IsDue(id) && v.Copies(id) == 0 && !v.Record(id).Compacted && !v.Record(id).Discarded
	})
}

func unflushed(v *View) []Violation {
	return v.WhereSent(func(id history.ID) bool { return v.Record(id).Unflushed })
}

// LostByBroker returns the lost records of the reference client, for which no client under test is to blame.
func LostByBroker(v *View) []Violation {
	return v.WhereSent(func(id history.ID) bool {
		return v.IsDue(id) && v.Copies(id) == 0 && v.Record(id).Caller == history.Reference
	})
}

func duplicated(v *View) []Violation {
	return v.Where(func(p Placed) bool {
		return !v.Repeats && p.Caller != history.Reference && v.is(p.ID, history.Acknowledged) && v.Copies(p.ID) > 1
	})
}

// storedLate returns the records stored out of order. It ignores duplicates and failed calls: an abandoned attempt may
// arrive at any time.
func storedLate(v *View) []Violation {
	found := v.inversions("stored after", func(p Placed) rank {
		switch {
		case p.Caller == history.Reference || !v.is(p.ID, history.Acknowledged):
			return rank{}
		case v.sharesOrder(p):
			return rank{}
		case v.Repeats:
			return rank{p.Caller, p.Call, p.Call}
		}
		return rank{p.Caller, int(p.ID), int(p.ID)}
	})
	return append(found, overtaken(v)...)
}

func (v *View) sharesOrder(p Placed) bool { return v.SharedOrder && p.Caller > 0 }

// overtaken returns the records of a shared order that are stored after one whose call began after their acknowledgement.
func overtaken(v *View) (found []Violation) {
	latest := map[lane]history.ID{}
	for p := range v.Deliverable() {
		outcome, acknowledged := v.Outcome(p.ID)
		if !v.sharesOrder(p) || outcome != history.Acknowledged || v.Copies(p.ID) > 1 {
			continue
		}
		l := v.laneOf(p, 0)
		if later := latest[l]; later < p.ID {
			latest[l] = p.ID
		} else if acknowledged < v.Record(later).Call {
			found = append(found, v.violation(p, fmt.Sprintf(" [stored after #%d]", later)))
		}
	}
	return found
}

// NeverSent returns the stored values that nobody sent.
func NeverSent(v *View) (found []Violation) {
	for _, records := range v.Read.Partitions {
		for _, r := range records {
			if r.ID == 0 {
				found = append(found, Unknown(r.Texts().Foreign))
			}
		}
	}
	return found
}

// strayed returns the client's records that are not in the same partition as the first record with their key.
func strayed(v *View) []Violation {
	home := map[string]int{}
	return v.Where(func(p Placed) bool {
		key := p.Texts().Key
		if !v.Keyed || key == "" || p.Caller == history.Reference {
			return false
		}
		if _, seen := home[key]; !seen {
			home[key] = p.Partition
		}
		return home[key] != p.Partition
	})
}

func visibleThoughAborted(v *View) []Violation {
	return v.WhereSent(func(id history.ID) bool { return v.is(id, history.Aborted) && v.Copies(id) > 0 })
}

func visibleThoughRevoked(v *View) []Violation {
	return v.Where(func(p Placed) bool { return v.is(p.ID, history.Revoked) })
}

// torn returns the missing records of partly visible transactions whose outcome is unknown. Other rules cover
// those with a known outcome.
func torn(v *View) []Violation {
	visible := map[int]bool{}
	for p := range v.Deliverable() {
		visible[p.Call] = p.Caller != history.Reference
	}
	return v.WhereSent(func(id history.ID) bool {
		outcome, _ := v.Outcome(id)
		return (outcome == 0 || outcome == history.Revoked) && visible[v.Record(id).Call] && v.Copies(id) == 0
	})
}

// Queuing is the caller of a case's asynchronous sends. It is outside the order that the other callers share.
const Queuing = 0

// unreported returns the asynchronous sends that have no result and are not stored, although a later one was acknowledged
// before the read.
func unreported(v *View) []Violation {
	var latest history.ID
	for id := range v.All().IDs() {
		if v.Record(id).Caller == Queuing && v.IsDue(id) {
			latest = id
		}
	}
	return v.WhereSent(func(id history.ID) bool {
		r := v.Record(id)
		return r.Caller == Queuing && id < latest && !r.HasResult() && r.Handled == 0 && v.Copies(id) == 0
	})
}
