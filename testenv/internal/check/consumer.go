package check

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The checks of what is delivered and committed.
var (
	ConsumerComplete = define(Check{
		ID: "consumer/complete", Text: "every stored record is handled", Limit: ConsumerLimit, Rule: Outstanding, Heading: "not handled",
		Doc: "Every stored record is handled, unless a case has marked it as poison. A reader skips none.",
	})
	ConsumerCommitsAll = define(Check{
		ID: "consumer/commits-all", Text: "every handled record is committed", Limit: ConsumerLimit, Rule: Uncommitted,
		Heading: "not committed",
		Doc:     "Every handled record is committed.",
	})
	ConsumerNoEarlyCommit = define(Check{
		ID:      "consumer/no-early-commit",
		Text:    "no record is committed before it is handled",
		Symptom: evidence.Loss,
		Stage:   Consumed,
		Rule:    committedEarly,
		Heading: "committed before they were handled",
		Doc:     "The committed offset never passes an unhandled record.",
	})
	ConsumerOrder = define(Check{
		ID:      "consumer/order",
		Text:    "records are delivered in the promised order",
		Symptom: evidence.Order,
		Stage:   Consumed,
		Rule:    deliveredLate,
		Heading: "passed to the handler out of order",
		Hint:    "if the consumer is a worker pool, set Client.Key or Client.AnyOrder",
		Doc:     "First deliveries are in the promised order.",
	})
	ConsumerNoPhantoms = define(Check{
		ID:      "consumer/no-phantoms",
		Text:    "no aborted or unknown record is delivered",
		Symptom: evidence.Phantom,
		Stage:   Consumed,
		Rule:    phantoms,
		Heading: "delivered, but aborted or never sent",
		Hint:    "if the consumer is meant to read aborted transactions, unset Client.ReadCommitted",
		Doc:     "No aborted record or transaction marker is delivered.",
	})
	ConsumerNoReplay = define(Check{
		ID:      "consumer/no-replay",
		Text:    "a restarted consumer gets no committed record",
		Symptom: evidence.Duplicates,
		Stage:   Consumed,
		Rule:    replayed,
		Heading: "delivered again",
		Doc:     "A consumer that restarts or takes over a partition gets no committed record. A reader gets no record twice.",
	})
	ConsumerNoRewind = define(Check{
		ID:      "consumer/no-rewind",
		Text:    "the group never goes back to records that it had committed before the fault",
		Symptom: evidence.Duplicates,
		Heading: "delivered again, or no longer committed",
		Stage:   Consumed,
		Rule:    rewound,
		When:    func(v *View) bool { return len(replayed(v)) == 0 }, // a replay is also a rewind
		Doc: "Records that were committed before a fault, a restart or a seek are not handled again, unless a fault is seen to " +
			"undo their commit. Claims apply it if they start with one member, on Kafka, and on Pulsar unless a process fails.",
	})
	ConsumerRetryOrder = define(Check{
		ID: "consumer/retry-order", Text: "no record overtakes one whose handler has failed", Symptom: evidence.Order,
		Heading: "delivered ahead of a failed record",
		Stage:   Consumed, Rule: overtookRetry,
		When: func(v *View) bool { return v.RetriesInOrder && len(Outstanding(v))+len(Uncommitted(v)) == 0 },
		Hint: "if the consumer retries through another topic or queue, set Client.DeadLetters",
		Doc:  "No record overtakes one whose handler has failed, within the promised order (Kafka, without `DeadLetters`).",
	})
	ConsumerKeepsFailedRecord = define(Check{
		ID:      "consumer/keeps-failed-record",
		Text:    "a record whose handler keeps failing is not committed",
		Symptom: evidence.Loss,
		Rule:    dropped,
		Heading: "committed although its handler has only failed",
		Hint:    "if the consumer moves such records elsewhere, set Client.DeadLetters",
		Doc:     "A record whose handler keeps failing is not committed (in `handler-keeps-failing`).",
	})
	ConsumerRetriesCommit = define(Check{
		ID: "consumer/retries-commit", Level: Advisory, Text: "the rejected commits are repeated", Limit: UsualLimit,
		Rule: Uncommitted, Heading: "not committed",
		Doc: "A rejected commit is repeated without a further record (in `commits-rejected`).",
	})
	ConsumerReadsRetained = define(Check{
		ID: "consumer/reads-retained", Text: "the records that retention has left are handled", Limit: ProducerLimit,
		Rule: Unhandled, Heading: "not handled",
		Doc: "After its position has expired, the consumer reads all remaining records (in `records-expire` and `retention-overtakes`).",
	})
	ConsumerDetectsTruncation = define(Check{
		ID:      "consumer/detects-truncation",
		Text:    "the records that replace the truncated ones are handled",
		Limit:   5 * time.Second,
		Symptom: evidence.Loss,
		Needs:   []string{"consumer/resumes"},
		Rule:    Unhandled,
		Heading: "skipped records",
		Doc:     "After the log was truncated, the consumer gets the records that reuse the offsets (in `unclean-election`).",
	})
)

