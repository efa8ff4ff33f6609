package judge

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// warn records the failed wait of an advisory check as a warning, and reports whether it did.
func (j *Judge) warn(c Check, claim string, err error, seen trafficAtFailure) (warned bool, end error) {
	j.t.Helper()
	if !c.Advisory || j.Interrupted(err) != "" || evidence.IsOfHarness(err) {
		return false, nil
	}
	found, end := j.classify(c, claim, err)
	staysFailure := func(f failure) bool { return f.Symptom == evidence.Panic || f.Listed && f.Entry.NamesCheck() }
	if end != nil || slices.ContainsFunc(found, staysFailure) {
		return false, end
	}
	j.faults.NoteWait()
	j.record.PreserveGoroutines()
	blamed := verdict.Attribution{Responsible: "unknown: WitnessAfterClose would close the clients, so it does not run for a warning"}
	if j.witness == nil || !j.witness.Closing {
		blamed, _, end = j.blame(found[0], seen, "")
		if end != nil {
			return false, end
		}
	}
	for _, f := range found {
		f.Warning = true
		f.AtFault = blamed.AtFault
		f.Responsible = blamed.Responsible
		f.Candidates = j.candidates(f)
		f.Hint = j.hint(f)
		j.addWarning(f.FailedCheck)
	}
	return true, nil
}

func (j *Judge) addWarning(f evidence.FailedCheck) {
	j.t.Helper()
	j.warnings = append(j.warnings, f)
	j.record.Say("warning", "%v", explainWarning(f))
}

func explainWarning(f evidence.FailedCheck) evidence.Explanation {
	return evidence.Result{Verdict: evidence.Recovered, Checks: []evidence.FailedCheck{f}}.Explain()
}

func (j *Judge) hasWarned(id string) bool {
	return slices.ContainsFunc(j.warnings, func(w evidence.FailedCheck) bool { return w.Check == id })
}

// warnBesideFailure adds as warnings what the final checks would have found, as far as they need no wait. The failure
// has prevented those checks, but such a warning often names its cause.
func (j *Judge) warnBesideFailure() {
	j.t.Helper()
	if !j.HasFailures() || !j.judging() {
		return
	}
	defer j.WithWitness("", nil)() // No witness says anything about these checks.
	warn := func(c check.Check, err error) {
		j.t.Helper()
		hasFailed := slices.ContainsFunc(j.failures.all, func(f failure) bool { return f.Check == c.ID })
		if err != nil && !hasFailed && !j.hasWarned(c.ID) {
			_, _ = j.warn(Check{ID: c.ID, Advisory: true, Once: true}, c.Text, err, j.readTraffic()) // The test is ending already.
		}
	}
	const unknownReason = "the requests do not show why the broker has rejected the generation"
	warn(check.ConsumerRejoins, Unexplained(unknownReason, j.staleUse()))
	if s, c := j.samples.Load(), check.GoroutinesNoBusyLoop; s != nil {
		warn(c, Explain(c, check.Apply(s.History, c).Err()))
	}
}
