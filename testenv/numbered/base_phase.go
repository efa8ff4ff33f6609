package numbered

import (
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
)

// unfollowed is why a check that needs each delivery and acknowledgement cannot run, with the remedies.
const unfollowed = "the links have not followed every delivery: " +
	"stay below 100,000 deliveries, and keep the broker's default settings for TLS"

// phase says where a case stands, and what its checks have yet to see. Apart from used, it belongs to the test's goroutine.
type phase struct {
	// used says that the client under test has sent or handled a message.
	used atomic.Bool
	// hasFault says that a fault has begun, and eventsAtFault is how many events the history had before the first one.
	hasFault      bool
	eventsAtFault int
	// issuedAtFault is the latest message from before the first fault, or zero.
	issuedAtFault history.ID
	// preventsWrites is the fault under which the reference client could not append, or nil.
	preventsWrites *lifecycle.Injection

	// hasCheckedConsumer and hasCheckedProducer say that the case has called RequireHandled and RequireStored.
	hasCheckedConsumer, hasCheckedProducer bool
	// consumerIsDue and producerIsDue say that no check has seen that client work since the latest fault.
	consumerIsDue, producerIsDue bool
	// hasCheckedLoss says that RequireStored has followed the latest fault.
	hasCheckedLoss bool
	// isEnding says that the test function has returned, so that the case will heal no more faults.
	isEnding bool
}

// canWork reports whether all checks of the clients are due now. They wait for a fault that the case has yet to heal.
func (b *base) canWork() bool {
	return (b.isEnding || b.owners.Faults.Unhealed() == nil) && !b.isReadOnly()
}

// rejectIdleMember ends the case if a fault's member of the group keeps partitions from the consumer.
func (b *base) rejectIdleMember() {
	b.report.T.Helper()
	for _, i := range b.owners.Faults.All() {
		if i.IsActive() && i.Joins == b.groupName {
			b.owners.Reject("the fault %q is still active, and its member keeps partitions from the consumer until it is healed: "+
				"give it a duration with For, or heal it before RequireHandled", i.Name)
		}
	}
}

// isReadOnly reports whether the fault that prevented the reference client's writes is still active.
func (b *base) isReadOnly() bool { return b.preventsWrites != nil && b.preventsWrites.IsActive() }
