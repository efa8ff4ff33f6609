package testenv

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// meetLimit is how long a client that is in use gets to notice a fault. It covers three heartbeats of a Kafka consumer.
const meetLimit = 10 * time.Second

// reportMeetings writes to the timeline what these faults have done to the client.
func (e *Env) reportMeetings(settled []*lifecycle.Injection) {
	e.t.Helper()
	for _, i := range settled {
		e.say("client", "%s: %v", i.Name, i.Meeting())
	}
}

// awaitMeeting gives the client time to notice the latest fault, and reports whether that took any.
func (e *Env) awaitMeeting() (waited bool) {
	latest := e.faults.Latest()
	if latest == nil || !latest.BeginAwaiting() {
		return false
	}
	// The result does not matter here: judgeMeetings draws the conclusion.
	r, _ := poll.Until(e.ctx, poll.Options{Budget: e.scaled(meetLimit), Every: 50 * time.Millisecond}, func(context.Context) error {
		if len(latest.Meeting().Effects) == 0 {
			return errors.New("the client has not met the fault")
		}
		return nil
	})
	return r.Probes > 1
}

// judgeMeetings keeps a case from passing silently if its client has not met a fault. It runs before the clean-up
// heals anything.
func (e *Env) judgeMeetings() {
	e.t.Helper()
	e.reportMeetings(e.faults.SettleAll())
	if !e.isPassing() {
		return
	}
	for _, i := range e.faults.Unmet() {
		switch m := i.Meeting(); lifecycle.ConsequenceOf(e.faults.Strict, m.Visible) {
		case lifecycle.Unproven:
			reason := fmt.Sprintf("the client did not meet the fault %q, so the case proves nothing: %s; %s", i.Name, noEffect, m.Advice)
			e.recordEnding(verdict.Unproven(evidence.FaultNotMet, reason))
		case lifecycle.Warns:
			e.warnOfUnmetFault(i)
		}
	}
}

const noEffect = "it lost no connection, waited for nothing and got no error response"

func (e *Env) warnOfUnmetFault(i *lifecycle.Injection) {
	e.t.Helper()
	const claim = "the client meets the fault"
	e.addWarning(evidence.FailedCheck{
		Check: evidence.FaultMetCheck, Symptom: Violation, Warning: true, Claim: claim, Reason: claim + ": " + noEffect,
		Fault: i.Name, Expected: claim, Observed: noEffect + ", so the case may prove nothing",
		Responsible: "the case", Hint: i.Meeting().Advice,
	})
}
