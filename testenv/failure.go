package testenv

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// failure is one symptom of a failed check.
type failure struct {
	verdict.Failure
	component string // empty unless the check is named
	err       error
	// explainsAll says that any later stall or violation counts as its consequence.
	explainsAll bool
}

// byTextOnly reports whether the failure is listed with neither Check nor Symptom. Such an entry
// describes a scenario up to its first failure and says nothing about the rest.
func (f failure) byTextOnly() bool { return f.Listed && f.Entry.Check == "" && f.Entry.Symptom == "" }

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

func (fs *failures) checks() (checks []evidence.FailedCheck) {
	for _, f := range fs.all {
		checks = append(checks, f.FailedCheck)
	}
	return checks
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
	var blamed verdict.Finding
	var reason string
	for _, f := range found {
		if f.Follows != "" {
			e.say("failed", "%v, a consequence of %s: %s", f.FailedCheck, f.Follows, f.Reason)
			e.failures.all = append(e.failures.all, f)
			continue
		}
		if blamed.AtFault == "" {
			blamed, reason = e.blame(claim, err, e.obstacle(f.Symptom, budget > 0))
		}
		f.Kind, f.AtFault, f.Responsible = blamed.Kind, blamed.AtFault, blamed.Responsible
		f.Reason, f.Budget, f.Hint = reason, budget, e.hint(f)
		e.attribute(&f)
		if f.Hint != "" {
			f.Reason += "; " + f.Hint
		}
		c.watchOvertime(&f)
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
	behind := slices.ContainsFunc(c.env.failures.roots(), func(f failure) bool {
		return f.Symptom == Stall && c.dependsOn(f)
	})
	var found []failure
	for _, s := range symptomsOf(err, behind) {
		if !slices.Contains(evidence.Symptoms, s) {
			c.env.endUnproven(evidence.BadScenario, "%s: unknown symptom %q: use one of %v", claim, s, evidence.Symptoms)
		}
		f := failure{component: c.component(), err: err}
		f.Check, f.Symptom, f.Follows = c.idFor(claim), s, c.cause(s, err)
		f.Claim, f.Reason = claim, fmt.Sprintf("%s: %v", claim, err)
		c.env.describe(&f.FailedCheck, err)
		f.Entry, f.Listed = c.env.entryFor(f.FailedCheck)
		f.Sometimes = f.Entry.Sometimes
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
	e.healActive(func(i *lifecycle.Injection) bool { return i.Lasting })
}

// failScenario records that the code between the waits failed after a failed check.
func (e *Env) failScenario(s Symptom, reason string) {
	var f failure
	f.Check, f.Symptom, f.Reason, f.Follows = evidence.ScenarioCheck, s, reason, e.failures.all[0].Check
	e.failures.all = append(e.failures.all, f)
}

// stop ends a test with failed checks.
func (e *Env) stop() {
	e.t.Helper()
	e.failures.stopped = true
	if !e.outcome().Fails {
		e.t.Skip(e.explanation())
	}
	e.t.Fatal(e.explanation())
}

// recordLateAssertion records that the test's own code has failed after a failed check.
func (e *Env) recordLateAssertion() {
	if e.failures.continued() && e.t.Failed() && e.failures.all[len(e.failures.all)-1].Claim != "" {
		e.failScenario(Violation, "an assertion of the test failed")
	}
}
