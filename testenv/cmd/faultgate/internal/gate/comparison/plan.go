// Package comparison schedules the runs of a comparison: one queue starts the most valuable run whenever CPUs are
// available. Package gate judges the results, and says which further runs it needs.
package comparison

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Side is the base or the head of a comparison.
type Side struct {
	suite.Set
	// Name identifies the side in reports.
	Name string
	// Forks maps each changed client that is a fork or a directory to the release that it replaces, or to "".
	Forks map[string]string
	// Listed has the side's cases, including those that are not to run. It may lack the plan's cases, whose entries then
	// apply to the side.
	Listed results.Catalogue
	// Unlisted are the packages that did not compile when the side's cases were listed.
	Unlisted []results.Failure
	// Cache is the directory with the results of earlier runs with this set. Empty runs everything.
	Cache string
}

// Findings names the cases that reproduce known bugs.
type Findings struct {
	// Added lists the cases of bugs that only the head has. Shared lists the cases that probably stall on both sides.
	Added, Shared []string
}

// Plan is a comparison to run.
type Plan struct {
	// GoTest runs the cases, unless Execute does.
	GoTest suite.Runner
	// Stderr receives the progress.
	Stderr     io.Writer
	Base, Head Side
	// Cases can run on both sides, and Added only on the head.
	Cases, Added results.Catalogue
	// OnlyTests reports whether the change touches only tests, and neither other code nor versions. Such a change may
	// remove the user's cases.
	OnlyTests bool
	// IsPartial reports whether a note names something that is not tested.
	IsPartial bool
	// Parallel is 1 to run one go test at a time, or 2 to overlap them. Zero chooses by CPUs and memory.
	Parallel int
	// Quick runs on the base only the cases that fail on the head, or are listed as failing there. Sweeps always run
	// that way.
	Quick bool
	// FailFast stops at the first confirmed regression.
	FailFast bool
	// Within limits the time after the tests are built. The most valuable cases run first. It implies Quick. Zero means
	// no limit.
	Within time.Duration
	// InCore reports whether a case must run before a time-limited decision. Nil requires all but sweeps and episodes.
	InCore func(results.Entry) bool
	// Findings determine the order of the cases under a time limit.
	Findings Findings
	// Policy holds the user's choices and the known facts. Run fills in its remaining fields from the Plan.
	Policy gate.Policy
	// Execute runs some cases once on a side, in place of go test. It may be nil. A plan with it sets Parallel.
	Execute func(context.Context, *Side, results.Catalogue) *results.Report
	// Confirmed is called once for each regression, as soon as it is certain. It may be nil.
	Confirmed func(gate.Change)
	// Note is called with remarks about the run for the reader. It may be nil.
	Note func(string)
}

// Run returns the decision and the results of both sides. The error reports invalid go test flags.
func (p *Plan) Run(ctx context.Context) (*gate.Comparison, *results.Report, error) {
	if result := p.decideByListing(); result != nil {
		return result, results.NewReport(), nil
	}
	result, both := p.newRunner(ctx).run(ctx)
	return result, both, both.Refused()
}

func (p *Plan) runJob(ctx context.Context, goTest suite.Runner, j *job) *results.Report {
	switch {
	case p.Execute != nil:
		report := results.NewReport()
		for i := 0; i < j.runs && ctx.Err() == nil; i++ {
			report.Add(p.Execute(ctx, j.side, j.cases))
		}
		return report
	case j.side.Cache != "" && !j.isFollowUp():
		return goTest.RunCached(ctx, j.side.Set, j.side.Cache)
	case j.times > 1 && slices.ContainsFunc(j.cases, results.Entry.IsOrdinary):
		return repeatInNewProcesses(ctx, goTest, j)
	}
	return goTest.Run(ctx, j.side.Set)
}

// repeatInNewProcesses runs a job that repeats ordinary tests. Many of those fail if one process runs them twice, as when
// they register a handler or a metric.
func repeatInNewProcesses(ctx context.Context, goTest suite.Runner, j *job) *results.Report {
	report := results.NewReport()
	ordinary := goTest.WithCases(seq.Filter(j.cases, results.Entry.IsOrdinary)).WithCount(1)
	for i := 0; i < j.times && ctx.Err() == nil; i++ {
		report.Add(ordinary.Run(ctx, j.side.Set))
	}
	if cases := slices.DeleteFunc(slices.Clone(j.cases), results.Entry.IsOrdinary); len(cases) > 0 && ctx.Err() == nil {
		report.Add(goTest.WithCases(cases).Run(ctx, j.side.Set))
	}
	return report
}

// runs returns how often a job runs each case by default.
func (p *Plan) runs() int { return p.GoTest.Runs() }

func (p *Plan) note(format string, args ...any) {
	if p.Note != nil {
		p.Note(fmt.Sprintf(format, args...))
	}
}

// asReleases returns the side's set with each fork as the release that it replaces. It is used to order the tests.
func (s *Side) asReleases() suite.Set {
	set := s.Set
	set.Clients = slices.Clone(set.Clients)
	for i, c := range set.Clients {
		set.Clients[i].Version = cmp.Or(s.Forks[c.Module], c.Version)
	}
	return set
}

func (p *Plan) hasFork() bool { return len(p.Base.Forks)+len(p.Head.Forks) > 0 }
