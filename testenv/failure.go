package testenv

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// failure is one symptom of a failed check.
type failure struct {
	evidence.FailedCheck
	component string // empty unless the check is named
	err       error
	result    result
	entry     evidence.Combination // zero unless the failure is listed
	// explainsAll says that any later stall or violation counts as its consequence.
	explainsAll bool
}

// accepted reports whether the failure leaves the test green.
func (f failure) accepted() bool { return f.entry.Open != "" && f.entry.NamesCheck() }

// byTextOnly reports whether the failure is listed with neither Check nor Symptom. Such an entry
// describes a scenario up to its first failure and says nothing about the rest.
func (f failure) byTextOnly() bool { return f.Listed && f.entry.Check == "" && f.entry.Symptom == "" }

// failures are the failed checks of a test, in order.
type failures struct {
	all []failure
	// stalled says that a check has stalled since the latest wait began.
	stalled bool
	// stopped says that the Env has ended the test and printed why.
	stopped bool
	// explained is set once the failure message has been printed.
	explained bool
}

// roots returns the failures that are not consequences of others.
func (fs *failures) roots() []failure {
	return slices.DeleteFunc(slices.Clone(fs.all), func(f failure) bool { return f.Follows != "" })
}

// decisive returns the failure that the verdict names: the first that fails the test, else the first.
func (fs *failures) decisive() failure {
	roots := fs.roots()
	return roots[max(0, slices.IndexFunc(roots, func(f failure) bool { return !f.accepted() }))]
}

// continued reports whether the scenario is running, or ran to its end, after a failed check.
func (fs *failures) continued() bool { return len(fs.all) > 0 && !fs.stopped }

// maxFailures ends a scenario that repeats a wait until it succeeds.
const maxFailures = 25

// fail records a failed wait. It returns only if the scenario is to run its remaining checks.
// budget is that of a recovery, or zero.
func (c NamedCheck) fail(claim string, budget time.Duration, err error) {
	e := c.env
	e.t.Helper()
	if c.warn(claim, err) {
		return
	}
	e.preserve() // the witness takes its time
	err = e.asIncompatibility(err)
	e.endIfUnproven(claim, err)
	found := c.classify(claim, err)
	continues := true
	var r result
	for _, f := range found {
		if f.Follows != "" {
			e.say("failed", "%v, a consequence of %s: %s", f.FailedCheck, f.Follows, f.Reason)
			e.failures.all = append(e.failures.all, f)
			continue
		}
		if r.verdict == "" {
			r = e.blame(claim, err)
			r.budget = budget
		}
		f.result = r
		f.Responsible, f.Hint = r.responsible, e.hint(f)
		e.attribute(&f)
		if f.Hint != "" {
			f.result.reason += "; " + f.Hint
		}
		c.watchOvertime(&f)
		f.Reason = f.result.reason
		f.explainsAll = f.byTextOnly() && !keepGoing() || e.witness != nil && e.witness.closed
		e.say("failed", "%v: %s", f.FailedCheck, claim)
		e.failures.all = append(e.failures.all, f)
		e.failures.stalled = e.failures.stalled || f.Symptom == Stall
		// The code after an unnamed wait may assert what the wait established, which would fail the test.
		unprepared := f.byTextOnly() && c.id == ""
		if unprepared && !keepGoing() {
			e.Note("to run the remaining checks, add Symptom: %q to the KnownBad entry", f.Symptom)
		}
		continues = continues && (keepGoing() || f.Listed && !unprepared)
	}
	e.result = e.failures.decisive().result
	if !continues || !e.judging() || isIncompatibility(err) {
		e.stop()
	}
	if len(e.failures.all) >= maxFailures {
		e.failScenario(Violation, fmt.Sprintf("the remaining checks did not run after %d failures", maxFailures))
		e.stop()
	}
}

func keepGoing() bool { return os.Getenv(evidence.KeepGoing) == "1" }

// classify returns a failure for each symptom of a wait's error.
func (c NamedCheck) classify(claim string, err error) []failure {
	c.env.t.Helper()
	behind := slices.ContainsFunc(c.env.failures.roots(), func(f failure) bool { return f.Symptom == Stall && c.dependsOn(f) })
	var found []failure
	for _, s := range symptomsOf(err, behind) {
		if !slices.Contains(evidence.Symptoms, s) {
			c.env.endUnproven(evidence.BadScenario, "%s: unknown symptom %q: use one of %v", claim, s, evidence.Symptoms)
		}
		f := failure{component: c.component(), err: err, FailedCheck: evidence.FailedCheck{
			Check: c.idFor(claim), Symptom: s, Claim: claim, Reason: fmt.Sprintf("%s: %v", claim, err), Follows: c.cause(s, err),
		}}
		c.env.describe(&f.FailedCheck, err)
		f.entry, f.Listed = c.env.entryFor(f.FailedCheck)
		f.Sometimes = f.entry.Sometimes
		found = append(found, f)
	}
	return found
}

// healAfterStall heals the lasting faults, so that a stalled client can catch up for the remaining
// checks. The scenario heals the other faults itself, and may have checks that need them.
func (e *Env) healAfterStall() {
	e.t.Helper()
	if !e.failures.stalled {
		return
	}
	e.failures.stalled = false
	for _, f := range slices.Backward(e.faults) {
		if f.fault.lasting {
			f.Heal()
		}
	}
}

// failScenario records that the code between the waits failed after a failed check.
func (e *Env) failScenario(s Symptom, reason string) {
	e.failures.all = append(e.failures.all, failure{FailedCheck: evidence.FailedCheck{
		Check: evidence.ScenarioCheck, Symptom: s, Reason: reason, Follows: e.failures.all[0].Check,
	}})
}

// stop ends a test with failed checks.
func (e *Env) stop() {
	e.t.Helper()
	e.failures.stopped = true
	if e.failures.decisive().accepted() {
		e.t.Skip(e.explanation())
	}
	e.t.Fatal(e.explanation())
}

// concludeFailures records the failed checks, and fails a test that continued after one that is not accepted.
func (e *Env) concludeFailures() {
	e.t.Helper()
	first := e.failures.decisive()
	if e.failures.continued() {
		if e.t.Failed() && e.failures.all[len(e.failures.all)-1].Claim != "" {
			e.failScenario(Violation, "an assertion of the test failed")
		}
		if e.t.Failed() || !first.accepted() {
			e.t.Error(e.explanation())
		}
	}
	if e.result.verdict == evidence.NotRecovered {
		e.timeline.Add("verdict", "not recovered: %s", e.result.reason)
		if first.Listed {
			e.recordListed(first.entry)
		}
	}
	checks := make([]evidence.FailedCheck, len(e.failures.all))
	for i, f := range e.failures.all {
		checks[i] = f.FailedCheck
	}
	e.attrChecks("failed_checks", checks)
}
