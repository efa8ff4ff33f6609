package testenv

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// Probe checks a condition once, and returns nil if it holds. Waits such as [Env.Within] call it repeatedly. It should
// respect its context, which ends with the wait's budget; otherwise it is reported as hung and abandoned. If it hangs
// inside the client, the client is blamed.
//
// A probe runs on another goroutine than the test, so it must not call t.FailNow or require. A success after the end of
// the budget is a failure. If the test process is stopped for seconds, as at a debugger's breakpoint, that time counts
// against no budget, but the timeouts of the broker and the client expire as usual.
type Probe = func(ctx context.Context) error

// Permanent wraps an error that no further probe can fix, so that the wait fails immediately.
func Permanent(err error) error { return poll.Stop(err) }

// NoRetry returns a probe whose first error fails the wait immediately.
func NoRetry(probe Probe) Probe {
	if probe == nil {
		return nil // The wait rejects it.
	}
	return poll.NoRetry(probe)
}

// InARow returns a probe that succeeds if the given probe succeeds n times in a row, and fails at the first failure.
// Before the fault it shows that traffic flows, and afterwards, wrapped in NoRetry, that the traffic is steady. n below
// 1 counts as 1.
func InARow(n int, probe Probe) Probe {
	if probe == nil {
		return nil // The wait rejects it.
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

// Within waits until the probe succeeds, and fails the test if that does not happen within the budget (scaled by
// BROKERFAULT_SCALE). The first probe runs immediately. Before the first fault, a wait only sets the test up, so its
// budget is tripled, except with [Case.NoFault].
func (e *Env) Within(claim string, budget time.Duration, probe Probe) {
	e.t.Helper()
	NamedCheck{env: e}.Within(claim, budget, probe)
}

// Within is like [Env.Within] for a named check.
func (c NamedCheck) Within(claim string, budget time.Duration, probe Probe) bool {
	e := c.env
	e.t.Helper()
	e.beginWait(claim, budget, probe)
	return e.passed(e.judge.Within(c.check, claim, budget, probe))
}

// Holds probes for the whole duration and fails the test at the first probe that does not succeed. BROKERFAULT_SCALE
// does not extend the duration, because a broker's timeouts do not grow on a slow machine.
func (e *Env) Holds(claim string, duration time.Duration, probe Probe) {
	e.t.Helper()
	NamedCheck{env: e}.Holds(claim, duration, probe)
}

// Holds is like [Env.Holds] for a named check.
func (c NamedCheck) Holds(claim string, duration time.Duration, probe Probe) bool {
	e := c.env
	e.t.Helper()
	e.beginWait(claim, duration, probe)
	return e.passed(e.judge.Holds(c.check, claim, duration, probe))
}

// Check runs a probe once, for at most 30 s, and fails the test if the probe fails. Use it for a claim about what has
// already happened. After a failure, the probe of [Env.Witness] decides who is to blame.
func (e *Env) Check(claim string, probe Probe) {
	e.t.Helper()
	NamedCheck{env: e}.Check(claim, probe)
}

// Check is like [Env.Check] for a named check.
func (c NamedCheck) Check(claim string, probe Probe) bool {
	c.env.t.Helper()
	c.check.Once = true
	return c.Within(claim, judge.OnceLimit, NoRetry(probe))
}

// Recovers waits until the probe succeeds. Its clock starts at the latest heal, or at the injection of a fault that
// needs no healing, and the time it took is reported against the budget. If the wait fails, the probe of [Env.Witness]
// decides whether client or broker is to blame. If no fault was healed, there is nothing to recover from, and the test
// ends as inconclusive.
//
// The client's traffic must also show within the budget that it works with the broker, or the test
// ends as inconclusive. So use [Env.Within] to wait only for Close or an error. The case also fails at its
// end if requests that worked before the fault have only failed since.
func (e *Env) Recovers(claim string, budget time.Duration, probe Probe) {
	e.t.Helper()
	NamedCheck{env: e}.Recovers(claim, budget, probe)
}

// Recovers is like [Env.Recovers] for a named check.
func (c NamedCheck) Recovers(claim string, budget time.Duration, probe Probe) bool {
	c.env.t.Helper()
	r := c.awaitRecovery(claim, budget, probe)
	if r != nil {
		c.env.judge.ReportOnceConfirmed(r)
	}
	return r != nil
}

// awaitRecovery returns the recovery as the probe reports it, or nil after a failure.
func (c NamedCheck) awaitRecovery(claim string, budget time.Duration, probe Probe) *judge.Recovery {
	e := c.env
	e.t.Helper()
	e.beginWait(claim, budget, probe)
	r, end := e.judge.AwaitRecovery(c.check, claim, budget, probe)
	e.endIf(end)
	return r
}

// ToDo returns a placeholder probe, which fails immediately with "to do". The skeleton of a new case has one for each
// phase.
func ToDo(phase string) Probe {
	return func(context.Context) error { return Permanent(judge.ToDo(phase)) }
}

// beginWait rejects invalid arguments, and lets a stalled client catch up.
func (e *Env) beginWait(claim string, budget time.Duration, probe Probe) {
	e.t.Helper()
	e.endIf(checkWait(claim, budget, probe))
	e.judge.WatchGoroutines()
	e.healAfterStall()
}

func checkWait(claim string, budget time.Duration, probe Probe) error {
	switch {
	case probe == nil:
		return evidence.Environmentf(evidence.BadScenario, "%s: the probe is nil: give the wait a function", claim)
	case budget < 0:
		return evidence.Environmentf(evidence.BadScenario, "%s: negative timeout %v", claim, budget)
	}
	return nil
}

// passed returns the result of a wait, or ends the test if end is not nil.
func (e *Env) passed(passed bool, end error) bool {
	e.t.Helper()
	e.endIf(end)
	return passed
}

// NamedCheck runs the waits of [Env] under a stable ID. Each method reports whether its wait succeeded. A failed wait
// returns only if the scenario continues, as it does after a known failure.
type NamedCheck struct {
	env   *Env
	check judge.Check
}

// Named gives a wait an ID for [Combination.Check] and for reports. The ID has the form
// "component/check", such as "consumer/resumes". Without Named, the ID is the claim in lower case
// with dashes, so it changes with the wording.
//
// needs lists the other components and the check IDs that this check depends on. A [Stall] or [Violation] of this check
// counts as a consequence, not a new failure, once its own or a needed component has stalled or panicked, or a needed
// check has failed. Any other symptom counts as a consequence if a needed check has failed with the same symptom.
func (e *Env) Named(id string, needs ...string) NamedCheck {
	e.t.Helper()
	return e.named(judge.Check{ID: id, Needs: needs})
}

func (e *Env) named(c judge.Check) NamedCheck {
	e.t.Helper()
	e.endIf(c.Validate())
	return NamedCheck{e, c}
}

// Symptom is how a check failed. It is derived from the type of the probe's error: see
// [WithSymptom] and the Error of package ledger.
type Symptom = evidence.Symptom

// The symptoms are listed from the most to the least severe.
const (
	// Loss means that acknowledged records are not stored, or that a consumer skipped them.
	Loss Symptom = evidence.Loss
	// Duplicates means that records arrived more often than the client promises.
	Duplicates Symptom = evidence.Duplicates
	// Order means that records arrived out of order.
	Order Symptom = evidence.Order
	// Phantom means that records are visible that were never sent, or were aborted.
	Phantom Symptom = evidence.Phantom
	// Panic means that the client or the probe panicked.
	Panic Symptom = evidence.Panic
	// Incompatible means that the broker rejects the client's requests as unsupported. It needs no fault.
	Incompatible Symptom = evidence.Incompatible
	// Stall means that a wait used up its budget, or that a call timed out.
	Stall Symptom = evidence.Stall
	// Violation is any other error, such as a failed send or an acknowledgement that came too early.
	Violation Symptom = evidence.Violation
)

// WithSymptom marks a probe's error with a symptom, in place of the one that the error's type implies. It returns nil
// if err is nil.
func WithSymptom(s Symptom, err error) error { return judge.WithSymptom(s, err) }
