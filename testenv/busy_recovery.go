package testenv

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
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
	if !e.faults.Clock.Start.IsZero() && e.awaitMeeting() {
		e.faults.Clock.Restart(time.Now(), "wait for the client to meet the fault")
	}
	c.takeWitness()
	c.calls.observeFromNow(e.faults.MayDelayCalls())
	check := e.Named(recoversCheck)
	check.steadySince = c.calls.streakBegan
	if r := check.awaitRecovery(recoversClaim, budget, c.calls.steady); r != nil {
		c.confirm(r, r.start.Add(r.budget))
	}
}

// confirm requires that the links see the recovery which the calls have reported.
func (c *BusyClient) confirm(r *claimedRecovery, deadline time.Time) {
	e := c.env
	e.t.Helper()
	c.recoveredFrom = e.faults.Latest()
	r.watch(e, deadline, e.confirmation(c.claim))
	// The closed client of an asynchronous probe looks like a stalled one, so one that the case has left needs only one message.
	hasRival := slices.ContainsFunc(c.others(), func(other *BusyClient) bool { return other.claim.Publishes })
	mayBeClosed := r.budget == 0 && (c.calls.latestError() != nil || !hasRival)
	// The first messages may have been retries, or those of another client.
	if r.missing == nil && c.claim.Publishes && !mayBeClosed {
		if !c.publishesAlone(max(time.Until(deadline), e.scaled(meetLimit))) {
			r.missing = lifecycle.ErrNoMessage
		}
	}
	if err := c.calls.hanging(); r.missing != nil && err != nil { // Its buffer has filled up, or its backlog is used up.
		check := e.Named(recoversCheck)
		check.fail(r.claim, r.budget, WithSymptom(Stall, fmt.Errorf("%w; %w", err, r.missing)))
		return
	}
	e.judgeRecovery(r, awaitResponse)
}

// requireWorkAtEnd requires that the client works again, if the case has not asked about it since the last fault.
func (c *BusyClient) requireWorkAtEnd() {
	e := c.env
	e.t.Helper()
	if c.hasFailed() || c.recoveredFrom == e.faults.Latest() {
		return
	}
	if e.faults.AwaitsHealing() || e.isCutOff() {
		if _, err := poll.Until(e.ctx, poll.Options{Budget: e.scaled(steadyFor)}, c.calls.fails); err == nil {
			return // The case requires an error during the fault, or has closed the client.
		}
		e.healActive(func(*lifecycle.Injection) bool { return true })
	}
	limit := e.scaled(unaskedLimit)
	for _, r := range e.faults.Clock.Slowest {
		limit = max(limit, time.Duration(r.BudgetMS)*time.Millisecond)
	}
	defer e.announce(recoversClaim)()
	c.takeWitness()
	c.calls.observeFromNow(true)
	over, deadline := e.faults.Clock.Start, time.Now().Add(limit)
	_, err := poll.Until(e.ctx, poll.Options{Budget: limit}, func(ctx context.Context) error {
		// By now, a deferred call of the case may have closed the client, and a consumer may have nothing left to receive.
		mayBeDone := c.calls.fails(ctx) == nil || (!c.claim.Publishes && c.calls.hanging() != nil)
		if mayBeDone && c.calls.succeededAfter(over) {
			return nil
		}
		return c.calls.steady(ctx)
	})
	switch {
	case err == nil:
		c.confirm(&claimedRecovery{claim: recoversClaim}, deadline)
	case c.calls.hanging() != nil || isPanic(err) || e.interrupted(err) != "":
		e.Named(recoversCheck).fail(recoversClaim, limit, err)
	default:
		e.endUnproven(evidence.RecoveryNotSeen, "a busy client has not worked since the last fault, and the case never asks about it: %v; "+
			"call its Recovers to learn who is responsible, or open it without Busy if the case closes it", err)
	}
}
