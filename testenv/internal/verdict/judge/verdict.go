package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/record"
)

func (j *Judge) facts() verdict.Facts {
	f := verdict.Facts{Ending: j.ending, Faults: j.faults.Proven(), NoFault: j.c.NoFault, Waited: j.faults.Waited()}
	f.Failures = seq.Map(j.failures.all, func(f failure) verdict.Failure { return f.Failure })
	return f
}

// Outcome returns the verdict, or before the clean-up what it would be if the test ended now.
func (j *Judge) Outcome() verdict.Result {
	if j.result.Verdict != "" {
		return j.result
	}
	return verdict.Decide(j.facts())
}

// IsPassing reports whether the test would pass if it ended now.
func (j *Judge) IsPassing() bool {
	return !j.current().Failed() && !j.current().Skipped() && j.Outcome().Verdict == evidence.Recovered
}

// Conclude decides the test, reports the verdict and saves the evidence. It is the only place that sets the result.
// It returns [ErrStop] for a test that has run to its end after known failures, which has to be skipped.
func (j *Judge) Conclude() (end error) {
	j.t.Helper()
	j.decide()
	j.record.ReportEvidence(j.failures.checks(), j.warnings, j.control.faultsEnded)
	j.reportOmissions()
	j.reportResult(j.result)
	if j.t.Failed() {
		j.record.Attr("replay", j.record.Replay())
		if !j.failures.explained {
			j.record.SayFailure(j.explain())
		}
	}
	o := record.Outcome{Result: j.result, Summary: j.summary(), HasFailures: j.HasFailures(), Omissions: j.Omissions()}
	for _, w := range j.warnings {
		o.Warnings = append(o.Warnings, explainWarning(w).String())
	}
	j.record.Save(o)
	if j.Continues() && !j.t.Failed() {
		return ErrStop
	}
	return nil
}

// ReleaseLog ends the test's log with its timeline. The timeline is shortened if the verdict is "not recovered" and
// nothing has interrupted the test, because the failure's message then has the facts.
func (j *Judge) ReleaseLog() {
	j.t.Helper()
	isExplained := j.result.Verdict == evidence.NotRecovered && j.Interrupted(nil) == ""
	j.record.ReleaseLog(isExplained)
}

// Result returns the verdict. It is zero until [Judge.Conclude].
func (j *Judge) Result() verdict.Result { return j.result }

func (j *Judge) decide() {
	j.t.Helper()
	if j.Continues() && j.t.Failed() && j.failures.all[len(j.failures.all)-1].Claim != "" {
		j.failScenario(evidence.Violation, "an assertion of the test failed")
	}
	f := j.facts()
	f.Failed = j.t.Failed()
	f.Skipped = j.t.Skipped()
	switch {
	case len(f.Failures) > 0 || f.Ending.Verdict != "": // The other facts take time to gather, and would change nothing.
	case f.Failed:
		f.FullDisk = j.leases.FullDisk()
	case !j.c.Generated().ListsAllBugs:
		f.Tested, f.Inferred = j.knownBad()
	}
	j.result = verdict.Decide(f)
	switch r := j.result; {
	case j.Continues() && (r.Fails || f.Failed):
		j.t.Error(j.explanation())
	case r.Fails && !f.Failed && !f.Skipped:
		j.record.Timeline().Add("failed", "%s", r.Reason)
		j.t.Error(j.explanation())
	case r.Verdict == evidence.Recovered && len(f.Tested) > 0:
		j.record.Say("listed", "the claim held in this run, but is known to be flaky: %s", f.Tested[0].Evidence)
	case r.Verdict == evidence.Recovered && len(f.Inferred) > 0:
		j.record.Say("listed", "the claim held although the failure of %s is inferred for this build", f.Inferred[0].Client)
	}
}

func (j *Judge) reportResult(r verdict.Result) {
	j.t.Helper()
	if r.Verdict == evidence.NotRecovered && len(j.failures.all) > 0 {
		j.record.Timeline().Add("verdict", "not recovered: %s", r.Reason)
	}
	j.record.Attr("verdict", string(r.Verdict))
	attrs := map[string]string{
		"at_fault": string(r.AtFault), "reason_kind": string(r.Kind), "failed_wait": r.Wait, "reason": r.Reason,
	}
	if j.c.NoFault {
		attrs["no_fault"] = "true"
	}
	if bad := r.Known; bad != nil {
		j.record.Attr("known_bad", bad.Evidence)
		attrs["helps"] = bad.Helps
		attrs["reported"] = bad.Open
		attrs["fixed_in"] = j.fixedIn(*bad)
		if bad.Sometimes {
			attrs["sometimes"] = cmp.Or(bad.Check, bad.Fails)
		}
	}
	switch {
	case r.Budget > 0:
		attrs["budget_ms"] = milliseconds(r.Budget)
	case r.Verdict == evidence.Recovered && j.faults.Clock.Tightest.Budget > 0:
		j.record.AttrJSON("recoveries", j.faults.Clock.Slowest)
		attrs["recovery_ms"] = milliseconds(j.faults.Clock.Tightest.Took)
		attrs["budget_ms"] = milliseconds(j.faults.Clock.Tightest.Budget)
	}
	for _, key := range slices.Sorted(maps.Keys(attrs)) {
		if attrs[key] != "" {
			j.record.Attr(key, attrs[key])
		}
	}
	j.record.Say("verdict", "%s", j.summary())
}

func milliseconds(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

func (j *Judge) summary() string {
	s := j.explainable().What()
	if j.result.Verdict == evidence.Recovered && j.faults.Clock.Tightest.Budget > 0 {
		s += fmt.Sprintf(" in %v of %v", j.faults.Clock.Tightest.Took.Round(time.Millisecond), j.faults.Clock.Tightest.Budget)
	}
	if j.result.AtFault != "" {
		s += fmt.Sprintf(" (at fault: %s)", j.result.AtFault)
	}
	return s
}
