package testenv

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// Probe tries something once. It should respect its context, which ends with the wait's budget; a
// probe that does not is reported as hung and abandoned. If it hangs inside the client, that blames the client.
type Probe = func(ctx context.Context) error

// Permanent wraps an error that no further probe can fix, so that the wait fails immediately.
func Permanent(err error) error { return poll.Stop(err) }

// NoRetry makes the first failure of a probe final.
func NoRetry(probe Probe) Probe {
	if probe == nil {
		return nil // the wait says so
	}
	return func(ctx context.Context) error {
		if err := probe(ctx); err != nil {
			return Permanent(err)
		}
		return nil
	}
}

// InARow returns a probe that succeeds if the given probe succeeds n times in a row, and fails at
// the first failure. Before the fault it shows that traffic flows, and afterwards, with NoRetry
// around it, that it is steady. n below 1 counts as 1.
func InARow(n int, probe Probe) Probe {
	if probe == nil {
		return nil // the wait says so
	}
	n = max(n, 1)
	return func(ctx context.Context) error {
		for i := range n {
			if err := probe(ctx); err != nil {
				return fmt.Errorf("after %d of %d in a row: %w", i, n, err)
			}
		}
		return nil
	}
}

// Within waits until the probe succeeds, and fails the test if it has not
// within the budget (scaled by BROKERFAULT_SCALE). The first probe runs immediately. Before the
// first fault, where nobody is judged, it has three times the budget, except in a case with NoFault.
func (e *Env) Within(claim string, budget time.Duration, probe Probe) {
	e.t.Helper()
	NamedCheck{env: e}.Within(claim, budget, probe)
}

// Within is [Env.Within] for a named check.
func (c NamedCheck) Within(claim string, budget time.Duration, probe Probe) bool {
	e := c.env
	e.t.Helper()
	e.requireWait(claim, budget, probe)
	e.healAfterStall()
	budget = c.budget(claim, budget)
	wait := evidence.Begun(claim, budget)
	defer e.announce(claim)()
	e.trace(wait, "within", "%s, budget %v", claim, budget)
	c.probe, c.began = probe, time.Now()
	r, err := c.until(budget, probe)
	if err != nil {
		c.fail(claim, 0, err)
		return false
	}
	e.faults.NoteWait()
	log := e.sayWait
	if c.id != "" && r.Took < noticeable { // a suite has dozens of these
		log = e.trace
	}
	log(wait.After(r.Took), "holds", "%s: after %v (%d probes)", claim, r.Took.Round(time.Millisecond), r.Probes)
	return true
}

// requireProbe ends the test if there is nothing to ask.
func (e *Env) requireProbe(claim string, probe Probe) {
	e.t.Helper()
	if probe == nil {
		e.endUnproven(evidence.BadScenario, "%s: the probe is nil: give the wait a function", claim)
	}
}

// requireWait ends the test if there is nothing to ask, or no time to ask in.
func (e *Env) requireWait(claim string, within time.Duration, probe Probe) {
	e.t.Helper()
	e.requireProbe(claim, probe)
	if within < 0 {
		e.endUnproven(evidence.BadScenario, "%s: negative timeout %v", claim, within)
	}
}

// Holds probes for the whole duration and fails the test at the first probe that does not
// succeed. BROKERFAULT_SCALE does not make it longer: what holds until a broker's timeout
// holds no longer on a slow machine.
func (e *Env) Holds(claim string, duration time.Duration, probe Probe) {
	e.t.Helper()
	NamedCheck{env: e}.Holds(claim, duration, probe)
}

// Holds is [Env.Holds] for a named check.
func (c NamedCheck) Holds(claim string, duration time.Duration, probe Probe) bool {
	e := c.env
	e.t.Helper()
	e.requireWait(claim, duration, probe)
	e.healAfterStall()
	wait := evidence.Begun(claim, duration)
	defer e.announce(claim)()
	e.trace(wait, "holding", "%s, for %v", claim, duration)
	r, err := poll.Holds(e.ctx, poll.Options{Budget: duration}, e.observed(probe))
	if err != nil {
		c.fail(claim, 0, err)
		return false
	}
	e.faults.NoteWait()
	e.sayWait(wait.After(r.Took), "holds", "%s: %d probes in %v", claim, r.Probes, r.Took.Round(time.Millisecond))
	return true
}

