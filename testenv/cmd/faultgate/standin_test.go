package main

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/selection"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// A whole comparison starts go test about a dozen times, and links its tests each time. Only the tests whose names begin
// with TestWhole do that. In the others, the selection and the decision are real, and one of these stands in for the runs:
//
//	scripted     the test is about what is selected or decided, so go test never starts
//	runOnce      the test is about what a side is built from, so each side runs once, and its repeats get the same result

// side is the base or the head of a scripted comparison. The head has no versions while it is listed.
type side struct {
	suite.Set
	isBase bool
	// runs is the case that is about to run, or is empty for a listing.
	runs string
}

// has reports whether the side has a version of a client or of another module.
func (s side) has(module, version string) bool {
	isIt := func(m suite.ModuleVersion) bool { return m.Module == module && m.Version == version }
	return slices.ContainsFunc(slices.Concat(s.Clients, s.Dependencies), isIt)
}

// script returns the tests that a side has. A subtest follows its parent.
type script func(side) []scriptedTest

// scriptedTest is what go test reports about a test.
type scriptedTest struct {
	module, dir, name string
	// attrs has keys and values.
	attrs []string
	// result is "fail", "skip", or "exit" for a test that ends its process. The default is "pass".
	result string
	// errorAt is the line in which the test fails, if it prints one.
	errorAt string
}

func (st scriptedTest) pkg() string { return strings.TrimSuffix(st.module+"/"+st.dir, "/") }

// scriptedCase returns the test of a case of example.com/client.
func scriptedCase(module, dir, test, name string, loses bool) scriptedTest {
	st := scriptedTest{module: module, dir: dir, name: test, attrs: []string{"case", name, "client", clientModule, "verdict", "recovered"}}
	if loses {
		st.attrs = append(st.attrs, "verdict", "not recovered", "reason", "lost")
		st.result = "fail"
	}
	return st
}

// skipped returns the test of a case that skips after it has named itself.
func (st scriptedTest) skipped() scriptedTest {
	st.attrs = slices.Concat(st.attrs, []string{"verdict", ""})
	st.result = "skip"
	return st
}

// collect passes the events of some tests to a collector, as a process of their package prints them.
func collect(c *results.Collector, tests []scriptedTest) *results.Report {
	send := func(st scriptedTest, e results.Event) {
		e.Package = st.pkg()
		e.Test = st.name
		_ = json.NewEncoder(c).Encode(e) // A collector never fails.
	}
	for _, st := range tests {
		send(st, results.Event{Action: "run"})
		for pair := range slices.Chunk(st.attrs, 2) {
			send(st, results.Event{Action: "attr", Key: pair[0], Value: pair[1]})
		}
		if st.errorAt != "" {
			send(st, results.Event{Action: "output", OutputType: "error", Output: "    " + st.errorAt + ": wrong\n"})
		}
	}
	for _, st := range slices.Backward(tests) {
		if st.result != "exit" {
			send(st, results.Event{Action: cmp.Or(st.result, "pass")})
		}
	}
	c.End()
	return c.Report(false)
}

func (tests script) list(s side) (suite.Listing, error) {
	all := tests(s)
	report := collect(new(results.Collector), all)
	cases, err := results.NewCatalogue(report)
	for i := range cases {
		cases[i].AnyClient = false
	}
	for _, id := range report.WithoutCase {
		cases = append(cases, results.OrdinaryEntry(all[0].module, id))
	}
	return suite.Listing{Cases: cases}, err
}

func (tests script) run(s side, e results.Entry) *results.Report {
	s.runs = e.Case
	own := seq.Filter(tests(s), func(st scriptedTest) bool {
		return st.pkg() == e.Package && slices.ContainsFunc(e.Tests, func(test string) bool { return results.IsWithin(st.name, test) })
	})
	c := &results.Collector{Ordinary: func(id results.TestID) string { return seq.When(e.IsOrdinary() && id.Test == e.Tests[0], e.Case) }}
	if slices.ContainsFunc(own, func(st scriptedTest) bool { return st.result == "exit" }) {
		_ = json.NewEncoder(c).Encode(results.Event{Action: "fail", Package: e.Package})
	}
	return collect(c, own)
}

