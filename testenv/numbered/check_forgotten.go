package numbered

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// The functions in this file are about a broker under test, which must keep the acknowledgements and commits that it has
// confirmed.

// mayUndoCommits reports whether a fault excuses a broker that forgets commits or acknowledgements.
func (t *Topic) mayUndoCommits(next lifecycle.Fault) bool {
	// Another fault may keep the broker from storing them.
	if t.owners.Case.Client.IsNone && next.Graceful && !t.owners.Faults.AnyActive() {
		return false
	}
	return next.IsOpaque() || next.MayForget && !t.traits.KeepsCommits
}

// noteConfirmed records the acknowledgements beyond the group's position that a broker under test has confirmed before a
// graceful fault.
func (t *Topic) noteConfirmed(next lifecycle.Fault) {
	t.report.T.Helper()
	mustKeep := t.owners.Case.Client.IsNone && next.Graceful
	if !mustKeep || t.spec.Repeats || !t.history.Query(hasDeliveries) {
		return
	}
	if err := t.noteConfirmations(); err != nil {
		why := fmt.Sprintf("the acknowledgements could not be read before the fault (%v); inject it while the broker responds", err)
		t.owners.Judge.NotChecked(check.ConsumerNoRewind.ID, why)
	}
}

// signsOfRewind adds to [explainer.signsOfRepeat] that a broker under test has delivered an acknowledged message again.
func (t *Topic) signsOfRewind(topic *check.Topic, id history.ID) verdict.Signs {
	s := t.signsOfRepeat(topic, id)
	if !t.owners.Case.Client.IsNone || !t.owners.Leases.Tally().Read().Rewound.IsZero() {
		return s
	}
	delivered := t.backend.Deliveries()
	isUnasked := func(_ *check.View, p check.Placed) bool { return p.ID == id && delivered.Of(p).IsRepeatedUnasked }
	if len(topic.Select(isUnasked)) > 0 {
		s.BrokerAct = fmt.Sprintf("it has delivered message #%d again, although it had accepted its acknowledgement", id)
	}
	return s
}
