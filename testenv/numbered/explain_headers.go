package numbered

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// formatAdvice is for a consumer that may reject the reference client's messages, which differ from its producer's.
const formatAdvice = "if the consumer needs headers, keys or a format, set Headers, Keys or Encode in the topic's Spec"

// senders says whose messages a consumer has handled, and whose it has not.
type senders struct {
	// handledOwn and handledReference say that it has handled a message of the case's producer, and of the reference client.
	handledOwn, handledReference bool
	// lacksOwn says that one of the unhandled messages is the producer's.
	lacksOwn bool
	// isFed says that the case has asked for the reference client's messages, with Feed or Append.
	isFed bool
}

// mayRejectReference reports whether the format of the reference client's messages can explain all unhandled messages.
// Unless the case has called Feed or Append, a handled message of the reference client does not rule that out: a
// consumer that drops repeated IDs still accepts the first such message.
func (s senders) mayRejectReference() bool {
	return s.handledOwn && !s.lacksOwn && (!s.isFed || !s.handledReference)
}

func (ex *explainer) sendersOf(unhandled []check.Violation) senders {
	return ex.history.Query(func(s *history.State) senders {
		isOwn := func(id history.ID) bool { return s.Record(id).Caller != history.Reference }
		found := senders{isFed: ex.feeding || ex.appended}
		found.lacksOwn = slices.ContainsFunc(unhandled, func(m check.Violation) bool { return isOwn(m.ID) })
		for id := range s.All().IDs() {
			if len(s.Record(id).Deliveries) > 0 {
				found.handledOwn = found.handledOwn || isOwn(id)
				found.handledReference = found.handledReference || !isOwn(id)
			}
		}
		return found
	})
}

// considerFormat ends the case without a verdict if the consumer has skipped only the reference client's messages,
// because it may be right to reject their format. If the consumer has not moved past them, the failure remains a stall,
// and the returned check may have advice about the format as its hint.
func (ex *explainer) considerFormat(c check.Check, topic *check.Topic, unhandled []check.Violation, err error) check.Check {
	ex.report.T.Helper()
	from := ex.sendersOf(unhandled)
	if !from.mayRejectReference() {
		return c
	}
	position := ex.position()
	isCommitted := func(p check.Placed) bool { return p.NeedsHandling() && p.Below(position) }
	if c.Symptom == evidence.Loss || !ex.backend.HidesDelivered() && countStored(topic, isCommitted) > 0 {
		ex.owners.Reject("the consumer has handled the case's own messages, and lacks only some that the reference client has "+
			"appended (%v): %s; otherwise call Feed before the fault, so that they count", err, formatAdvice)
	}
	if !from.handledReference {
		c.Hint = "only the reference client's messages are unhandled: " + formatAdvice
	}
	return c
}
