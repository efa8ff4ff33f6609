// Package comparison schedules the runs of a comparison: the likeliest regressions first, and the repeats that
// confirm a difference while the other cases are still running. Package gate judges the results.
package comparison

import (
	"context"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/library"
)

// Side is the base or the head of a comparison.
type Side struct {
	suite.Set
	// Name stands for the side in reports.
	Name string
	// Cache has results of earlier runs with this set. Nil runs everything.
	Cache *suite.Verdicts
}

// Plan is a comparison to run.
type Plan struct {
	Suite      *suite.Suite
	Base, Head Side
	// Cases can run on both sides, and Added only on the head.
	Cases, Added gate.Catalogue
	// Parallel is 1 to run one go test at a time, or 2 to overlap them. Zero depends on CPUs and memory.
	Parallel int
	// Quick runs on the base only the cases that fail on the head. Sweeps always run that way.
	Quick bool
	// FailFast stops at the first confirmed regression.
	FailFast bool
	// Confirmed is called once for each regression, as soon as it is certain. It may be nil.
	Confirmed func(gate.Change)
}

// Run returns the decision and the results of both sides. The error is about invalid flags of go test.
func (p *Plan) Run(ctx context.Context) (*gate.Comparison, *gate.Report, error) {
	if p.Parallel = min(p.Parallel, 2); p.Parallel < 1 {
		p.Parallel = p.Suite.MaxSides(ctx)
	}
	r := &runner{Plan: p, onBase: map[string]bool{}, repeats: map[string]int{}, announced: map[string]bool{}, news: make(chan struct{}, 1)}
	ctx, r.stop = context.WithCancel(ctx)
	defer r.stop()
	for _, jobs := range p.stages() {
		r.stage(ctx, jobs)
	}
	base, head := r.reports()
	head.Interrupted = head.Interrupted || ctx.Err() != nil && !r.stopped
	result := r.judge(base, head)
	if r.stopped {
		result.Stop()
	}
	base.Add(head)
	return result, base, base.Refused()
}

// stages returns the first runs in order. A stage starts when the differences of the previous one are settled.
// After the suspects come the sweeps, which get the most verdicts out of one broker.
func (p *Plan) stages() [][]job {
	var suspects, sweeps, others gate.Catalogue
	for _, e := range p.Cases {
		switch {
		case e.IsSweep():
			sweeps = append(sweeps, e)
		case p.Base.Cache == nil && listedAsBad(e, p.Head.Set) && !listedAsBad(e, p.Base.Set):
			suspects = append(suspects, e)
		default:
			others = append(others, e)
		}
	}
	sides := func(cases gate.Catalogue, headOnly bool) []job {
		if headOnly {
			return []job{{side: &p.Head, cases: cases}}
		}
		return []job{{side: &p.Head, cases: cases}, {side: &p.Base, cases: cases}}
	}
	return [][]job{
		sides(suspects, p.Quick && p.Parallel == 1), // They are expected to fail, so the base need not wait.
		slices.Concat([]job{{side: &p.Head, cases: sweeps}}, sides(others, p.Quick), []job{{side: &p.Head, cases: p.Added, added: true}}),
	}
}

// listedAsBad reports whether a case is known to fail with one of the set's clients.
func listedAsBad(e gate.Entry, set suite.Set) bool {
	return slices.ContainsFunc(set.Clients, func(c suite.Client) bool {
		return library.Current(c.Module) == library.Current(e.Client) &&
			slices.ContainsFunc(e.KnownBad, func(at gate.Combination) bool { return at.Covers(c.Version) })
	})
}
