// Package comparison schedules the runs of a comparison: the likeliest regressions first, and the repeats that
// confirm a difference while the other cases are still running. Package gate judges the results.
package comparison

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// Side is the base or the head of a comparison.
type Side struct {
	suite.Set
	// Name stands for the side in reports.
	Name string
	// Cache has results of earlier runs with this set. Nil runs everything.
	Cache *suite.Verdicts
}

// Findings has the names of the cases that show known bugs.
type Findings struct {
	// Added are those of the bugs that only the head has, and Shared those that probably stall with both sides.
	Added, Shared []string
}

// Plan is a comparison to run.
type Plan struct {
	Suite      *suite.Suite
	Base, Head Side
	// Cases can run on both sides, and Added only on the head.
	Cases, Added results.Catalogue
	// Parallel is 1 to run one go test at a time, or 2 to overlap them. Zero depends on CPUs and memory.
	Parallel int
	// Quick runs on the base only the cases that fail on the head, or are listed to. Sweeps always run that way.
	Quick bool
	// FailFast stops at the first confirmed regression.
	FailFast bool
	// Within limits the time after the tests are built, which is then spent by value. It implies Quick. Zero runs all.
	Within time.Duration
	// InCore reports whether a decision within a limit requires a case. Nil requires all but sweeps and episodes.
	InCore func(results.Entry) bool
	// Findings decide the order within a limit.
	Findings Findings
	// NamedBrokers are those whose version the user has named, so that failures with other releases do not block.
	NamedBrokers []string
	// Strict, Known and Untested are those of the [gate.Policy].
	Strict   bool
	Known    gate.Known
	Untested func(*gate.Comparison) []gate.Untested
	// Execute runs some cases once on a side, in place of go test. It may be nil.
	Execute func(context.Context, *Side, results.Catalogue) *results.Report
	// Suspects are the IDs of the claims to run first. The default is the cases listed as bad only for the head.
	Suspects []string
	// Confirmed is called once for each regression, as soon as it is certain. It may be nil.
	Confirmed func(gate.Change)
	// Note is called with what a reader of the result has to know about the run. It may be nil.
	Note func(string)
}

// Run returns the decision and the results of both sides. The error is about invalid flags of go test.
func (p *Plan) Run(ctx context.Context) (*gate.Comparison, *results.Report, error) {
	r := p.newRunner(ctx, func(ctx context.Context, s *suite.Suite, j job) *results.Report {
		if p.Execute != nil {
			report := results.NewReport()
			for range s.Runs() {
				report.Add(p.Execute(ctx, j.side, j.cases))
			}
			return report
		}
		if j.side.Cache != nil && j.round == 0 {
			return j.side.Cache.Run(ctx, s, j.side.Set)
		}
		return s.Run(ctx, j.side.Set)
	})
	r.raced = p.raceCases(ctx)
	if p.Within > 0 && !r.build(ctx) {
		all := r.results(r.started)
		all.Ended = true
		return gate.Decide(all, r.policy), all.Head, all.Head.Refused()
	}
	if p.comparesCosts() {
		dir, remove, err := supervisor.TempDir("", "faultgate-")
		if err != nil {
			p.note("the costs of episodes were not compared: %v", err)
		} else {
			r.suspectDir = dir
			defer remove()
		}
	}
	return r.compare(ctx)
}

func (p *Plan) newRunner(ctx context.Context, execute func(context.Context, *suite.Suite, job) *results.Report) *runner {
	r := &runner{
		Plan: p, execute: execute, news: make(chan struct{}, 1),
		onBase: map[string]bool{}, repeats: map[string]int{}, announced: map[string]bool{},
	}
	p.Parallel, p.Quick = min(p.Parallel, 2), p.Quick || p.Within > 0
	if r.width = p.Parallel; p.Parallel < 1 {
		p.Parallel = p.Suite.MaxSides(ctx)
		r.width = min(p.Parallel, p.Suite.MaxRuns(ctx))
	}
	r.policy = gate.Policy{
		Base: p.Base.Name, Head: p.Head.Name, Quick: p.Quick, Strict: p.Strict, Known: p.Known, Untested: p.Untested,
		Shared: p.sharedBugs(), ListedForBoth: p.listedForBoth(), NamedBrokers: p.NamedBrokers,
	}
	return r
}

func (r *runner) compare(ctx context.Context) (*gate.Comparison, *results.Report, error) {
	ctx, r.stop = context.WithCancel(ctx)
	defer r.stop()
	if err := r.runStages(ctx); err != nil {
		r.note("the costs of episodes were not compared: %v", err)
	}
	all := r.results(r.started)
	all.Ended, all.Stopped, all.TimedOut, all.CostsCompared = true, r.stopped, r.timedOut(), r.costsCompared
	all.Head.Interrupted = all.Head.Interrupted || ctx.Err() != nil && !r.stopped
	if r.Within > 0 {
		r.policy.Limit = &gate.Limit{Within: r.Within}
		for _, s := range r.planned {
			r.policy.Limit.Groups = append(r.policy.Limit.Groups, s.group())
		}
		if r.suspectDir != "" {
			r.policy.Limit.Costs = len(r.Cases.Explorations())
		}
	}
	result := gate.Decide(all, r.policy)
	r.announce(result)
	both := all.Base
	both.Add(all.Head)
	return result, both, both.Refused()
}

