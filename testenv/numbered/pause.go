package numbered

import "github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"

// prepareTakeover ensures that the group has a member to take over from a program that stays paused. Otherwise a correct
// service would be blamed for a stall, or a program that has not joined yet would be paused in vain.
func (t *Topic) prepareTakeover(next lifecycle.Fault) {
	t.report.T.Helper()
	if !next.PausesClient() || !next.Avoidable || !next.Lasting || !t.history.Query(hasDeliveries) {
		return
	}
	isAlone := func() bool {
		n, err := t.countConsumers()
		return n == 1 && err == nil
	}
	t.await(t.scaled(shareLimit), func() bool { return !isAlone() })
	if isAlone() {
		t.owners.Reject("the group %q has one member, so no other can take over while %s: start a second consumer before the fault, "+
			"or give the fault a duration with For", t.Group, next.Name)
	}
}
