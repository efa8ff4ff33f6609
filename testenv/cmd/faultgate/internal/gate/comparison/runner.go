package comparison

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// runner is the state of a comparison. Only the goroutine of its loop changes it.
type runner struct {
	plan    *Plan
	compile func(context.Context, results.Catalogue, suite.Set) *results.Report
	execute func(context.Context, suite.Runner, *job) *results.Report
	// width is how many jobs may run concurrently regardless of CPU load.
	width int
	cpus  *cpuGauge
	raced results.Catalogue

	planned []*group
	hasCore bool
	// waiting is the queue. started holds both running and finished jobs.
	waiting, running, started []*job
	// events carries the state changes that running jobs request.
	events chan func()

	// repeats counts the rounds of repeats of each case, and sweepsAgain the reruns of each sweep.
	repeats, sweepsAgain map[string]int
	// requestedOnBase holds the cases for which a follow-up on the base was planned as their first run there. It may not
	// have started yet.
	requestedOnBase map[string]bool
	// fruitless holds the cases whose follow-up gave no result. They are not retried.
	fruitless map[string]bool
	// announced holds the cases whose regression is confirmed.
	announced map[string]bool
	// repeatable counts the cases whose spare runs were queued.
	repeatable int
	// reserveBegins is the start of the time reserved for follow-ups.
	reserveBegins time.Time
	expired       bool
	// stoppedAt has the results at which FailFast ended the comparison. The cases that it interrupted are omitted.
	stoppedAt *gate.Results
}

func (p *Plan) newRunner(ctx context.Context) *runner {
	r := &runner{
		plan: p, compile: p.GoTest.Build, execute: p.runJob, cpus: newCPUGauge(ctx), events: make(chan func()),
		repeats: map[string]int{}, sweepsAgain: map[string]int{},
		requestedOnBase: map[string]bool{}, fruitless: map[string]bool{}, announced: map[string]bool{},
	}
	p.Parallel = min(p.Parallel, 2)
	p.Quick = p.Quick || p.Within > 0
	isChosen := p.Parallel > 0
	if !isChosen {
		p.Parallel = suite.MaxSides(ctx, p.GoTest.Suite.Env)
	}
	r.width = p.Parallel
	if !isChosen && p.Within > 0 {
		r.width = min(p.Parallel, suite.MaxRuns(ctx, p.GoTest.Suite.Env))
	}
	policy := &p.Policy
	policy.Base = p.Base.Name
	policy.Head = p.Head.Name
	policy.Quick = p.Quick
	policy.ListedForBoth = p.listedForBoth()
	policy.ListedForHead = p.listedForHead()
	policy.ListsNewBug = p.listsNewBug()
	policy.Shared = p.sharedBugs()
	policy.AddedBugs = p.Findings.Added
	policy.Forked = p.hasFork()
	policy.IsPartial = p.IsPartial
	return r
}

// run builds the tests, and compares those that compile.
func (r *runner) run(ctx context.Context) (*gate.Comparison, *results.Report) {
	if r.plan.Execute == nil && !r.build(ctx) {
		return r.conclude(r.results())
	}
	r.raced = r.plan.raceCases(ctx)
	if r.plan.Within > 0 {
		r.buildRaced(ctx)
	}
	return r.compare(ctx)
}

func (r *runner) compare(ctx context.Context) (*gate.Comparison, *results.Report) {
	r.planned = r.groups()
	r.plan.Policy.Limit = r.limit()
	r.plan.Policy.Listing = r.plan.listing()
	r.loop(ctx)
	for _, j := range r.started {
		if j.isFollowUp() {
			j.round.jobs = nil // Those that are still waiting will never run.
		}
	}
	all := r.results()
	if r.stoppedAt != nil {
		all = *r.stoppedAt
		all.Stopped = true
	} else if ctx.Err() != nil {
		all.Head.Interrupted = true
	}
	all.Repeatable = r.repeatable
	all.Repeated = r.repeated()
	all.TimedOut = r.expired || slices.ContainsFunc(r.started, func(j *job) bool { return j.cut })
	return r.conclude(all)
}

func (r *runner) conclude(all gate.Results) (*gate.Comparison, *results.Report) {
	all.Ended = true
	result := gate.Decide(all, r.plan.Policy)
	r.announce(result)
	all.Base.Add(all.Head)
	return result, all.Base
}

func (r *runner) decide() *gate.Comparison { return gate.Decide(r.results(), r.plan.Policy) }

func (r *runner) announce(result *gate.Comparison) {
	for _, ch := range result.Confirmed() {
		if !r.announced[ch.Case] && r.plan.Confirmed != nil {
			r.plan.Confirmed(ch)
		}
		r.announced[ch.Case] = true
	}
}

// results merges the results that can be judged so far.
func (r *runner) results() gate.Results {
	all := gate.Results{
		Base: results.NewReport(), Head: results.NewReport(), BaseCompleted: map[string]bool{}, HeadCompleted: map[string]bool{},
	}
	for _, j := range r.started {
		side, completed := all.Head, all.HeadCompleted
		if j.side == &r.plan.Base {
			side = all.Base
			completed = all.BaseCompleted
		}
		report := r.judgeable(j)
		side.Add(report)
		if j.added {
			all.Base.Add(report.Absent())
		}
		if j.isFollowUp() || j.report == nil || j.cut {
			continue
		}
		for _, e := range j.cases {
			completed[e.Case] = true
			all.BaseCompleted[e.Case] = all.BaseCompleted[e.Case] || j.added
		}
	}
	r.plan.alignBase(all.Base, all.Head)
	for _, b := range slices.Concat(r.plan.Base.Brokers, r.plan.Head.Brokers) {
		all.Base.PairAcross(b.Version)
		all.Head.PairAcross(b.Version)
	}
	return all
}

func (r *runner) judgeable(j *job) *results.Report {
	report := *cmp.Or(j.report, &results.Report{Cells: j.ended})
	report.Cells = seq.Filter(report.Cells, func(c results.Cell) bool {
		switch {
		case j.isFollowUp():
			return !j.round.owes(c.Case)
		case j.report != nil:
			return true
		case j.runs > 1: // With -count, the first runs of a case must not decide.
			return false
		case !c.IsSweep() && c.Trial() == "":
			return true
		}
		// Each follow-up starts brokers, so trials wait for the end of their sweep, unless FailFast is set.
		return r.plan.FailFast && !c.Accepted() && (c.Trial() != "" || c.Crashed())
	})
	report.Cells = append(report.Cells, j.unfinished...)
	return &report
}
