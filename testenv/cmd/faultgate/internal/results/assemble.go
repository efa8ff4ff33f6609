package results

import (
	"cmp"
	"slices"
	"strings"
)

// Report returns the results so far. interrupted means that the run was stopped, so that the resulting failures prove
// nothing.
func (c *Collector) Report(interrupted bool) *Report {
	r := NewReport()
	r.Interrupted = interrupted
	r.BuildMS = c.built.Milliseconds()
	r.flagsRefused = c.flagsRefused()
	for _, t := range c.order {
		switch {
		case t.attrs["case"] != "":
			cell, bad := c.cell(t)
			r.Cells = append(r.Cells, cell)
			r.Environment = append(r.Environment, bad...)
		case t.name == "":
			c.packageEnd(r, t)
		case t.crash != nil, t.result == failed && !c.failedBelow(t.key):
			r.Failures = append(r.Failures, Failure{t.pkg, t.name, t.tail()})
		case t.result == "" && !c.unfinishedBelow(t.key) && !c.below(t.key, func(sub *test) bool { return sub.crash != nil }):
			r.Environment = append(r.Environment, Failure{t.pkg, t.name, t.tail()})
		case t.result == skipped:
			r.Unlisted = append(r.Unlisted, Failure{t.pkg, t.name, t.tail()})
		}
	}
	r.Failures = append(r.Failures, c.unattributed()...)
	if len(c.stray) > 0 && len(c.order) == 0 {
		r.Environment = append(r.Environment, Failure{Output: strings.Join(c.stray, "\n")})
	}
	slices.SortStableFunc(r.Cells, func(a, b Cell) int { return cmp.Compare(a.Case, b.Case) })
	return r
}

// packageEnd adds to the report any failure of a package that none of its tests explains.
func (c *Collector) packageEnd(r *Report, p *test) {
	if p.result == failed && p.failedBuild == "" && !p.ended {
		r.CutShort = append(r.CutShort, Failure{Package: p.pkg, Output: c.finalOutput(p)})
	}
	explainsFailure := func(t *test) bool { return t.pkg == p.pkg && t != p && (t.result == failed || t.result == "") }
	switch {
	case p.failedBuild != "":
		words := strings.Join(c.builds[p.failedBuild], "\n")
		f := Failure{Package: p.pkg, Output: cmp.Or(words, p.tail())}
		r.Environment = append(r.Environment, f)
		r.Uncompiled = append(r.Uncompiled, f)
	// If a test exits the process with code 0, go test assigns the package's result to that test.
	case (p.result == passed || p.result == "" && !r.Interrupted) && !p.ended:
		f := Failure{Package: p.pkg, Output: "its test binary exited before its tests had finished: " + c.finalOutput(p)}
		r.CutShort = append(r.CutShort, f)
		r.Environment = append(r.Environment, f)
	case p.result != failed:
	case slices.ContainsFunc(c.order, explainsFailure):
	case !p.ended && p.refused == "" || strings.HasPrefix(p.died, "signal: ") || r.Interrupted:
		r.Environment = append(r.Environment, Failure{Package: p.pkg, Output: p.tail()})
	default:
		r.Failures = append(r.Failures, Failure{Package: p.pkg, Output: p.tail()})
	}
}

// finalOutput returns the final output of a package's process, which go test may have assigned to the test that ended it.
func (c *Collector) finalOutput(p *test) string {
	for _, t := range c.order {
		if t.pkg == p.pkg && t != p && (t.died != "" || t.result == "") && t.tail() != "" {
			return t.tail()
		}
	}
	return p.tail()
}

func (c *Collector) failedBelow(k key) bool {
	return c.below(k, func(t *test) bool { return t.result == failed })
}

func (c *Collector) unfinishedBelow(k key) bool {
	return c.below(k, func(t *test) bool { return t.result == "" })
}

func (c *Collector) below(k key, is func(*test) bool) bool {
	return slices.ContainsFunc(c.order, func(t *test) bool {
		return t.pkg == k.pkg && strings.HasPrefix(t.name, k.name+"/") && is(t)
	})
}
