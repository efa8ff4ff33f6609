package numbered

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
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

func (r *removals) isAsked(v *check.View, id history.ID) bool {
	_, acknowledged := v.Outcome(id)
	return int64(id) <= r.askedUpTo.Load() || acknowledged <= r.beforeFaultAsOf && r.beforeFault.Copies(id) == 0
}

// wasStored reports whether the reference client has written or read an acknowledged message. The word of the producer
// under test is no proof.
func (t *Topic) wasStored(v *check.View, id history.ID) bool {
	return v.Record(id).Caller == history.Reference || t.storedAtFault.Copies(id) > 0
}

// reachesEnd reports whether a read has a message in each partition that was sent after it began. On Pulsar, an open
// transaction hides the later messages.
func reachesEnd(v *check.View) bool {
	isNew := func(r history.Stored) bool { return r.ID != 0 && v.Record(r.ID).Call > v.Read.AsOf }
	return !slices.ContainsFunc(v.Read.Partitions, func(records []history.Stored) bool { return !slices.ContainsFunc(records, isNew) })
}

// findRemoved returns the unhandled messages that are known to have been stored, and that a read lacks although the case
// has not asked for that.
func (t *Topic) findRemoved(topic *check.Topic) []check.Violation {
	t.report.T.Helper()
	removed := check.Query(topic, func(v *check.View) []check.Violation {
		if !reachesEnd(v) {
			return nil
		}
		return v.WhereSent(func(id history.ID) bool {
			return v.Record(id).Handled == 0 && v.IsDue(id) && v.Copies(id) == 0 && t.wasStored(v, id) && !t.removals.isAsked(v, id)
		})
	})
	if len(removed) == 0 || t.spec.Keys == 0 || t.backend.compacts == nil {
		return removed
	}
	ctx, cancel := context.WithTimeout(t.env.Context(), hooks.Of(t.env).Settings.Scaled(check.UsualLimit))
	defer cancel()
	if t.backend.compacts(ctx) {
		t.env.Note("compaction may have removed %d unhandled messages of %q, so they are not required", len(removed), t.Name)
		return nil
	}
	return removed
}

func (t *Topic) unhandledOf(messages []check.Violation) []check.Violation {
	return history.Query(t.history, func(s *history.State) []check.Violation {
		return slices.DeleteFunc(slices.Clone(messages), func(m check.Violation) bool { return s.Record(m.ID).Handled > 0 })
	})
}

// reportRemoved fails the case for messages that have left the topic unhandled, and reports whether the check has passed.
func (t *Topic) reportRemoved(topic *check.Topic, lost []check.Violation, limit time.Duration) bool {
	t.report.T.Helper()
	owners, c := hooks.Of(t.env), check.ConsumerComplete
	c.Symptom = evidence.Loss
	signs := verdict.Signs{BrokerAct: "it had stored these messages, and no longer has them"}
	requests := owners.Leases.Tally().Read()
	for _, request := range []string{"DeleteRecords", "DeleteTopics"} {
		if requests.HasSucceeded(request, time.Time{}) {
			signs = verdict.Signs{Unexplained: "a client of the case has sent " + request}
		}
	}
	defer owners.Judge.WithWitness("", nil)()
	err := fmt.Errorf("after %v, %w", limit, check.Listing(c.Finding, lost))
	return t.report.Conclude(c, judge.WithSigns(signs, explainRemoved(topic, lost[0].ID, err)))
}

// explainRemoved adds to err that the topic lacks the unhandled messages, of which first is the oldest.
func explainRemoved(topic *check.Topic, first history.ID, err error) error {
	return judge.WithSigns(signsOfStart(topic, first), fmt.Errorf("%w, and the topic no longer has them", err))
}

// signsOfStart says where the partitions begin whose first message is later than a missing one.
func signsOfStart(topic *check.Topic, missing history.ID) verdict.Signs {
	const maxListed = 3
	starts := check.Query(topic, func(v *check.View) (starts []string) {
		for p, records := range v.Read.Partitions {
			if len(records) > 0 && records[0].ID > missing && records[0].Offset > 0 && len(starts) < maxListed {
				const format = "partition %d now begins at %s, with message %d"
				starts = append(starts, fmt.Sprintf(format, p, v.Position(records[0].Offset), records[0].ID))
			}
		}
		return starts
	})
	return verdict.Signs{Unexplained: strings.Join(starts, "; ")}
}
