package comparison

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/costs"
)

// maxRepeats limits the repeats of a case, even if they yield no results.
const maxRepeats = 4

// maxOverlapped is the most cases whose repeats on the head run concurrently.
const maxOverlapped = 2

// job is one run of some cases on one side.
type job struct {
	side  *Side
	cases gate.Catalogue
	sweep suite.Sweep
	// added means that the base lacks the cases.
	added bool
	// round counts the follow-ups, which results call for, from 1. It is zero for a first run.
	round int
	// finished, if it is not nil, is called with each result of a follow-up.
	finished func(gate.Cell)
	// times replaces -count, unless it is zero.
	times int
	// small means that it needs few brokers, so it starts without waiting for room.
	small bool
	// paired means that the other side runs the same cases at the same time.
	paired bool
	// report has the results so far.
	report *gate.Report
}

// runner is the state of a comparison.
type runner struct {
	*Plan
	stop context.CancelFunc
	// news signals results that may need a follow-up.
	news chan struct{}
	// suspectDir is where the head's explorations write the costs of their episodes, or empty.
	suspectDir string

	// These belong to the goroutine of Run. onBase has the cases that a follow-up ran on the base.
	onBase, announced map[string]bool
	repeats           map[string]int
	rounds            int

	mu      sync.Mutex
	started []*job
	// stopped freezes the results, so that the cases which FailFast interrupts leave no trace.
	stopped bool
}

// stage runs the jobs and their follow-ups.
func (r *runner) stage(ctx context.Context, jobs []job) {
	if r.Parallel == 1 {
		for _, j := range jobs {
			r.run(ctx, j)
			r.settle(ctx, 1)
		}
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.runAll(ctx, jobs, r.Parallel)
	}()
	// Follow-ups add to the load of the jobs, so their sides take turns unless the first regression is all that counts.
	beside := 1
	if r.FailFast {
		beside = r.Parallel
	}
	for {
		select {
		case <-r.news:
			if r.followUp(ctx, beside) {
				r.notify()
			}
		case <-done:
			r.settle(ctx, r.Parallel)
			return
		}
	}
}

func (r *runner) notify() {
	select {
	case r.news <- struct{}{}:
	default:
	}
}

func (r *runner) settle(ctx context.Context, parallel int) {
	for more := true; more; {
		more = r.followUp(ctx, parallel)
	}
}

// followUp announces new regressions and runs one round of what the results call for. It reports whether the
// round added results.
func (r *runner) followUp(ctx context.Context, parallel int) bool {
	if ctx.Err() != nil {
		return false
	}
	r.mu.Lock()
	base, head := r.reports()
	result := r.judge(base, head)
	stopped := r.FailFast && len(result.Confirmed()) > 0
	r.stopped = stopped
	jobs := slices.Concat(r.baseRuns(base, head), r.caseRepeats(result), r.trialRepeats(result))
	r.mu.Unlock()
	r.announce(result)
	if stopped {
		r.stop()
		return false
	}
	if slices.ContainsFunc(jobs, func(j job) bool { return j.side == &r.Head && len(j.cases) > 0 }) {
		_, _ = fmt.Fprintln(r.Suite.Stderr, "repeat the cases and trials whose results differ")
	}
	r.rounds++
	for i := range jobs {
		jobs[i].round = r.rounds
	}
	if r.FailFast {
		r.watch(jobs)
	}
	return r.runAll(ctx, jobs, parallel)
}

func (r *runner) announce(result *gate.Comparison) {
	for _, ch := range result.Confirmed() {
		if !r.announced[ch.Case] && r.Confirmed != nil {
			r.announced[ch.Case] = true
			r.Confirmed(ch)
		}
	}
}

// baseRuns returns a job for the cases that failed on the head, unless the base runs them anyway.
func (r *runner) baseRuns(base, head *gate.Report) []job {
	var names []string
	for _, c := range head.Cells {
		if !c.NeedsBase() || r.onBase[c.Case] || slices.ContainsFunc(base.Cells, func(b gate.Cell) bool { return b.Case == c.Case }) {
			continue
		}
		urgent := r.Quick || r.FailFast && !c.Accepted()
		if urgent && !r.startedOn(&r.Base, c.Case) || r.Cases.Sweeps().Named(c.Case) {
			names, r.onBase[c.Case] = append(names, c.Case), true
		}
	}
	return []job{{side: &r.Base, cases: r.Cases.Among(names...), sweep: suite.Sweep{FaultFree: true}}}
}

func (r *runner) startedOn(side *Side, name string) bool {
	return slices.ContainsFunc(r.started, func(j *job) bool { return j.side == side && j.cases.Named(name) })
}

