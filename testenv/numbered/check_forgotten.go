package numbered

import (
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// The functions in this file are about a broker under test, which must keep the acknowledgements and commits that it has
// confirmed.

// mayUndoCommits reports whether a fault excuses a broker that forgets commits or acknowledgements.
func (t *Topic) mayUndoCommits(next lifecycle.Fault) bool {
	// Another fault may keep the broker from storing them.
	if t.owners.Case.Client.IsNone && next.Graceful && !t.owners.Faults.AnyActive() {
		return false
	}
	return next.IsOpaque() || next.MayForget && !t.backend.promises.KeepsCommits
}

// noteConfirmed records the acknowledgements beyond the group's position that a broker under test has confirmed before a
// graceful fault. A Pulsar broker is asked for them, because most clients want no response to an acknowledgement.
func (t *Topic) noteConfirmed(next lifecycle.Fault) {
	t.report.T.Helper()
	isShareGroup := t.backend.kind == onKafka && t.backend.store.HidesDelivered()
	acknowledgesSingly := t.backend.kind == onPulsar || isShareGroup
	mustKeep := t.owners.Case.Client.IsNone && next.Graceful
	if !mustKeep || !acknowledgesSingly || t.spec.Repeats || !t.history.Query(hasDeliveries) {
		return
	}
	ids, err := t.readConfirmed()
	if err != nil {
		why := fmt.Sprintf("the acknowledgements could not be read before the fault (%v); inject it while the broker responds", err)
		t.owners.Judge.NotChecked(check.ConsumerNoRewind.ID, why)
	}
	for _, id := range ids {
		t.noteOnce(history.AckConfirmed, id, func(r *history.Record) bool { return r.AckConfirmed > 0 })
	}
}

func (t *Topic) readConfirmed() ([]history.ID, error) {
	delivered := t.readDeliveries()
	isConfirmed := func(_ *check.View, p check.Placed) bool { return !delivered.of(p).Acknowledged.IsZero() }
	if t.backend.kind == onPulsar {
		ranges, err := t.readAcknowledgedRanges()
		if err != nil || len(slices.Concat(ranges...)) == 0 {
			return nil, err
		}
		isConfirmed = func(_ *check.View, p check.Placed) bool {
			return slices.ContainsFunc(ranges[p.Partition], func(r store.Range) bool { return r.First <= p.Offset && p.Offset <= r.Last })
		}
	}
	topic, err := t.readWithoutAppending(bestEffortLimit)
	if err != nil {
		return nil, err
	}
	return seq.Map(placedWhere(topic, isConfirmed), func(p check.Placed) history.ID { return p.ID }), nil
}

func (t *Topic) readAcknowledgedRanges() (byPartition [][]store.Range, _ error) {
	ctx, cancel := t.limited(bestEffortLimit)
	defer cancel()
	for p := range t.backend.partitions {
		ranges, err := t.backend.pulsar.Acknowledged(ctx, p)
		if err != nil {
			return nil, err
		}
		byPartition = append(byPartition, ranges)
	}
	return byPartition, nil
}

// signsOfRewind adds to [blame.signsOfRepeat] that a broker under test has delivered an acknowledged message again.
func (t *Topic) signsOfRewind(topic *check.Topic, id history.ID) verdict.Signs {
	s := t.signsOfRepeat(topic, id)
	if !t.owners.Case.Client.IsNone || !t.owners.Leases.Tally().Read().Rewound.IsZero() {
		return s
	}
	delivered := t.readDeliveries()
	isRepeated := func(_ *check.View, p check.Placed) bool { return p.ID == id && delivered.of(p).IsRepeatedUnasked }
	if len(placedWhere(topic, isRepeated)) > 0 {
		s.BrokerAct = fmt.Sprintf("it has delivered message #%d again, although it had accepted its acknowledgement", id)
	}
	return s
}