// checkLimit is ample for a probe that asks a client or a broker once.
const checkLimit = 30 * time.Second

// Check runs a probe once and fails the test if it fails: for a claim about what has happened
// by now. It takes 30 s at most. As after a wait, the witness says who is to blame.
func (e *Env) Check(claim string, probe Probe) {
	e.t.Helper()
	NamedCheck{env: e}.Check(claim, probe)
}

// Check is [Env.Check] for a named check.
func (c NamedCheck) Check(claim string, probe Probe) bool {
	c.env.t.Helper()
	c.once = true
	return c.Within(claim, checkLimit, NoRetry(probe))
}

// conclude is Check for a result that is known already.
func (c NamedCheck) conclude(claim string, err error) bool {
	e := c.env
	e.t.Helper()
	e.healAfterStall()
	wait := evidence.Begun(claim, 0)
	e.trace(wait, "within", "%s", claim)
	if err == nil {
		err = context.Cause(e.ctx) // a result proves nothing once a broker has exited
	}
	if err != nil {
		c.once = true
		c.fail(claim, 0, err)
		return false
	}
	e.faults.NoteWait()
	e.trace(wait.After(0), "holds", "%s", claim)
	return true
}

// Recovers waits until the probe succeeds. Its clock starts at the latest heal, or at the
// injection of a fault that needs none, and the time it took is reported against the budget. If
// it fails, the witness decides whether client or broker is to blame. If no fault was healed,
// there is nothing to recover from, and the verdict is environment.
//
// In an [Incident], the links also have to see the client work with the broker within the budget. If they do not, the
// verdict is environment. Use [Env.Within] for a wait that only requires Close or an error.
func (e *Env) Recovers(claim string, budget time.Duration, probe Probe) {
	e.t.Helper()
	NamedCheck{env: e}.Recovers(claim, budget, probe)
}

// Recovers is [Env.Recovers] for a named check.
func (c NamedCheck) Recovers(claim string, budget time.Duration, probe Probe) bool {
	c.env.t.Helper()
	r := c.awaitRecovery(claim, budget, probe)
	if r != nil {
		c.env.claimRecovery(r)
	}
	return r != nil
}

// awaitRecovery returns the recovery as the probe reports it, or nil after a failure.
func (c NamedCheck) awaitRecovery(claim string, budget time.Duration, probe Probe) *claimedRecovery {
	e, clock := c.env, &c.env.faults.Clock
	e.t.Helper()
	e.requireWait(claim, budget, probe)
	e.healAfterStall()
	if clock.Start.IsZero() {
		why := "no fault was injected"
		if e.faults.AwaitsHealing() {
			why = "no fault was healed"
		}
		e.endUnproven(evidence.BadScenario, "%s: %s, so there is nothing to recover from", claim, why)
	}
	budget = c.budget(claim, budget)
	if e.failures.continued() {
		// The waits since the failure took time that the scenario did not plan for.
		clock.Restart(time.Now(), "start of this wait")
	}
	left := budget - time.Since(clock.Start)
	if left <= 0 {
		e.endUnproven(evidence.BadScenario,
			"%s: the scenario spent the budget of %v before it asked: ask nearer to the %s, or give it more",
			claim, budget, clock.Event)
	}
	wait := evidence.Begun(claim, budget)
	defer e.announce(claim)()
	e.trace(wait, "recovers", "%s, budget %v, counted from the %s (%v ago)",
		claim, budget, clock.Event, time.Since(clock.Start).Round(time.Millisecond))
	recovered := e.timePhase(recovering)
	c.probe, c.began = probe, clock.Start
	if c.steadySince != nil {
		left += steadyFor
	}
	r, err := c.until(left, probe)
	recovered()
	took := time.Since(clock.Start)
	if c.steadySince != nil {
		took = c.steadySince().Sub(clock.Start)
	}
	if err != nil {
		var late *poll.NotWithin
		if errors.As(err, &late) && late.Budget == left {
			late.Budget = budget // it counts from the healing, not from this call
		}
		c.fail(claim, budget, err)
		return nil
	}
	if clock.Hidden > budget {
		e.endUnproven(evidence.BadScenario, "%s: a stall may have passed during the injection, which took %v; %s",
			claim, clock.Hidden.Round(time.Millisecond), thenAdvice)
	}
	if e.isBypassed() {
		e.endUnproven(evidence.BadScenario, "%s: no client has connected through the links, so the faults hit nothing; "+
			"give the client under test Addresses, not AdminAddresses", claim)
	}
	e.faults.NoteWait()
	clock.Hidden = 0
	return &claimedRecovery{claim: claim, start: clock.Start, took: took, budget: budget, probes: r.Probes}
}

