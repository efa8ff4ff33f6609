package testenv

import (
	"context"
	"io"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/busy"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

const (
	// startLimit is the budget for a busy client to start. Like any budget, it is tripled before the first fault.
	startLimit = 15 * time.Second
	// usualOutage is how long Survives leaves a fault active after it has affected the client.
	usualOutage = 2 * time.Second
	// idleFor is how long the client is idle before the fault of an idle round.
	idleFor = 500 * time.Millisecond
)

// BusyClient is a client that the harness calls repeatedly until the test ends. [Env.Busy] returns one.
type BusyClient struct {
	env    *Env
	client *busy.Client
	// rounds is how often Survives injects its faults. Zero means the default.
	rounds int
}

// Closer returns an [io.Closer] for a client whose Close returns nothing, or has another name:
//
//	testenv.Closer(client.Close)
func Closer[F func() | func() error](closeClient F) io.Closer {
	if plain, is := any(closeClient).(func()); is {
		return closerFunc(func() error { plain(); return nil })
	}
	return closerFunc(any(closeClient).(func() error))
}

type closerFunc func() error

func (f closerFunc) Close() error { return f() }

// Busy opens the client under test, and keeps it in use until the test ends. open creates a client. It returns a
// function that makes one call, such as a send, and a closer, which may be nil. open is retried if it returns an error.
//
// The harness makes one call after another, 20 ms apart, and Busy returns once they succeed steadily. A call's context
// has no deadline, so a call that blocks forever is a stall: add the timeout that your service has. After a failure, the
// harness closes the client and calls open again. That fresh client is the witness: if it works, the first client is to
// blame. [BusyClient.Witness] or a later [Env.Witness] replaces that witness.
//
// The client has to work again after the last fault, even if the case never calls Survives or Recovers.
func (e *Env) Busy(open func() (call Probe, client io.Closer, err error)) *BusyClient {
	e.t.Helper()
	if open == nil {
		e.environmentf(evidence.BadScenario, "Busy needs a function that opens the client")
	}
	e.noteFunction()
	hadConsumer := e.busy.HasEarlierConsumer(e.judge.Activity() > 0)
	c := &BusyClient{env: e, client: e.busy.Add(open)}
	c.takeWitness()
	e.Named(check.ClientStarts.ID).Within(check.ClientStarts.Text, startLimit, c.client.Starts)
	c.client.SetBaseline()
	if !hadConsumer {
		c.client.NoteConsumer()
	}
	e.judge.AtEnd(c.requireWorkAtEnd)
	return c
}

// Witness replaces the constructor of the witness, the fresh client that decides who is to blame. Use it if a fresh
// client with the same settings would have the bug too, so that nobody would be blamed. claim says how the witness
// differs: "a producer of the other proxy sends".
func (c *BusyClient) Witness(claim string, open func() (call Probe, client io.Closer, err error)) {
	c.env.t.Helper()
	if open == nil {
		c.env.environmentf(evidence.BadScenario, "Witness needs a function that opens a client")
	}
	c.client.SetWitness(claim, open)
}

// takeWitness makes the next failed wait use this client's witness (a probe with a fresh client) to assign blame,
// unless the case has registered another.
func (c *BusyClient) takeWitness() { c.env.judge.OfferWitness(c.client.Witness()) }

// Rounds returns a handle to the same client whose [BusyClient.Survives] injects its faults n times. The client is busy
// in the odd rounds and idle in the even ones. Use many rounds for a race, and one for a fault that takes long.
func (c *BusyClient) Rounds(n int) *BusyClient {
	c.env.t.Helper()
	if n < 1 {
		c.env.environmentf(evidence.BadScenario, "Rounds(%d): the number must be at least 1", n)
	}
	repeated := *c
	repeated.rounds = n
	return &repeated
}

// Survives injects one fault after another, and requires after each that the client recovers within the budget (see
// [BusyClient.Recovers]). A fault that needs healing is healed two seconds after it has affected the client, unless it
// is [Fault.Lasting] or has a duration from [Fault.For].
//
// Some bugs need a call in progress, and others an idle connection. So if there are only network, frame and process
// faults, a second round follows, in which the calls pause until the fault is over or [Fault.Bites] needs them.
// [BusyClient.Rounds] changes the number of rounds.
func (c *BusyClient) Survives(budget time.Duration, faults ...Fault) {
	e := c.env
	e.t.Helper()
	if len(faults) == 0 {
		e.environmentf(evidence.BadScenario, "Survives needs a fault; after a fault that you inject yourself, call Recovers")
	}
	rounds := c.rounds
	switch {
	case rounds > 1 && slices.ContainsFunc(faults, func(f Fault) bool { return f.lasting }):
		e.environmentf(evidence.BadScenario, "Rounds(%d): a lasting fault cannot be repeated", rounds)
	case rounds > 0:
	case slices.ContainsFunc(faults, func(f Fault) bool { return !f.isRepeatable() }):
		rounds = 1
	default:
		rounds = 2
	}
	for round := 1; round <= rounds; round++ {
		idle := round%2 == 0
		if rounds > 1 {
			e.Note("round %d of %d: the client is %s", round, rounds, map[bool]string{false: "busy", true: "idle"}[idle])
		}
		for _, f := range faults {
			if c.hasFailed() {
				return
			}
			c.injectAndHeal(f, idle)
			c.Recovers(budget)
		}
	}
}

// hasFailed reports whether the witness was tried in place of this client, which is closed for that purpose. The case
// may continue after a known failure, and then has to skip the client's remaining checks. A later row of a table
// is skipped altogether, because it would pass without them.
func (c *BusyClient) hasFailed() bool {
	e := c.env
	e.t.Helper()
	isClosed := c.client.Witness().WasAsked()
	if isClosed && e.table.row != nil && !e.judge.HasFailures() {
		e.Unsupported("the client was closed after an earlier failure; call Busy in each row to give it its own client")
	}
	return isClosed
}

func (c *BusyClient) injectAndHeal(f Fault, idle bool) {
	e := c.env
	e.t.Helper()
	if idle {
		c.client.SetPaused(true)
		defer c.client.SetPaused(false)
		// A call that waits for a message may not return, and the client is then considered idle.
		_, _ = poll.Until(e.Context(), poll.Options{Budget: e.settings.Scaled(busy.SteadyFor)}, c.client.Returned)
		e.scope.Pause(idleFor)
		f.Bites = c.resumingAfterFailure(f.Bites)
	}
	injected := e.Inject(f)
	if idle {
		injected.life.BeginAwaiting() // An idle client may never notice the fault.
	}
	if injected.life.IsActive() && !f.lasting {
		e.judge.AwaitMeeting()
		injected.Last(usualOutage)
		injected.Heal()
	}
}

// resumingAfterFailure wraps a fault's Bites probe so that an error resumes the client's calls, because the probe may
// need a request.
func (c *BusyClient) resumingAfterFailure(proof Probe) Probe {
	if proof == nil {
		return nil
	}
	return func(ctx context.Context) error {
		err := proof(ctx)
		if err != nil {
			c.client.SetPaused(false)
		}
		return err
	}
}

// NeverFailed checks that no call has failed since [Env.Busy] returned. It is for a client that has to hide a fault
// from its callers. A fresh client that works after the fault says nothing about a call that failed during the fault,
// so the witness's success does not put the blame on the client.
func (c *BusyClient) NeverFailed() {
	c.env.t.Helper()
	if !c.hasFailed() {
		c.takeWitness()
		c.env.Named(check.ClientNeverFails.ID).Check(check.ClientNeverFails.Text, c.client.NeverFailed)
	}
}

// minUncheckedBudget is the minimum recovery budget of a busy client whose recovery the case never checks.
const minUncheckedBudget = 45 * time.Second

// Recovers requires that the client works steadily again: a call succeeds within the budget, and all calls of the next
// two seconds succeed without being slow. The budget is measured as in [Env.Recovers], and within it the client also has
// to exchange traffic with the broker: a producer has to send a message, and a consumer has to receive one or ask for
// one. If the latest fault has not affected the client yet, Recovers first waits up to ten seconds for that.
func (c *BusyClient) Recovers(budget time.Duration) {
	e := c.env
	e.t.Helper()
	if c.hasFailed() {
		return
	}
	if !e.faults.Clock.Start.IsZero() && e.judge.AwaitMeeting() {
		e.faults.Clock.Restart("wait for the client to meet the fault")
	}
	c.takeWitness()
	c.client.ObserveFromNow(e.faults.MayDelayCalls())
	named := NamedCheck{e, c.check()}
	named.check.SteadySince = c.client.StreakBegan
	named.check.SteadyFor = busy.SteadyFor
	if r := named.awaitRecovery(check.ClientRecovers.Text, budget, c.client.Steady); r != nil {
		c.confirm(r, r.Deadline())
	}
}

func (c *BusyClient) check() judge.Check {
	return judge.Check{ID: check.ClientRecovers.ID, First: c.client.FirstError}
}

// confirm requires that traffic through the links confirms the recovery that the calls have reported.
func (c *BusyClient) confirm(r *judge.Recovery, deadline poll.Deadline) {
	e := c.env
	e.t.Helper()
	c.client.Confirm(e.judge, r, e.faults.Latest(), deadline, e.settings.Scaled(judge.MeetLimit))
	if err := c.client.Stall(r); err != nil {
		e.endIf(e.judge.Fail(c.check(), r.Claim, r.Budget, WithSymptom(Stall, err)))
		return
	}
	e.endIf(e.judge.JudgeRecovery(r, ""))
}

// requireWorkAtEnd requires that the client works again, if the case has not checked that since the last fault.
func (c *BusyClient) requireWorkAtEnd() {
	e := c.env
	e.t.Helper()
	if c.hasFailed() || c.client.HasRecoveredFrom(e.faults.Latest()) {
		return
	}
	if e.faults.AwaitsHealing() || e.judge.IsCutOff() {
		briefly := poll.Options{Budget: e.settings.Scaled(busy.SteadyFor)}
		if _, err := poll.Until(e.Context(), briefly, c.client.Fails); err == nil {
			return // The case requires an error during the fault, or has closed the client.
		}
		e.healActive(func(*lifecycle.Injection) bool { return true })
	}
	limit := max(e.settings.Scaled(minUncheckedBudget), e.faults.Clock.LongestBudget())
	defer e.record.Announce(check.ClientRecovers.Text)()
	c.takeWitness()
	const mayBeSlow = true
	c.client.ObserveFromNow(mayBeSlow)
	deadline := poll.In(limit)
	_, err := poll.Until(e.Context(), poll.Options{Budget: limit}, c.client.WorkedAfter(e.faults.Clock.Start))
	switch {
	case err == nil:
		c.confirm(&judge.Recovery{Claim: check.ClientRecovers.Text}, deadline)
	case c.client.Hanging() != nil || poll.IsPanic(err) || e.judge.Interrupted(err) != "":
		e.endIf(e.judge.Fail(c.check(), check.ClientRecovers.Text, limit, err))
	default:
		e.environmentf(evidence.RecoveryNotSeen,
			"a busy client has not worked since the last fault, and the case never asks about it: %v; "+
				"call its Recovers to learn who is responsible, or open it without Busy if the case closes it", err)
	}
}