func (p *Plan) note(format string, args ...any) {
	if p.Note != nil {
		p.Note(fmt.Sprintf(format, args...))
	}
}

// runStages ends with the costs of episodes, unless a regression is certain by then. The error is only about those.
func (r *runner) runStages(ctx context.Context) (err error) {
	if r.Within > 0 {
		return r.runWithin(ctx)
	}
	for _, jobs := range r.stages() {
		r.stage(ctx, jobs, r.Parallel)
	}
	return r.runCosts(ctx, time.Time{})
}

// stages returns the first runs in order. A stage starts when the differences of the previous one are settled.
// Explorations have a stage of their own, since they run only as many episodes as the machine has time for.
// Of the rest, the sweeps come first, which get the most verdicts out of one broker.
func (p *Plan) stages() [][]job {
	var suspects, features, explorations, sweeps, others, failing results.Catalogue
	for _, e := range p.Cases {
		switch {
		case e.IsExploration():
			explorations = append(explorations, e)
		case e.IsSweep():
			sweeps = append(sweeps, e)
		case slices.Contains(p.Suspects, e.ClaimID), p.Suspects == nil && p.Base.Cache == nil && p.isSuspect(e):
			suspects = append(suspects, e)
		case e.IsFeature():
			features = append(features, e)
		default:
			others = append(others, e)
			if p.Quick && p.Parallel > 1 && alwaysFails(e, p.Head.Set) {
				failing = append(failing, e)
			}
		}
	}
	sides := func(j job, headOnly bool) []job {
		j.paired = !headOnly && !j.small && p.Parallel > 1 && p.Base.Cache == nil
		head, base := j, j
		if head.side, base.side = &p.Head, &p.Base; headOnly {
			return []job{head}
		}
		return []job{head, base}
	}
	// The suspects are expected to fail, so the base need not wait.
	first := sides(job{cases: suspects, small: true}, p.Quick && p.Parallel == 1)
	// The base would get the listed failures anyway, but later, and with new clusters for each few of them.
	rest := slices.Concat(
		sides(job{cases: sweeps, small: true}, true), sides(job{cases: others}, p.Quick), []job{{side: &p.Base, cases: failing}},
		sides(job{cases: p.Added, added: true}, true))
	episodes := sides(job{cases: explorations}, true)
	// Traits need both sides, and measurements an otherwise quiet machine.
	traits := sides(job{cases: features}, false)
	if p.FailFast {
		return [][]job{first, traits, episodes, rest}
	}
	return [][]job{traits, episodes, slices.Concat(first, rest)}
}

// isSuspect reports whether a case is listed as bad only for the head. An early run takes further clusters, which
// an intermittent failure is worth only if the first regression is all that counts.
func (p *Plan) isSuspect(e results.Entry) bool {
	return !listedAsBad(e, p.Base.Set) && (alwaysFails(e, p.Head.Set) || p.FailFast && listedAsBad(e, p.Head.Set))
}

// alwaysFails is listedAsBad without the intermittent failures.
func alwaysFails(e results.Entry, set suite.Set) bool {
	e.KnownBad = slices.DeleteFunc(slices.Clone(e.KnownBad), func(c results.Combination) bool { return c.Sometimes })
	return listedAsBad(e, set)
}

// sharedBugs returns the intermittent data bugs that the claims list for both sides. It is empty if the sides
// also differ in their own code, which may be what loses the data.
func (p *Plan) sharedBugs() (bugs []gate.SharedBug) {
	for _, e := range p.Cases {
		for _, bad := range e.KnownBad {
			one := results.Entry{Client: e.Client, KnownBad: []results.Combination{bad}}
			intermittent := e.ClaimID != "" && bad.Sometimes && bad.Symptom.Conclusive() && bad.Check != ""
			if intermittent && p.Base.Code == p.Head.Code && listedAsBad(one, p.Base.Set) && listedAsBad(one, p.Head.Set) {
				bugs = append(bugs, gate.SharedBug{Client: e.Client, Check: bad.Check})
			}
		}
	}
	return bugs
}

// listedAsBad reports whether a case is known to fail with the set's version of its client or its broker.
func listedAsBad(e results.Entry, set suite.Set) bool {
	broker := slices.IndexFunc(set.Brokers, func(b suite.Broker) bool { return b.Name == suite.BrokerOf(e) })
	return slices.ContainsFunc(e.KnownBad, func(at results.Combination) bool {
		if broker >= 0 && at.Broker != "" {
			if listed := at.Broker == set.Brokers[broker].Version; !listed || at.Client == "" {
				return listed
			}
		}
		return slices.ContainsFunc(set.Clients, func(c suite.Client) bool {
			return library.Current(c.Module) == library.Current(e.Client) && at.Covers(c.Version)
		})
	})
}
