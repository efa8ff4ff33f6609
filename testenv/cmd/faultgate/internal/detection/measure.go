package detection

import (
	"context"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Meter compares the two versions of bugs.
type Meter struct {
	// Suite has brokerfault's cases.
	Suite *suite.Suite
	// Cache shares the completed runs of a bad version between bugs and between invocations.
	Cache *suite.Verdicts
	// Parallel is that of a [comparison.Plan].
	Parallel int

	// plans has the listed cases of each module.
	plans map[string]comparison.Plan
}

// Measure compares a bug's bad version with the fixed one, up to the first confirmed regression.
func (m *Meter) Measure(ctx context.Context, bug Bug) (*gate.Comparison, error) {
	plan, listed := m.plans[bug.Module]
	if !listed {
		s := *m.Suite
		s.Libraries, s.SuitesOnly, s.Env = []string{bug.Module}, true, []string{evidence.KeepGoing + "=1"}
		cases, err := s.List(ctx)
		if err != nil {
			return nil, err
		}
		plan = comparison.Plan{Suite: &s, Cases: general(cases.Of(bug.Module)), Parallel: m.Parallel, Quick: true, FailFast: true}
		if m.plans == nil {
			m.plans = map[string]comparison.Plan{}
		}
		m.plans[bug.Module] = plan
	}
	side := func(version string) comparison.Side {
		return comparison.Side{Name: version, Set: suite.Set{Clients: []suite.Client{{Module: bug.Module, Version: version}}}}
	}
	plan.Base, plan.Head = side(bug.Fixed), side(bug.Bad)
	plan.Head.Cache, plan.Suspects = m.Cache, bug.First
	result, _, err := plan.Run(ctx)
	return result, err
}

// general returns the sweeps and the claims of the conformance suites.
func general(cases results.Catalogue) results.Catalogue {
	return slices.DeleteFunc(cases, func(e results.Entry) bool { return !e.IsSweep() && e.ClaimID == "" })
}

// Judge returns what a comparison of a bug's versions means for the benchmark.
func Judge(c *gate.Comparison) Result {
	if found := c.Confirmed(); len(found) > 0 {
		return Result{Outcome: Detected, Case: found[0].Case, Detail: found[0].Decisive()}
	}
	if c.ExitCode() == results.ExitOK {
		return Result{Outcome: Missed, Detail: c.Closing()}
	}
	if slices.ContainsFunc(c.Changes, func(ch gate.Change) bool { return ch.Head != nil && ch.Head.Verdict == evidence.Recovered }) {
		return Result{Outcome: Undecided, Detail: c.Closing()}
	}
	reason := c.Closing()
	if len(c.Other) > 0 {
		reason, _, _ = strings.Cut(c.Other[len(c.Other)-1].Output, "\n")
	}
	return Result{Outcome: NotRun, Detail: reason}
}