// decide returns the decision of compare -own -within for the tests and a change. It needs no module.
func (tests script) decide(t *testing.T, change func(*comparison.Plan)) *gate.Comparison {
	t.Helper()
	onHead, errHead := tests.list(side{})
	onBase, errBase := tests.list(side{isBase: true})
	require.NoError(t, cmp.Or(errHead, errBase))
	p := &comparison.Plan{Stderr: io.Discard, Within: time.Hour, Policy: gate.Policy{Own: true}}
	p.Divide(onHead.Cases, onBase.Cases)
	change(p)
	scripted(t, tests)
	result, _, err := runComparison(p, t.Context())
	require.NoError(t, err)
	return result
}

// standIn restores the real listing and runs when the test ends.
func standIn(t *testing.T) {
	t.Helper()
	head, base := listHead, listBase
	run := runComparison
	t.Cleanup(func() {
		listHead, listBase = head, base
		runComparison = run
	})
}

// listedAs makes the test's comparisons take the cases of each side from a script.
func listedAs(t *testing.T, tests script) {
	t.Helper()
	standIn(t)
	listHead = func(q selection.Query, _ context.Context, _ ...string) (selection.Found, error) {
		listing, err := tests.list(side{})
		return selection.Found{Cases: listing.Cases.Matching(q.Pattern), Listing: listing}, err
	}
	listBase = func(_ suite.Suite, _ context.Context, set suite.Set, _ suite.Listing) (suite.Listing, error) {
		return tests.list(side{Set: set, isBase: true})
	}
}

// scripted makes the test's comparisons take the cases of each side and their results from a script.
func scripted(t *testing.T, tests script) {
	t.Helper()
	listedAs(t, tests)
	executeWith(func(_ context.Context, p *comparison.Plan, s *comparison.Side, cases results.Catalogue) *results.Report {
		report := results.NewReport()
		for _, e := range cases {
			report.Add(tests.run(side{Set: s.Set, isBase: s == &p.Base}, e))
		}
		return report
	})
}

// runOnce makes the test's comparisons run each case at most once on each side.
func runOnce(t *testing.T) {
	t.Helper()
	standIn(t)
	executeOnce()
}

func executeOnce() {
	type run struct {
		side *comparison.Side
		name string
	}
	cells := map[run][]results.Cell{}
	executeWith(func(ctx context.Context, p *comparison.Plan, s *comparison.Side, cases results.Catalogue) *results.Report {
		report := results.NewReport()
		if fresh := seq.Filter(cases, func(e results.Entry) bool { return cells[run{s, e.Case}] == nil }); len(fresh) > 0 {
			report = p.GoTest.WithCases(fresh).Run(ctx, s.Set)
		}
		for _, c := range report.Cells {
			cells[run{s, c.SweepCase()}] = append(cells[run{s, c.SweepCase()}], c)
		}
		report.Cells = slices.Concat(seq.Map(cases, func(e results.Entry) []results.Cell { return cells[run{s, e.Case}] })...)
		return report
	})
}

// executeWith replaces the runs of comparisons by a function, whose calls are not concurrent.
func executeWith(execute func(context.Context, *comparison.Plan, *comparison.Side, results.Catalogue) *results.Report) {
	var mu sync.Mutex
	runComparison = func(p *comparison.Plan, ctx context.Context) (*gate.Comparison, *results.Report, error) {
		p.Parallel = cmp.Or(p.Parallel, 1)
		p.Execute = func(ctx context.Context, s *comparison.Side, cases results.Catalogue) *results.Report {
			mu.Lock()
			defer mu.Unlock()
			return execute(ctx, p, s, cases)
		}
		return p.Run(ctx)
	}
}