// ToDo returns a probe that is still to be written: it fails immediately with "to do". The
// skeleton of a new case has one for each phase.
func ToDo(phase string) Probe {
	return func(context.Context) error { return Permanent(toDo(phase)) }
}

// toDo says that the test is not written to its end, so it is nobody's fault.
type toDo string

func (t toDo) Error() string { return "to do: " + string(t) }

// maxProbes bounds what one wait writes to the timeline.
const maxProbes = 20

// digits are often the only difference between the errors of two connections.
var digits = regexp.MustCompile(`\d+`)

// observed notes in the timeline what comes of a wait's probes, as often as that changes.
func (e *Env) observed(probe Probe) poll.Probe {
	last, noted := "", 0
	return func(ctx context.Context) error {
		e.probeBegan.Store(new(time.Now()))
		e.activity.Add(1)
		err := probe(ctx)
		kind := "succeeds"
		if err != nil {
			kind = digits.ReplaceAllString(err.Error(), "#")
		}
		if kind == last || noted == maxProbes {
			return err
		}
		last = kind
		noted++
		if err != nil {
			e.timeline.Add("probe", "fails: %v", evidence.OneLine(err.Error()))
		} else {
			e.timeline.Add("probe", "succeeds")
		}
		return err
	}
}

// beforeFault is how many times its budget a wait may take before the first fault: it judges
// nobody then, and a broker that has just started responds slowly on a busy machine.
const beforeFault = 3

// budget is how long a wait may take. One that is listed to fail is not given more time on
// a slow machine: the defect may be over by then.
func (c NamedCheck) budget(claim string, d time.Duration) time.Duration {
	e := c.env
	if e.isListed(c.idFor(claim), claim) {
		return d
	}
	switch {
	case e.judging():
	case e.ofSuite:
		d = max(d, min(d*beforeFault, hooks.SuiteWaitLimit))
	default:
		d *= beforeFault
	}
	return e.scaled(d)
}

// afterFailure limits a wait that is expected to fail because an earlier one did.
const afterFailure = 10 * time.Second

// until polls for the budget, or for less if an earlier failure would explain a stall.
func (c NamedCheck) until(budget time.Duration, probe Probe) (poll.Result, error) {
	e := c.env
	probe = e.untilRejected(probe)
	limit := e.scaled(afterFailure)
	if limit < budget && slices.ContainsFunc(e.failures.roots(), func(f failure) bool { return c.dependsOn(f) || c.mayDependOn(f) && !c.once }) {
		r, err := poll.Until(e.ctx, poll.Options{Budget: limit}, e.observed(probe))
		// Missing records are lost only if they do not arrive within the whole budget.
		if r.Hung || c.once || !errors.As(err, new(*poll.NotWithin)) || c.cause(symptomsOf(err, true)[0], err) != "" {
			return r, err
		}
		budget -= limit
	}
	return poll.Until(e.ctx, poll.Options{Budget: budget}, e.observed(probe))
}
