package report

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// compareWithSends marks a loss or a duplicate in the topic as [judge.Unexplained] if the producer's requests look
// correct. It does so only after a broker fault, because a successful write by the reference client then does not show
// that the broker has kept the earlier writes.
func (r Reporter) compareWithSends(c check.Check, result *check.Result, err error) error {
	owners := hooks.Of(r.Env)
	if err == nil || result == nil || r.History == nil {
		return err
	}
	touchesBroker := func(i *lifecycle.Injection) bool { return !i.OfLinks && !i.Freezes && (i.OfBroker || i.CausesErrors) }
	if !owners.Faults.Any(touchesBroker) {
		return err
	}
	// The history is read first, because the links count an acknowledgement before the client receives it.
	acknowledged := r.History.AcknowledgedSends()
	if why := excuseOfSends(c.ID, len(result.Violations), acknowledged, owners.Leases.Tally().Read()); why != "" {
		return judge.Unexplained(why, err)
	}
	return err
}

// excuseOfSends says how the producer's requests account for that many violations of a check, or returns "".
func excuseOfSends(checkID string, violations int, acknowledged int64, sends tally.Reading) string {
	switch {
	case checkID == check.TopicNoLoss.ID && sends.Confirmed >= acknowledged:
		return fmt.Sprintf("the broker has confirmed %d messages, and the producer has reported %d as sent", sends.Confirmed, acknowledged)
	case checkID == check.TopicNoDuplicates.ID && sends.Resent >= int64(violations):
		return fmt.Sprintf("the sequence numbers of %d sent messages did not advance", sends.Resent)
	}
	return ""
}

// actOf returns the client's misbehavior that a failure of the check proves, or "". For a consumer's duplicates, that
// is a seek to acknowledged messages, which those checks forbid.
func (r Reporter) actOf(c check.Check) string {
	if c.Act != "" || c.Symptom != evidence.Duplicates || c.ID == check.TopicNoDuplicates.ID {
		return c.Act
	}
	requests, window := hooks.Of(r.Env).Judge.Requests()
	return requests.Seek(window)
}
