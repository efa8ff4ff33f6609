package results

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// Account adds a cell with the verdict environment for each test of these cases that ran less often
// than it should have: nothing that was asked for is left out. Where the name of a subtest changes
// from run to run, as many as were listed are enough. With a broker of its own choice (chosen) a
// test has one subtest instead of one for each version, so any subtest of it is enough.
func (r *Report) Account(c Catalogue, runs int, chosen bool) {
	for _, e := range c {
		if e.IsSweep() && slices.ContainsFunc(r.Cells, func(cell Cell) bool { return cell.SweepCase() == e.Case }) {
			continue // Trials that are selected by name need no fault-free run.
		}
		if chosen {
			e.Tests = r.ran(e)
		}
		seen := map[string]int{}
		for _, cell := range r.Cells {
			if cell.Case == e.Case {
				seen[cell.Test]++
				if cell.crashed {
					seen[cell.Test] = runs // It is not run again.
				}
			}
		}
		missing := len(e.Tests) - len(seen)
		for _, name := range e.Tests {
			switch n := seen[name]; {
			case n == 0 && missing > 0:
				missing--
				r.Cells = append(r.Cells, e.without(name, r.whyMissing(e.Package, name)))
			case n > 0 && n < runs:
				r.Cells = append(r.Cells, e.without(name, fmt.Sprintf("the test ran %d times instead of %d", n, runs)))
			}
		}
	}
	slices.SortStableFunc(r.Cells, func(a, b Cell) int { return cmp.Compare(a.Case, b.Case) })
}

// AccountTrials adds a cell with the verdict environment for each named trial that a sweep did not report.
func (r *Report) AccountTrials(c Catalogue, selectors []string) {
	for _, e := range c.Sweeps() {
		for _, trial := range selectors {
			name, parent := e.Case+"/"+trial, path.Dir(e.Tests[0])
			if !sweep.IsPattern(trial) && !slices.ContainsFunc(r.Cells, func(cell Cell) bool { return cell.Case == name }) {
				cell := e.without(parent+"/"+trial, r.whyMissing(e.Package, parent))
				cell.Case, cell.Kind = name, evidence.TrialCase
				r.Cells = append(r.Cells, cell)
			}
		}
	}
}

// ran returns the case's tests of the report, and those listed of which there is no subtest.
func (r *Report) ran(e Entry) []string {
	top := func(test string) string {
		name, _, _ := strings.Cut(test, "/")
		return name
	}
	var all []string
	for _, cell := range r.Cells {
		if cell.Case == e.Case {
			all = append(all, cell.Test)
		}
	}
	for _, name := range e.Tests {
		if !slices.ContainsFunc(all, func(test string) bool { return top(test) == top(name) }) {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// without returns the cell of a test that has no verdict.
func (e Entry) without(test, reason string) Cell {
	return Cell{
		Case: e.Case, Claim: e.Claim, Issue: e.Issue, Package: e.Package, Test: test, Client: e.Client, Broker: e.Broker,
		Kind: e.Kind, ClaimID: e.ClaimID, Subject: e.Subject,
		Verdict: evidence.Environment, ReasonKind: evidence.NoVerdict, Reason: reason, Result: cutOff,
		Evidence: map[string]int64{}, SpentMS: map[string]int64{},
	}
}

// Expect notes each case that the tests named and the catalogue lacks: elsewhere it would be left
// out without a word.
func (r *Report) Expect(c Catalogue) {
	if len(c) == 0 {
		return // nobody listed them
	}
	seen := map[string]bool{}
	for _, cell := range r.Cells {
		if !c.Named(cell.SweepCase()) && !seen[cell.Case] {
			seen[cell.Case] = true
			r.Environment = append(r.Environment, Failure{cell.Package, cell.Test, fmt.Sprintf("the case %s was not named when the cases were listed: let its test name it in any case", cell.Case)})
		}
	}
}

// whyMissing says why a test named no case, as far as the report shows.
func (r *Report) whyMissing(pkg, test string) string {
	all := slices.Concat(r.Environment, r.Failures, r.unlisted)
	for _, f := range all {
		if f.Package == pkg && f.Test == test {
			return "the test ended before it named its case: " + FirstLine(f.Output)
		}
	}
	for _, f := range all {
		if f.Package == pkg && f.Test == "" {
			return "the test did not run: " + FirstLine(f.Output)
		}
	}
	if r.Interrupted {
		return "the test did not run: the run was interrupted"
	}
	return "the test named no case, though it did when the cases were listed"
}

// FirstLine returns the first line that says something: the go command puts a line with the
// package, "# example.com/orders", before the errors of its compiler.
func FirstLine(text string) string {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "# ") {
			return line
		}
	}
	return "its package failed"
}