// Outstanding returns the records that the consumer still has to handle. Without [history.Promises.AtLeastOnce], it omits
// committed records, which will not be redelivered: [ConsumerNoEarlyCommit] reports them.
func Outstanding(v *View) []Violation {
	if v.AtLeastOnce {
		return append(removedUnhandled(v), Unhandled(v)...)
	}
	return v.Where(func(p Placed) bool {
		if v.Reader {
			return len(p.Deliveries) == 0
		}
		return p.Handled == 0 && v.CommittedAt(p) == 0
	})
}

// removedUnhandled returns the unhandled records that are known to have been stored, and that the topic no longer has. If
// only a client under test says that a record was stored, [TopicNoLoss] reports it.
func removedUnhandled(v *View) []Violation {
	return v.WhereSent(func(id history.ID) bool {
		if v.Copies(id) > 0 { // This comes first, because it is cheap and nearly always true.
			return false
		}
		r := v.Record(id)
		wasStored := r.Caller == history.Reference || r.Compacted
		return wasStored && r.NeedsHandling() && v.IsDue(id)
	})
}

// Unhandled returns the stored records that are not handled, apart from the poison ones.
func Unhandled(v *View) []Violation {
	return v.whereAmong(v.deliverableIf(v.needsHandling), Placed.NeedsHandling)
}

// CountUnhandled returns how many records [Unhandled] would return, without loading them.
func CountUnhandled(v *View) (n int) {
	for _, records := range v.Read.Partitions {
		n += seq.Count(records, func(r history.Stored) bool { return r.ID != 0 && v.needsHandling(r.ID) && !v.is(r.ID, history.Aborted) })
	}
	return n
}

func (v *View) needsHandling(id history.ID) bool {
	_, needs, _ := v.Progress(id)
	return needs
}

// Uncommitted returns the stored records that were not seen to be committed.
func Uncommitted(v *View) []Violation {
	return v.Where(func(p Placed) bool { return v.CommittedAt(p) == 0 })
}

func committedEarly(v *View) (found []Violation) {
	for p := range v.Deliverable() {
		switch at := v.CommittedAt(p); {
		case at > 0 && p.Handled == 0 && len(p.Deliveries) == 0:
			found = append(found, v.violation(p, " [never delivered]"))
		case at > 0 && (p.Handled == 0 || p.Handled > at):
			found = append(found, v.violation(p, ""))
		}
	}
	return found
}

// dropped returns the committed records whose handler was retried and never succeeded. committedEarly reports a record
// that is committed after its first error.
func dropped(v *View) []Violation {
	return v.Where(func(p Placed) bool {
		wasRetried := p.Rejected && len(p.Deliveries) > 1
		return wasRetried && p.Handled == 0 && v.CommittedAt(p) > 0
	})
}

// unordered reports whether any delivery order is allowed. That includes a truncated log, where a delivered record may be
// stored again.
func (v *View) unordered() bool { return v.AnyOrder && !v.Reader || v.Truncated }

// deliveredLate returns the records delivered out of order. It compares first deliveries only, since a group may go back
// to its committed offset. Results are compared only within the partition that has them.
func deliveredLate(v *View) []Violation {
	return v.inversions("before", func(p Placed) (r rank) {
		if v.unordered() || len(p.Deliveries) == 0 || p.Discarded {
			return r
		}
		first := p.Deliveries[0]
		r = rank{lowest: first.At, highest: first.At}
		if len(v.Collections) > 0 {
			r.caller = first.Member
		}
		if v.Shuffled {
			r.lowest = v.Earliest(first) + 1
		}
		return r
	})
}

// overtookRetry returns the records whose last delivery came before an earlier, failed record was finally handled.
func overtookRetry(v *View) []Violation {
	retryHandledAt := map[lane]int{}
	return v.Where(func(p Placed) bool {
		if v.unordered() || len(p.Deliveries) == 0 || v.Copies(p.ID) > 1 {
			return false
		}
		l := v.laneOf(p, 0)
		overtook := p.Deliveries[len(p.Deliveries)-1].At < retryHandledAt[l]
		if p.Rejected && !p.Excused && len(p.Deliveries) > 1 {
			retryHandledAt[l] = max(retryHandledAt[l], p.Handled)
		}
		return overtook
	})
}

// phantoms returns the delivered records that were aborted or never sent. It skips stored values that nobody sent, which
// [TopicNoPhantoms] reports.
func phantoms(v *View) []Violation {
	found := v.WhereSent(func(id history.ID) bool { return v.is(id, history.Aborted) && len(v.Record(id).Deliveries) > 0 })
	for i := range found {
		found[i].Text += " (aborted)"
	}
	stored := map[string]bool{}
	for _, records := range v.Read.Partitions {
		for _, r := range records {
			if r.ID == 0 {
				stored[r.Texts().Foreign] = true
			}
		}
	}
	for _, value := range v.Foreign {
		if !stored[value] {
			found = append(found, Unknown(value))
		}
	}
	return found
}

// replayed returns the records that a member got although they were committed when it started or took over their
// partition. If each record is promised only once, as for a reader, it returns those with more deliveries than copies.
func replayed(v *View) []Violation {
	return v.Where(func(p Placed) bool {
		if v.Reader || v.Once {
			return len(p.Deliveries) > v.Copies(p.ID)
		}
		wasCommitted := func(d history.Delivery) bool { return p.Elsewhere || p.Below(v.Resumed[d.Member]) }
		return !v.Replays && v.Copies(p.ID) == 1 && slices.ContainsFunc(p.Deliveries, wasCommitted)
	})
}
