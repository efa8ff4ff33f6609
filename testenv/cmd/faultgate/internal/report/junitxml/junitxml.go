package junitxml

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/jstemmer/go-junit-report/v2/junit"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Write writes the report.
func Write(w io.Writer, r *results.Report) error { return write(w, suites(r)) }

func write(w io.Writer, all *junit.Testsuites) error {
	_, err := io.WriteString(w, xml.Header)
	if err := cmp.Or(err, all.WriteXML(escape.XML(w))); err != nil {
		return fmt.Errorf("write JUnit XML: %w", err)
	}
	return nil
}

// combine returns the suites that are not empty. total is their time in milliseconds.
func combine(total int64, suites ...junit.Testsuite) *junit.Testsuites {
	all := &junit.Testsuites{Name: "faultgate", Time: seconds(total)}
	for _, s := range suites {
		if len(s.Testcases) > 0 {
			s.ID = len(all.Suites)
			all.AddSuite(s)
		}
	}
	return all
}

func suites(r *results.Report) *junit.Testsuites {
	apart := versionsApart(r.Cells)
	all := seq.Map(seq.Group(r.Cells, suiteName), func(cells []results.Cell) junit.Testsuite { return suite(cells, apart) })
	others := beside(r.Failures, r.Environment)
	if r.Interrupted {
		const interrupted = "the run was interrupted, so the results are incomplete"
		others.AddTestcase(named("", "", junit.Testcase{Error: &junit.Result{Message: interrupted}}))
	}
	return combine(elapsed(r.Cells), append(all, others)...)
}

func suiteName(c results.Cell) string {
	r := ranAsOf(c)
	return path.Base(r.pkg) +
		seq.When(r.client != "", ": "+r.client) +
		seq.When(r.broker != "", " on "+r.broker) +
		seq.When(r.runtime != "", " ("+r.runtime+")") +
		seq.When(r.with != "", " ["+r.with+"]")
}

func suite(cells []results.Cell, apart map[ranAs]string) junit.Testsuite {
	s := junit.Testsuite{Name: suiteName(cells[0]), Package: cells[0].Package, Time: seconds(elapsed(cells))}
	for _, p := range []struct{ name, value string }{
		{"client", cells[0].Client}, {"client_version", cells[0].ClientVersion}, {"built_on", cells[0].BuiltOn},
		{"broker", cells[0].Broker}, {"broker_version", cells[0].BrokerVersion},
		{"runtime", cells[0].Runtime}, {"with", cells[0].With},
	} {
		if p.value != "" {
			s.AddProperty(p.name, p.value)
		}
	}
	tests := map[string]int{}
	for _, c := range cells {
		tests[c.Case]++
	}
	for _, c := range cells {
		t := testcase(c)
		t.Name += apart[ranAsOf(c)]
		if tests[c.Case] > 1 {
			t.Name += " (" + c.Test + ")"
		}
		s.AddTestcase(t)
	}
	return s
}

func testcase(c results.Cell) junit.Testcase {
	t := junit.Testcase{Name: c.Case, Classname: c.Package, Time: seconds(c.ElapsedMS), SystemOut: &junit.Output{Data: legal(details(c))}}
	x := render.Explain(c)
	x.Add("output", c.Excerpt())
	result := &junit.Result{Message: x.Headline, Type: string(c.Verdict), Data: legal(x.String())}
	switch c.Outcome() {
	case results.Failed:
		t.Failure = result
	case results.Environment:
		t.Error = result
	case results.FailsAsListed, results.NotRun:
		t.Skipped = result
	case results.Recovered:
		if len(c.Warnings) > 0 {
			t.SystemOut.Data += result.Data + "\n"
		}
	}
	return t
}

// details returns the information of a cell besides its verdict.
func details(c results.Cell) string {
	var b strings.Builder
	fmt.Fprintf(&b, "test: %s\n", c.Test)
	b.WriteString(render.Labelled("%s: %s\n", [][2]string{
		{"client", strings.TrimSpace(c.Client + " " + c.Version())}, {"broker", strings.TrimSpace(c.Broker + " " + c.BrokerVersions())},
		{"runtime", c.Runtime}, {"asked for", c.With},
	}))
	b.WriteString(verdictOf(c))
	for _, name := range slices.Sorted(maps.Keys(c.Evidence)) {
		fmt.Fprintf(&b, "evidence %s: %d\n", name, c.Evidence[name])
	}
	b.WriteString(render.Labelled("%s: %s\n", [][2]string{
		{"failed checks", c.CheckLabels()}, {"not checked", c.Omissions.String()},
		{"known-bad", c.KnownBad}, {"issue", c.Issue}, {"artifacts", c.Artifacts},
	}))
	return b.String()
}

