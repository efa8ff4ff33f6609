package numbered

import "github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"

// prepareTakeover ensures that the group has a member to take over from a program that stays paused. Otherwise a correct
// service would be blamed for a stall, or a program that has not joined yet would be paused in vain.
func (in *instances) prepareTakeover(next lifecycle.Fault) {
	in.report.T.Helper()
	if !next.PausesClient() || !next.Avoidable || !next.Lasting || !in.history.Query(hasDeliveries) {
		return
	}
	isAlone := func() bool {
		n, err := in.brokerView.countConsumers()
		return n == 1 && err == nil
	}
	in.waiter.await(in.scaled(shareLimit), func() bool { return !isAlone() })
	if isAlone() {
		in.owners.Reject("the group %q has one member, so no other can take over while %s: start a second consumer before the fault, "+
			"or give the fault a duration with For", in.groupName, next.Name)
	}
}
