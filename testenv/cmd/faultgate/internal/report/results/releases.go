package results

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Fix is a side whose other releases pass a failing case, while everything else stays the same.
type Fix struct {
	// Side is "client", "broker" or "wrapper".
	Side string
	// Attempts has the runs with each such release.
	Attempts []Attempt
	// IsDowngrade says that all of those releases are older than the failing one.
	IsDowngrade bool
}

// blame returns the side that the fix belongs to. A wrapper counts as the client.
func (f Fix) blame() evidence.Blame {
	if f.Side == string(evidence.Broker) {
		return evidence.Broker
	}
	return evidence.Client
}

// CompareReleases makes the side of each failure agree with the runs of its case that differ only in the release of the
// broker or of the client, and adds their results to its explanation.
func (r *Report) CompareReleases() {
	brokers := r.ReleasesOf(evidence.Broker)
	sides := []Releases{brokers, r.ReleasesOf(evidence.Client)}
	for i, c := range r.Cells {
		var fixes []Fix
		var today Attempt
		for _, releases := range sides {
			if failing, passing := releases.Others(c); len(passing) > 0 {
				fixes = append(fixes, Fix{Side: string(releases.side), Attempts: passing, IsDowngrade: !releases.passesLater(c)})
				today = Attempt{Versions: seq.Join(", ", today.Versions, failing.Versions), Failed: failing.Failed}
			}
		}
		if len(fixes) > 0 {
			r.Cells[i].NoteFixes(today, fixes)
		} else if failing := brokers.failingAlike(c); len(failing) > 1 && c.isPresumed() {
			r.Cells[i].NoteOtherBrokerFails("the case fails in the same way with " + strings.Join(failing, " and with "))
		}
	}
}

// Releases has the runs of a report's tests with each release of one side.
type Releases struct {
	side evidence.Blame
	runs map[setUp]map[string]Attempt
	// passing has the releases that have always passed, oldest first.
	passing map[setUp][]Attempt
	// failures has the different lists of failed checks, as a set.
	failures map[setUp]map[string]bool
}

// setUp is a test with all of its versions, except that of one side.
type setUp struct{ pkg, test, name, client, broker, runtime, otherRelease string }

// ReleasesOf counts the runs with each release of the client or of the broker.
func (r *Report) ReleasesOf(side evidence.Blame) Releases {
	all := Releases{
		side: side, runs: map[setUp]map[string]Attempt{}, passing: map[setUp][]Attempt{}, failures: map[setUp]map[string]bool{},
	}
	for _, c := range r.Cells {
		if c.Verdict == evidence.NotRecovered {
			of, _, _ := all.locate(c)
			all.runs[of] = map[string]Attempt{}
			all.failures[of] = map[string]bool{}
		}
	}
	for _, c := range r.Cells {
		of, name, release := all.locate(c)
		runs, hasFailure := all.runs[of]
		if !hasFailure {
			continue
		}
		a := runs[release]
		a.Versions = seq.Join(" ", name, release)
		switch {
		case c.Fails():
			a.Failed++
			all.failures[of][strings.Join(seq.Map(c.FailedChecks, evidence.FailedCheck.String), "\n")] = true
		case c.Holds() && !c.missedFault:
			a.Passed++
		}
		runs[release] = a
	}
	for of, runs := range all.runs {
		for _, release := range slices.SortedFunc(maps.Keys(runs), ByVersion) {
			if a := runs[release]; a.Passed > 0 && a.Failed == 0 {
				all.passing[of] = append(all.passing[of], a)
			}
		}
	}
	return all
}

// locate returns the set-up of a run, and the name and release of the side.
func (r Releases) locate(c Cell) (of setUp, name, release string) {
	of = setUp{c.Package, c.Test, c.Case, c.Client, c.Broker, c.Runtime, c.Version()}
	if r.side == evidence.Client {
		of.otherRelease = c.BrokerVersions()
		return of, c.ClientName(), c.Version()
	}
	return of, c.Broker, c.BrokerVersions()
}

// Others returns the runs of a failed cell's test that differ at most in the release of the side: those with the cell's
// own release, and those of each release that has always passed. It returns nothing for a flaky failure.
func (r Releases) Others(failed Cell) (own Attempt, passing []Attempt) {
	of, _, release := r.locate(failed)
	own = r.runs[of][release]
	if failed.Verdict != evidence.NotRecovered || own.Passed > 0 {
		return Attempt{}, nil
	}
	return own, r.passing[of]
}

// passesLater reports whether a release after that of a failed cell has always passed.
func (r Releases) passesLater(failed Cell) bool {
	of, _, own := r.locate(failed)
	for release, a := range r.runs[of] {
		if a.Passed > 0 && a.Failed == 0 && ByVersion(release, own) > 0 {
			return true
		}
	}
	return false
}

// failingAlike returns the releases with which a cell's test has failed, if no run has passed, and all have failed the
// same checks.
func (r Releases) failingAlike(failed Cell) (names []string) {
	of, _, _ := r.locate(failed)
	if len(r.failures[of]) != 1 {
		return nil
	}
	for _, release := range slices.SortedFunc(maps.Keys(r.runs[of]), ByVersion) {
		switch a := r.runs[of][release]; {
		case a.Passed > 0:
			return nil
		case a.Failed > 0:
			names = append(names, a.Versions)
		}
	}
	return names
}

