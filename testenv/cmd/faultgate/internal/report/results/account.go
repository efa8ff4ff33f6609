package results

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// AddMissingTests adds an inconclusive cell for each listed test that has fewer than runs results, so that
// a report never silently omits a test that was selected.
//
// brokerChosen means that the run named a broker version. A test that was listed with one subtest for each version then
// has only one subtest.
func (r *Report) AddMissingTests(listed Catalogue, runs int, brokerChosen bool) {
	for _, e := range listed {
		if e.IsSweep() && slices.ContainsFunc(r.Cells, func(cell Cell) bool { return cell.SweepCase() == e.Case }) {
			continue // Trials that are selected by name need no fault-free run.
		}
		counts := r.countRuns(e.Case, runs)
		if brokerChosen {
			e.Tests = testsOnOneBroker(e.Tests, counts)
		}
		r.Cells = append(r.Cells, r.missingCells(e, counts, runs)...)
	}
	slices.SortStableFunc(r.Cells, func(a, b Cell) int { return cmp.Compare(a.Case, b.Case) })
}

// countRuns returns how often each test of a case ran. A test that crashed its process is not repeated, so it counts as
// having all its runs.
func (r *Report) countRuns(name string, runs int) map[string]int {
	counts := map[string]int{}
	for _, cell := range r.Cells {
		switch {
		case cell.Case != name:
		case cell.crashed:
			counts[cell.Test] = runs
		default:
			counts[cell.Test]++
		}
	}
	return counts
}

// testsOnOneBroker returns the tests that ran, and the listed tests whose top-level test has no result at all.
func testsOnOneBroker(listed []string, counts map[string]int) []string {
	topLevel := func(test string) string {
		name, _, _ := strings.Cut(test, "/")
		return name
	}
	tests := slices.Collect(maps.Keys(counts))
	for _, name := range listed {
		if !slices.ContainsFunc(tests, func(test string) bool { return topLevel(test) == topLevel(name) }) {
			tests = append(tests, name)
		}
	}
	slices.Sort(tests)
	return tests
}

// missingCells returns a cell for each test of a case that has too few runs. A subtest's name may change between runs,
// so an unmatched name is not enough: the number of missing tests is at most the number of listed tests minus the
// number that ran.
func (r *Report) missingCells(e Entry, counts map[string]int, runs int) (cells []Cell) {
	missing := len(e.Tests) - len(counts)
	for _, test := range e.Tests {
		switch n := counts[test]; {
		case n == 0 && missing > 0:
			missing--
			cells = append(cells, e.cellWithoutVerdict(test, r.whyMissing(e.Package, test)))
		case n > 0 && n < runs:
			cells = append(cells, e.cellWithoutVerdict(test, fmt.Sprintf("the test ran %d times instead of %d", n, runs)))
		}
	}
	return cells
}

// AddMissingTrials adds an inconclusive cell for each trial that was selected by name and has no result.
func (r *Report) AddMissingTrials(listed Catalogue, selectors []string) {
	for _, e := range listed.Sweeps() {
		for _, trial := range selectors {
			name := e.Case + "/" + trial
			if sweep.IsPattern(trial) || slices.ContainsFunc(r.Cells, func(cell Cell) bool { return cell.Case == name }) {
				continue
			}
			parent := path.Dir(e.Tests[0])
			cell := e.cellWithoutVerdict(parent+"/"+trial, r.whyMissing(e.Package, parent))
			cell.Case = name
			cell.Kind = evidence.TrialCase
			r.Cells = append(r.Cells, cell)
		}
	}
}

func (e Entry) cellWithoutVerdict(test, reason string) Cell {
	return Cell{
		Case: e.Case, Claim: e.Claim, Issue: e.Issue, Package: e.Package, Test: test, Client: e.Client, Broker: e.Broker,
		Kind: e.Kind, ClaimID: e.ClaimID, Subject: e.Subject,
		Verdict: evidence.Environment, ReasonKind: evidence.NoVerdict, Reason: reason, Result: cutOff,
		Evidence: map[string]int64{}, SpentMS: map[string]int64{},
	}
}

// RequireListed adds a failure of the environment for each case that ran although the listing lacks it. Commands select
// their cases from the listing, so they would silently omit such a case. An empty catalogue means that there was no listing.
func (r *Report) RequireListed(listed Catalogue) {
	if len(listed) == 0 {
		return
	}
	reported := map[string]bool{}
	for _, cell := range r.Cells {
		if listed.Named(cell.SweepCase()) || reported[cell.Case] {
			continue
		}
		reported[cell.Case] = true
		text := fmt.Sprintf("the case %s was not named when the cases were listed; its test must name it in every run", cell.Case)
		r.Environment = append(r.Environment, Failure{cell.Package, cell.Test, text})
	}
}

// whyMissing returns the reason why a test has no cell: its own failure, that of its package, or an interrupt.
func (r *Report) whyMissing(pkg, test string) string {
	failures := slices.Concat(r.Environment, r.Failures, r.SkippedWithoutCase)
	for _, f := range failures {
		if f.Package == pkg && f.Test == test {
			return "the test ended before it named its case: " + FirstLine(f.Output)
		}
	}
	for _, f := range failures {
		if f.Package == pkg && f.Test == "" {
			return "the test did not run: " + FirstLine(f.Output)
		}
	}
	if r.Interrupted {
		return "the test did not run: the run was interrupted"
	}
	return "the test named no case, though it did when the cases were listed"
}

// FirstLine returns the first line of a failure's output. It skips empty lines, and the heading that the go command prints
// before a compiler's errors, such as "# example.com/orders".
func FirstLine(output string) string {
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "# ") {
			return line
		}
	}
	return "its package failed"
}

// Absent returns a report with a "not run" cell for each cell of r. It represents a base that lacks these cases or
// their client.
func (r *Report) Absent() *Report {
	base := NewReport()
	for _, c := range r.Cells {
		e := Entry{Case: c.Case, Kind: c.Kind, Claim: c.Claim, Package: c.Package, Client: c.Client, Broker: c.Broker,
			ClaimID: c.ClaimID, Subject: c.Subject}
		cell := e.cellWithoutVerdict(c.Test, "the base does not have this case or its client, or cannot compile it")
		cell.Verdict = evidence.NotRun
		cell.ReasonKind = evidence.Skipped
		cell.Result = skipped
		cell.absent = true
		base.Cells = append(base.Cells, cell)
	}
	return base
}

// IsAbsent reports whether the cell stands for a case that the base lacks.
func (c Cell) IsAbsent() bool { return c.absent }
