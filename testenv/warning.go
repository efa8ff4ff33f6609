package testenv

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// Advisory returns the check as one whose failure is a warning: the wait returns false, and the test
// continues and can pass. faultgate shows warnings, and compare treats a new one as a regression. A
// panic, and a failure that KnownBad lists, remain failures.
func (c NamedCheck) Advisory() NamedCheck {
	c.advisory = true
	return c
}

// warn records the failed wait as a warning if it is one, and reports whether it was.
func (c NamedCheck) warn(claim string, err error) bool {
	e := c.env
	e.t.Helper()
	if !c.advisory || e.interrupted(err) != "" || evidence.IsOfHarness(err) {
		return false
	}
	found := c.classify(claim, err)
	if slices.ContainsFunc(found, func(f failure) bool { return f.Symptom == Panic || f.Listed && f.Entry.NamesCheck() }) {
		return false
	}
	e.faults.NoteWait()
	e.preserveGoroutines()
	blamed := e.blameWarning(claim, err)
	for _, f := range found {
		f.Warning, f.AtFault, f.Responsible = true, blamed.AtFault, blamed.Responsible
		f.Hint = e.hint(f)
		e.addWarning(f.FailedCheck)
	}
	return true
}

func (e *Env) addWarning(f evidence.FailedCheck) {
	e.t.Helper()
	text := explainWarning(f)
	e.warnings = append(e.warnings, f)
	e.say("warning", "%v", text)
	if !testing.Verbose() { // the log of a passing test is not shown
		fmt.Fprintf(os.Stderr, "warning: %s: %v\n", e.t.Name(), text)
	}
}

// blameWarning asks the witness, unless that would close the clients which the test still needs.
func (e *Env) blameWarning(claim string, err error) verdict.Finding {
	e.t.Helper()
	if e.witness != nil && e.witness.closing {
		return verdict.Finding{Responsible: "unknown: the witness would close the clients, so it is not asked for a warning"}
	}
	found, _ := e.blame(claim, err, "")
	return found
}

func explainWarning(f evidence.FailedCheck) evidence.Explanation {
	return evidence.Result{Verdict: evidence.Recovered, Checks: []evidence.FailedCheck{f}}.Explain()
}