// NoteFixes begins the explanation of a failure with the other releases that pass, and makes the side at fault agree with
// them. today has the runs with the failing release.
func (c *Cell) NoteFixes(today Attempt, fixes []Fix) {
	var clauses []string
	for _, fix := range fixes {
		runs := seq.Map(fix.Attempts, func(a Attempt) string { return a.Versions + " (" + a.runs(a.Passed) + ")" })
		clauses = append(clauses, fmt.Sprintf("with only the %s changed, to %s", fix.Side, strings.Join(runs, " or ")))
	}
	result := fmt.Sprintf("the case passes %s, and fails with %s (%s)",
		strings.Join(clauses, ", or "), today.Versions, today.runs(today.Failed))
	side := c.sideAfter(fixes)
	c.noteExperiment(result, side, side == c.AtFault && side != evidence.Unknown)
}

// sideAfter returns who is at fault, given that other releases pass.
func (c *Cell) sideAfter(fixes []Fix) evidence.Blame {
	sides := seq.Distinct(seq.Map(fixes, Fix.blame))
	// A known bug, a panic or an unsupported request stays with its side, even if only some releases of the other bring it out.
	isProven := c.ReasonKind == evidence.Panicked || slices.ContainsFunc(c.FailedChecks, func(f evidence.FailedCheck) bool {
		return f.Listed || f.Symptom == evidence.Incompatible
	})
	// A client may fail with a newer broker that does nothing wrong, so only a fix outweighs the evidence of the run.
	isFixed := slices.ContainsFunc(fixes, func(f Fix) bool { return !f.IsDowngrade })
	switch {
	case slices.Contains(sides, c.AtFault):
		return c.AtFault
	case len(sides) > 1 || isProven && c.AtFault != evidence.Unknown:
		return evidence.Unknown
	case c.AtFault == evidence.Unknown || isFixed:
		return sides[0]
	}
	return evidence.Unknown
}

// NoteNoFix begins the explanation of a failure with the result of an experiment that has found no passing release.
func (c *Cell) NoteNoFix(result string) { c.noteExperiment(result, c.AtFault, true) }

// NoteOtherBrokerFails is like [Cell.NoteNoFix] if another release of the broker has failed too. The side becomes unknown
// if the broker was blamed only because the case has no client under test.
func (c *Cell) NoteOtherBrokerFails(result string) {
	if !c.isPresumed() {
		c.NoteNoFix(result)
		return
	}
	c.noteExperiment(result+"; suspect the case or the client that it uses, or try a release that has the fix", evidence.Unknown, false)
}

// isPresumed reports whether the broker is blamed only because the case has no client under test.
func (c *Cell) isPresumed() bool {
	hasEvidence := func(f evidence.FailedCheck) bool { return f.Follows == "" && !f.Presumed }
	return c.Verdict == evidence.NotRecovered && len(c.FailedChecks) > 0 && !slices.ContainsFunc(c.FailedChecks, hasEvidence)
}

func (a Attempt) runs(n int) string {
	if all := a.Failed + a.Passed; all > 1 {
		return fmt.Sprintf("%d of %d runs", n, all)
	}
	return "1 run"
}

// noteExperiment records the result of an experiment in each failed check. If keepsSide is set, the result comes before
// the run's own reason for the side at fault. Otherwise it replaces that reason, and side replaces that side.
func (c *Cell) noteExperiment(result string, side evidence.Blame, keepsSide bool) {
	if c.Verdict != evidence.NotRecovered {
		return
	}
	if !keepsSide && side != evidence.Unknown {
		result = "the " + string(side) + ": " + result
	}
	c.Responsible = result
	if keepsSide {
		c.Responsible = seq.Join("; ", result, string(c.AtFault))
	}
	c.FailedChecks = slices.Clone(c.FailedChecks)
	for i := range c.FailedChecks {
		f := &c.FailedChecks[i]
		if f.Follows != "" {
			continue
		}
		f.Next = ""
		if keepsSide {
			f.Responsible = seq.Join("; ", result, cmp.Or(f.Responsible, string(c.AtFault)))
			continue
		}
		reason := withoutBlame(f.Reason, f.Responsible)
		if c.Reason == f.Reason {
			c.Reason = reason
		}
		if f.Cause == "" && !strings.HasPrefix(f.Responsible, string(evidence.Unknown)) {
			f.Hint = "" // It is advice for the side that was named.
		}
		f.Reason = reason
		f.Responsible = result
		f.Presumed = false
	}
	if !keepsSide && c.AtFault != "" {
		c.AtFault = side
		c.Reason = withoutBlame(c.Reason, "")
	}
}

// withoutBlame returns the reason of a failure without the clause that names the side at fault, or that says why the
// side is unknown.
func withoutBlame(reason, responsible string) string {
	if why, isUnknown := strings.CutPrefix(responsible, "unknown: "); isUnknown {
		reason = strings.Replace(reason, "; "+why, "", 1)
	}
	for _, side := range []evidence.Blame{evidence.Client, evidence.Broker} {
		reason, _, _ = strings.Cut(reason, ": the "+string(side)+" is at fault")
	}
	return reason
}
