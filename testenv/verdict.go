package testenv

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// facts returns what the checks and the Env have recorded so far.
func (e *Env) facts() verdict.Facts {
	f := verdict.Facts{Ending: e.ending, Faults: e.faults.Proven(), NoFault: e.c.NoFault, Waited: e.faults.Waited()}
	for _, failed := range e.failures.all {
		f.Failures = append(f.Failures, failed.Failure)
	}
	return f
}

// outcome returns the verdict, or before the clean-up what it would be if the test ended now.
func (e *Env) outcome() verdict.Result {
	if e.result.Verdict != "" {
		return e.result
	}
	return verdict.Decide(e.facts())
}

// isPassing reports whether the test would pass if it ended now.
func (e *Env) isPassing() bool {
	return !e.t.Failed() && !e.t.Skipped() && e.outcome().Verdict == evidence.Recovered
}

// conclude decides the test and reports it. It is the only place that sets the result.
func (e *Env) conclude() {
	e.t.Helper()
	e.recordLateAssertion()
	f := e.facts()
	f.Failed, f.Skipped = e.t.Failed(), e.t.Skipped()
	switch {
	case len(f.Failures) > 0 || f.Ending.Verdict != "": // the other facts take time to gather, and change nothing
	case f.Failed:
		f.FullDisk = e.fullDisk()
	case !e.isEpisode(): // An episode lists all bugs of its client, whatever its schedule.
		f.Tested, f.Inferred = e.knownBad()
	}
	e.result = verdict.Decide(f)
	switch r := e.result; {
	case e.failures.continued() && (r.Fails || f.Failed):
		e.t.Error(e.explanation())
	case r.Fails && !f.Failed && !f.Skipped:
		e.t.Error(r.Reason)
	case r.Verdict == evidence.Recovered && len(f.Tested) > 0:
		e.say("listed", "the claim held in this run, but is known to be flaky: %s", f.Tested[0].Evidence)
	case r.Verdict == evidence.Recovered && len(f.Inferred) > 0:
		e.say("listed", "the claim held although the failure of %s is inferred for this build", f.Inferred[0].Client)
	}
	e.reportEvidence()
	e.reportResult(e.result)
}

// reportEvidence records what explains the verdict.
func (e *Env) reportEvidence() {
	e.t.Helper()
	counts := e.logCounts()
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		e.RecordCount(name, counts[name])
	}
	for name, n := range e.counts {
		e.attr("evidence."+strings.ReplaceAll(name, " ", "_"), strconv.Itoa(n))
	}
	e.reportUpgrade()
	e.reportCounts()
	e.attrChecks("failed_checks", e.failures.checks())
	e.attrChecks("warnings", e.warnings)
	if d := e.timeline.Details(); d.Series != nil || len(d.Faults) > 0 {
		if e.ofSuite { // the links of other cases also carry further clients
			d.Settings = e.clients.Settings()
		}
		d.FaultsEnded = e.control.faultsEnded
		e.attrJSON("details", d)
	}
}

func (e *Env) reportResult(r verdict.Result) {
	e.t.Helper()
	if r.Verdict == evidence.NotRecovered && len(e.failures.all) > 0 {
		e.timeline.Add("verdict", "not recovered: %s", r.Reason)
	}
	e.attr("verdict", string(r.Verdict))
	attrs := map[string]string{
		"at_fault": string(r.AtFault), "reason_kind": string(r.Kind), "failed_wait": r.Wait, "reason": r.Reason,
	}
	if e.c.NoFault {
		attrs["no_fault"] = "true"
	}
	if bad := r.Known; bad != nil {
		e.attr("known_bad", bad.Evidence)
		attrs["helps"], attrs["reported"] = bad.Helps, bad.Open
		attrs["fixed_in"] = e.fixedIn(*bad)
		if bad.Sometimes {
			attrs["sometimes"] = cmp.Or(bad.Fails, bad.Check)
		}
	}
	switch {
	case r.Budget > 0:
		attrs["budget_ms"] = milliseconds(r.Budget)
	case r.Verdict == evidence.Recovered && e.faults.Clock.Tightest.Budget > 0:
		e.attrJSON("recoveries", e.faults.Clock.Slowest)
		attrs["recovery_ms"], attrs["budget_ms"] = milliseconds(e.faults.Clock.Tightest.Took), milliseconds(e.faults.Clock.Tightest.Budget)
	}
	for _, key := range slices.Sorted(maps.Keys(attrs)) {
		if attrs[key] != "" {
			e.attr(key, attrs[key])
		}
	}
	e.say("verdict", "%s", e.summary())
}

func milliseconds(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }

func (e *Env) summary() string {
	s := e.explainable().What()
	if e.result.Verdict == evidence.Recovered && e.faults.Clock.Tightest.Budget > 0 {
		s += fmt.Sprintf(" in %v of %v", e.faults.Clock.Tightest.Took.Round(time.Millisecond), e.faults.Clock.Tightest.Budget)
	}
	if e.result.AtFault != "" {
		s += fmt.Sprintf(" (at fault: %s)", e.result.AtFault)
	}
	return s
}
