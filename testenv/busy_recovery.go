package testenv

import (
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/busy"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

const (
	recoversCheck, recoversClaim = "client/recovers", "the same client works steadily again"
	// unaskedLimit is the least budget of a busy client that the case has not asked about.
	unaskedLimit = 45 * time.Second
)

// Recovers requires that the client works steadily again: a call succeeds within the budget, and so do all calls
// of the next two seconds, none of them slowly. The budget counts as that of [Env.Recovers] does, and within it the links
// have to see the client work with the broker. If the client has not met the latest fault yet, it first gets ten seconds to do so.
func (c *BusyClient) Recovers(budget time.Duration) {
	e := c.env
	e.t.Helper()
	if c.hasFailed() {
		return
	}
	if !e.faults.Clock.Start.IsZero() && e.judge.AwaitMeeting() {
		e.faults.Clock.Restart(time.Now(), "wait for the client to meet the fault")
	}
	c.takeWitness()
	c.client.ObserveFromNow(e.faults.MayDelayCalls())
	check := NamedCheck{e, judge.Check{ID: recoversCheck, SteadySince: c.client.StreakBegan, SteadyFor: busy.SteadyFor}}
	if r := check.awaitRecovery(recoversClaim, budget, c.client.Steady); r != nil {
		c.confirm(r, r.Start.Add(r.Budget))
	}
}

// confirm requires that the links see the recovery which the calls have reported.
func (c *BusyClient) confirm(r *judge.Recovery, deadline time.Time) {
	e := c.env
	e.t.Helper()
	c.client.Confirm(e.judge, r, e.faults.Latest(), deadline, e.settings.Scaled(judge.MeetLimit))
	if err := c.client.Hanging(); r.Missing != nil && err != nil { // Its buffer has filled up, or its backlog is used up.
		e.endIf(e.judge.Fail(judge.Check{ID: recoversCheck}, r.Claim, r.Budget, WithSymptom(Stall, fmt.Errorf("%w; %w", err, r.Missing))))
		return
	}
	e.endIf(e.judge.JudgeRecovery(r, ""))
}

// requireWorkAtEnd requires that the client works again, if the case has not asked about it since the last fault.
func (c *BusyClient) requireWorkAtEnd() {
	e := c.env
	e.t.Helper()
	if c.hasFailed() || c.client.HasRecoveredFrom(e.faults.Latest()) {
		return
	}
	if e.faults.AwaitsHealing() || e.judge.IsCutOff() {
		if _, err := poll.Until(e.Context(), poll.Options{Budget: e.settings.Scaled(busy.SteadyFor)}, c.client.Fails); err == nil {
			return // The case requires an error during the fault, or has closed the client.
		}
		e.healActive(func(*lifecycle.Injection) bool { return true })
	}
	limit := e.settings.Scaled(unaskedLimit)
	for _, r := range e.faults.Clock.Slowest {
		limit = max(limit, time.Duration(r.BudgetMS)*time.Millisecond)
	}
	defer e.record.Announce(recoversClaim)()
	c.takeWitness()
	c.client.ObserveFromNow(true)
	deadline := time.Now().Add(limit)
	_, err := poll.Until(e.Context(), poll.Options{Budget: limit}, c.client.WorkedAfter(e.faults.Clock.Start))
	switch {
	case err == nil:
		c.confirm(&judge.Recovery{Claim: recoversClaim}, deadline)
	case c.client.Hanging() != nil || poll.IsPanic(err) || e.judge.Interrupted(err) != "":
		e.endIf(e.judge.Fail(judge.Check{ID: recoversCheck}, recoversClaim, limit, err))
	default:
		e.endUnproven(evidence.RecoveryNotSeen, "a busy client has not worked since the last fault, and the case never asks about it: %v; "+
			"call its Recovers to learn who is responsible, or open it without Busy if the case closes it", err)
	}
}