func verdictOf(c results.Cell) string {
	var b strings.Builder
	fmt.Fprintf(&b, "verdict: %s\n", render.Verdict(c))
	if c.RecoveryMS != nil {
		fmt.Fprintf(&b, "recovery_ms: %d\n", *c.RecoveryMS)
	}
	if c.BudgetMS != nil {
		fmt.Fprintf(&b, "budget_ms: %d\n", *c.BudgetMS)
	}
	return b.String()
}

// beside returns the suite of failures outside of cases: failed tests, and problems of the
// environment that prevented verdicts.
func beside(failures, environment []results.Failure) junit.Testsuite {
	s := junit.Testsuite{Name: "beside the cases", Time: seconds(0)}
	for _, f := range failures {
		s.AddTestcase(named(f.Package, f.Test, junit.Testcase{Failure: &junit.Result{Message: "the test failed", Data: legal(f.Output)}}))
	}
	for _, f := range environment {
		result := &junit.Result{Message: evidence.Inconclusive, Data: legal(f.Output)}
		s.AddTestcase(named(f.Package, f.Test, junit.Testcase{Error: result}))
	}
	return s
}

func named(pkg, test string, t junit.Testcase) junit.Testcase {
	t.Name = cmp.Or(test, pkg, "faultgate")
	t.Classname = cmp.Or(pkg, "faultgate")
	t.Time = seconds(0)
	return t
}

func elapsed(cells []results.Cell) (ms int64) {
	for _, c := range cells {
		ms += c.ElapsedMS
	}
	return ms
}

func seconds(ms int64) string {
	return fmt.Sprintf("%.3f", (time.Duration(ms) * time.Millisecond).Seconds())
}

// legal replaces characters that XML cannot represent, such as a terminal's colour codes. The
// encoder does not do that in CDATA sections.
func legal(s string) string {
	return strings.Map(func(r rune) rune {
		isSpace := r == '\t' || r == '\n' || r == '\r'
		isText := r >= 0x20 && r <= 0xd7ff || r >= 0xe000 && r <= 0xfffd || r >= 0x10000
		if isSpace || isText {
			return r
		}
		return '\ufffd'
	}, s)
}

// ranAs identifies a case's run by its runtime and its actual and requested versions.
type ranAs struct{ pkg, name, client, broker, runtime, with string }

func ranAsOf(c results.Cell) ranAs {
	return ranAs{
		c.Package, c.Case, strings.TrimSpace(c.ClientName() + " " + c.Version()),
		strings.TrimSpace(c.Broker + " " + c.BrokerVersion), c.Runtime, c.With,
	}
}

// versionsApart returns the suffixes of test names for cases that ran with several versions, such as
// " [franz-go v1.22.3, kafka 4.0.0]". GitLab and Jenkins identify a test by class and name only, and would confuse such
// tests. The runtime and the requested versions are included if they differ between runs.
func versionsApart(cells []results.Cell) map[ranAs]string {
	apart := map[ranAs]string{}
	runs := seq.Distinct(seq.Map(cells, ranAsOf))
	for _, all := range seq.Group(runs, func(r ranAs) [2]string { return [2]string{r.pkg, r.name} }) {
		if len(all) == 1 {
			continue
		}
		runtimes := slices.ContainsFunc(all, func(r ranAs) bool { return r.runtime != all[0].runtime })
		for _, r := range all {
			words := []string{r.client, r.broker}
			if runtimes {
				words = append(words, r.runtime)
			}
			// A case that names its own broker has the same versions, whichever were requested.
			if slices.ContainsFunc(all, func(other ranAs) bool { return other.with != r.with && sameVersions(other, r) }) {
				words = append(words, "asked for "+cmp.Or(r.with, "nothing"))
			}
			if text := seq.Join(", ", words...); text != "" {
				apart[r] = " [" + text + "]"
			}
		}
	}
	return apart
}

func sameVersions(a, b ranAs) bool {
	a.with = b.with
	return a == b
}

// WriteControls writes a test case for each known-bad or known-good combination of versions, saying whether it behaved
// as listed. The class name is the case.
func WriteControls(w io.Writer, all results.Controls) error {
	s := junit.Testsuite{Name: "controls"}
	for _, c := range all {
		t := junit.Testcase{Name: fmt.Sprintf("%s is listed as %s", c.Where(), c.Listed()), Classname: c.Case, Time: seconds(0)}
		result := &junit.Result{Message: c.Label() + ": " + c.Reason, Type: c.Outcome, Data: legal(c.Reason)}
		switch c.Outcome {
		case results.NotApplicable:
			t.Skipped = result
		case results.NotAsListed, results.MissesStall:
			t.Failure = result
		case results.Environment:
			t.Error = result
		}
		s.AddTestcase(t)
	}
	return write(w, combine(0, s))
}
