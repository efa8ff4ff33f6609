package results

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Report returns the results so far. interrupted means that the run was stopped, so that the resulting failures prove
// nothing.
func (c *Collector) Report(interrupted bool) *Report {
	r := NewReport()
	r.Interrupted = interrupted
	r.BuildMS = c.built.Milliseconds()
	r.flagsRefused = c.flagsRefused()
	r.WithoutCase = c.withoutCase()
	for _, t := range c.order {
		switch ordinary := c.ordinaryTestOf(t); {
		case ordinary == t:
			r.Cells = append(r.Cells, c.ordinaryCell(t))
		case ordinary != nil: // The cell has the results of the subtests.
		case t.attrs["case"] != "":
			cell, bad := c.cell(t)
			r.Cells = append(r.Cells, cell)
			r.Environment = append(r.Environment, bad...)
		case t.name == "":
			c.packageEnd(r, t)
		case c.failedItself(t):
			f := Failure{t.pkg, t.name, t.tail()}
			r.Failures = append(r.Failures, f)
			r.culprits = append(r.culprits, culprit{f, t.crash})
		case c.wasCutOffItself(t):
			r.Environment = append(r.Environment, Failure{t.pkg, t.name, t.tail()})
		case t.result == skipped:
			r.SkippedWithoutCase = append(r.SkippedWithoutCase, Failure{t.pkg, t.name, t.tail()})
		}
	}
	c.addUnattributed(r)
	if len(c.stray) > 0 && len(c.order) == 0 {
		r.Environment = append(r.Environment, Failure{Output: strings.Join(c.stray, "\n")})
	}
	slices.SortStableFunc(r.Cells, func(a, b Cell) int { return cmp.Compare(a.Case, b.Case) })
	return r
}

// failedItself reports whether a test crashed its process, or failed although none of its subtests did.
func (c *Collector) failedItself(t *test) bool {
	if t.crash != nil {
		return true
	}
	return t.result == failed && !c.hasFailedSubtest(t.key) && !c.isExplainedByCase(t)
}

// isExplainedByCase reports whether a subtest is a row of a case whose verdict says what has failed. Only the row's own
// output says that about an assertion.
func (c *Collector) isExplainedByCase(row *test) bool {
	return slices.ContainsFunc(c.order, func(t *test) bool {
		isParent := t.pkg == row.pkg && strings.HasPrefix(row.name, t.name+"/")
		kind := evidence.ReasonKind(t.attrs["reason_kind"])
		return isParent && t.attrs["case"] != "" && kind != "" && kind != evidence.Asserted
	})
}

// wasCutOffItself reports whether a test is unfinished, and no unfinished or crashed subtest explains that.
func (c *Collector) wasCutOffItself(t *test) bool {
	if !t.isUnfinished() {
		return false
	}
	subtestExplains := c.hasUnfinishedSubtest(t.key) || c.hasCrashedSubtest(t.key)
	return !subtestExplains
}

// packageEnd adds to the report any failure of a package that none of its tests explains.
func (c *Collector) packageEnd(r *Report, p *test) {
	if p.crash != nil && p.crash.isOutsideTests {
		r.culprits = append(r.culprits, culprit{Failure{Package: p.pkg, Output: c.finalOutput(p)}, p.crash})
	}
	if p.result == failed && p.failedBuild == "" && p.summary == "" {
		r.CutShort = append(r.CutShort, Failure{Package: p.pkg, Output: c.finalOutput(p)})
	}
	explainsFailure := func(t *test) bool { return t.pkg == p.pkg && t != p && (t.result == failed || t.isUnfinished()) }
	// If a test exits the process with code 0, go test assigns the package's result to that test.
	lostResult := p.isUnfinished() && !r.Interrupted
	exitedWithZero := p.result == passed || lostResult
	// A test binary that rejects its flags prints no summary either, but the environment is not to blame for that.
	exitedUnexpectedly := p.summary == "" && p.refused == ""
	wasKilled := strings.HasPrefix(p.exitLine, "signal: ")
	switch {
	case p.failedBuild != "":
		compilerOutput := strings.Join(c.builds[p.failedBuild], "\n")
		f := Failure{Package: p.pkg, Output: cmp.Or(compilerOutput, p.tail())}
		r.Environment = append(r.Environment, f)
		r.Uncompiled = append(r.Uncompiled, f)
	case exitedWithZero && p.summary == "":
		f := Failure{Package: p.pkg, Output: "its test binary exited before its tests had finished: " + c.finalOutput(p)}
		r.CutShort = append(r.CutShort, f)
		if p.crash == nil || len(p.crash.suspects) == 0 {
			r.Environment = append(r.Environment, f)
		}
	case p.result != failed:
		// The package passed, was skipped or has no result, so there is no failure to explain.
	case slices.ContainsFunc(c.order, explainsFailure):
		// The report shows the failed or unfinished test instead of its package.
	case exitedUnexpectedly || wasKilled || r.Interrupted:
		r.Environment = append(r.Environment, Failure{Package: p.pkg, Output: p.tail()})
	default:
		r.Failures = append(r.Failures, Failure{Package: p.pkg, Output: p.tail()})
	}
}

// finalOutput returns the final output of a package's process, which go test may have assigned to the test that ended it.
func (c *Collector) finalOutput(p *test) string {
	for _, t := range c.order {
		if t.pkg == p.pkg && t != p && (t.exitLine != "" || t.crash != nil || t.isUnfinished()) && t.tail() != "" {
			return t.tail()
		}
	}
	return p.tail()
}

func (c *Collector) hasFailedSubtest(k key) bool {
	return c.anySubtest(k, func(t *test) bool { return t.result == failed })
}

func (c *Collector) hasUnfinishedSubtest(k key) bool {
	return c.anySubtest(k, func(t *test) bool { return t.isUnfinished() })
}

func (c *Collector) hasCrashedSubtest(k key) bool {
	return c.anySubtest(k, func(t *test) bool { return t.crash != nil })
}

// anySubtest reports whether any subtest of a test, at any depth, matches.
func (c *Collector) anySubtest(k key, matches func(*test) bool) bool {
	return slices.ContainsFunc(c.order, func(t *test) bool {
		return t.pkg == k.pkg && strings.HasPrefix(t.name, k.name+"/") && matches(t)
	})
}