func (r *runner) caseRepeats(result *gate.Comparison) []job {
	var names []string
	// A confirmation takes three runs, so the second and third share a build and a cluster.
	times := max(1, 3-r.Suite.Runs())
	for _, name := range result.Unsettled() {
		if r.repeats[name]++; r.repeats[name] > 1 {
			times = 1
		}
		if r.repeats[name] <= maxRepeats {
			names = append(names, name)
		}
	}
	cases, faultFree := r.Cases.Among(names...), suite.Sweep{FaultFree: true}
	head, runs := job{side: &r.Head, cases: cases, sweep: faultFree, times: times}, 1
	if r.FailFast && r.Parallel > 1 && len(names) <= maxOverlapped {
		// A stall waits out its budget on an idle machine, so further clusters are worth the earlier decision.
		head.times, head.small, runs = 1, true, times
	}
	jobs := append([]job{{side: &r.Base, cases: cases, sweep: faultFree, times: times}}, slices.Repeat([]job{head}, runs)...)
	// A sweep whose fault-free run failed by accident has not run its trials.
	for _, e := range r.Cases.Sweeps() {
		if key := e.Case + "/*"; r.repeats[e.Case] > 0 && r.repeats[key] < 2 && result.LacksTrials(e.Case) {
			r.repeats[key]++
			jobs = append(jobs, job{side: &r.Head, cases: gate.Catalogue{e}, times: 1})
		}
	}
	return jobs
}

func (r *runner) trialRepeats(result *gate.Comparison) []job {
	var jobs []job
	for _, e := range r.Cases.Sweeps() {
		base, head := result.TrialRepeats(e.Case)
		add := func(side *Side, trials []string) {
			if len(trials) > 0 {
				jobs = append(jobs, job{side: side, cases: gate.Catalogue{e}, sweep: suite.Sweep{Trials: trials}, times: 1})
			}
		}
		add(&r.Base, base)
		add(&r.Head, head)
	}
	return jobs
}

// runAll starts the jobs in order, and reports whether any has results.
func (r *runner) runAll(ctx context.Context, jobs []job, parallel int) bool {
	var limited, small errgroup.Group
	limited.SetLimit(parallel)
	results := make([]bool, len(jobs))
	for i, j := range jobs {
		g := &limited
		if j.small {
			g = &small
		}
		g.Go(func() error {
			results[i] = r.run(ctx, j)
			return nil
		})
	}
	_, _ = limited.Wait(), small.Wait()
	return slices.Contains(results, true)
}

// run runs a job, and reports whether it has results.
func (r *runner) run(ctx context.Context, j job) bool {
	if len(j.cases) == 0 || ctx.Err() != nil {
		return false
	}
	s := r.Suite.Sweeping(j.sweep).Only(j.cases)
	if j.times > 0 {
		s = s.Times(j.times)
	}
	if r.suspectDir != "" && j.side == &r.Head && len(j.cases.Explorations()) > 0 {
		s = s.WithEnv(costs.Out + "=" + r.suspectDir)
	}
	if j.paired {
		s = s.BesideAnother()
	}
	j.report = gate.NewReport()
	r.update(func() { r.started = append(r.started, &j) })
	if j.finished != nil || j.round == 0 && s.Runs() == 1 { // With -count, the first runs of a case must not decide.
		s.Finished = func(p gate.Progress) { r.stream(&j, p) }
	}
	var report *gate.Report
	if j.side.Cache != nil && j.round == 0 {
		report = j.side.Cache.Run(ctx, s, j.side.Set)
	} else {
		report = s.Run(ctx, j.side.Set)
	}
	r.update(func() { j.report = report })
	if j.round == 0 {
		r.notify()
	}
	return len(report.Cells) > 0
}

// stream records a result of a job that is still running. Each follow-up starts brokers, so trials wait for the
// end of their sweep, unless the first regression is all that counts.
func (r *runner) stream(j *job, p gate.Progress) {
	if r.Suite.Finished != nil {
		r.Suite.Finished(p)
	}
	if p.Cell == nil || !j.cases.Named(p.Cell.SweepCase()) {
		return
	}
	if j.finished != nil {
		j.finished(*p.Cell)
		return
	}
	if j.cases.Sweeps().Named(p.Cell.SweepCase()) && (!r.FailFast || p.Cell.Accepted() || p.Cell.Trial() == "" && !p.Cell.Crashed()) {
		return
	}
	r.update(func() { j.report.Cells = append(j.report.Cells, *p.Cell) })
	if p.Cell.Trial() == "" || p.Cell.NeedsBase() {
		r.notify()
	}
}

func (r *runner) update(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.stopped {
		change()
	}
}

// reports joins the results of each side. The caller holds mu while jobs are running.
func (r *runner) reports() (base, head *gate.Report) { return r.join(r.started) }

func (r *runner) join(jobs []*job) (base, head *gate.Report) {
	base, head = gate.NewReport(), gate.NewReport()
	for _, j := range jobs {
		if j.side == &r.Base {
			base.Add(j.report)
			continue
		}
		if head.Add(j.report); j.added {
			base.Add(j.report.Absent())
		}
	}
	for _, b := range slices.Concat(r.Base.Brokers, r.Head.Brokers) {
		base.PairAcross(b.Version)
		head.PairAcross(b.Version)
	}
	return base, head
}

func (r *runner) judge(base, head *gate.Report) *gate.Comparison {
	if r.Quick {
		return gate.CompareFailures(r.Base.Name, r.Head.Name, base, head, r.sharedBugs()...)
	}
	return gate.Compare(r.Base.Name, r.Head.Name, base, head, r.sharedBugs()...)
}
