package comparison

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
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
	cases results.Catalogue
	sweep suite.Sweep
	// added means that the base lacks the cases.
	added bool
	// round counts the follow-ups, which results call for, from 1. It is zero for a first run.
	round int
	// finished, if it is not nil, is called with each result of a follow-up.
	finished func(results.Cell)
	// times replaces -count, unless it is zero.
	times int
	// small means that it needs few brokers, so it starts without waiting for room.
	small bool
	// paired means that the other side runs the same cases at the same time.
	paired bool
	// race builds with the race detector.
	race bool
	// until, unless it is zero, is when the job is ended. cut reports whether that or the time limit has ended it.
	until time.Time
	cut   bool
	// report has the results so far, and running is set until there can be no more.
	report  *results.Report
	running bool
}

// runner is the state of a comparison.
type runner struct {
	*Plan
	// execute runs the tests of a job.
	execute func(context.Context, *suite.Suite, job) *results.Report
	stop    context.CancelFunc
	policy  gate.Policy
	// width is how many first runs the CPUs can serve concurrently under a time limit.
	width int
	// raced are the cases that run with the race detector.
	raced results.Catalogue
	// news signals results that may need a follow-up.
	news chan struct{}
	// suspectDir is where the head's explorations write the costs of their episodes, or empty.
	suspectDir string

	// These belong to the goroutine of Run. onBase has the cases that need no further first run on the base.
	onBase, announced map[string]bool
	repeats           map[string]int
	rounds            int
	// planned has the cases by tier, and expired reports whether the time limit has passed.
	planned          []step
	hasCore, expired bool
	costsCompared    int
	// reserveBegins is when the part of the limit begins that is kept for follow-ups.
	reserveBegins time.Time

	mu      sync.Mutex
	started []*job
	// stopped freezes the results, so that the cases which FailFast interrupts leave no trace.
	stopped bool
}

// stage runs the jobs, width of them concurrently, and their follow-ups.
func (r *runner) stage(ctx context.Context, jobs []job, width int) {
	jobs = r.separateRaces(jobs)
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
		r.runAll(ctx, jobs, width)
	}()
	// Follow-ups add to the load of the jobs, so their sides take turns unless the decision is urgent.
	beside := 1
	if r.FailFast || r.Within > 0 {
		beside = r.Parallel
	}
	for {
		select {
		case <-r.news:
			if !r.isCrowded() && r.followUp(ctx, beside) {
				r.notify()
			}
		case <-done:
			r.settle(ctx, r.Parallel)
			return
		}
	}
}

// stragglers is how many cases of a first run leave its CPUs mostly idle.
const stragglers = 3

// isCrowded reports whether first runs under a time limit still need all CPUs. A follow-up would start further
// clusters and slow everything down. Later, it finds their clusters idle, and takes all failures in one run.
// It waits no longer than until the reserve, since a confirmed regression decides without the remaining cases.
func (r *runner) isCrowded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	pending := 0
	for _, j := range r.started {
		if j.running {
			pending += len(j.cases) - len(j.report.Cells)
		}
	}
	return time.Now().Before(r.reserveBegins) && !r.FailFast && pending > stragglers*r.width
}

// longWait is the time from which a case mostly waits, so that its repeats can overlap without loading the CPUs.
const longWait = 20 * time.Second

// mayOverlap reports whether an earlier confirmation is worth further clusters.
func (r *runner) mayOverlap(result *gate.Comparison) bool {
	return r.FailFast || r.Within > 0 && slices.ContainsFunc(result.Changes, func(ch gate.Change) bool {
		return ch.Kind == gate.Unconfirmed && ch.Head.ScenarioTime() >= longWait
	})
}

// isBlocked reports whether a regression is confirmed. No job may be running.
func (r *runner) isBlocked() bool { return len(r.decide(r.started).Confirmed()) > 0 }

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
	result := r.decide(r.started)
	stopped := r.FailFast && len(result.Confirmed()) > 0
	r.stopped = stopped
	jobs := r.separateRaces(slices.Concat(r.baseRuns(result), r.caseRepeats(result), r.trialRepeats(result)))
	r.mu.Unlock()
	r.announce(result)
	if stopped {
		r.stop()
		return false
	}
	if slices.ContainsFunc(jobs, func(j job) bool { return j.side == &r.Head && len(j.cases) > 0 }) {
		_, _ = fmt.Fprintln(r.Suite.Stderr, "repeat the cases and trials whose results differ")
	}
	if r.Within > 0 && !r.mayOverlap(result) {
		parallel = min(parallel, r.width)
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

func (r *runner) startedOn(side *Side, name string) bool {
	return slices.ContainsFunc(r.started, func(j *job) bool { return j.side == side && j.cases.Named(name) })
}

func (r *runner) caseRepeats(result *gate.Comparison) []job {
	var names []string
	// A confirmation takes three runs, so the second and third share a build and a cluster.
	times := max(1, 3-r.Suite.Runs())
	for _, name := range result.Needs.Repeats {
		if r.repeats[name]++; r.repeats[name] > 1 {
			times = 1
		}
		if r.repeats[name] <= maxRepeats {
			names = append(names, name)
		}
	}
	cases, faultFree := r.Cases.Among(names...), suite.Sweep{FaultFree: true}
	head, runs := job{side: &r.Head, cases: cases, sweep: faultFree, times: times}, 1
	if r.mayOverlap(result) && r.Parallel > 1 && len(names) <= maxOverlapped {
		// A stall waits out its budget on an idle machine, so further clusters are worth the earlier decision.
		head.times, head.small, runs = 1, true, times
	}
	jobs := append([]job{{side: &r.Base, cases: cases, sweep: faultFree, times: times}}, slices.Repeat([]job{head}, runs)...)
	// A sweep whose fault-free run failed by accident has not run its trials.
	for _, e := range r.Cases.Sweeps() {
		if key := e.Case + "/*"; r.repeats[e.Case] > 0 && r.repeats[key] < 2 && slices.Contains(result.Needs.Sweeps, e.Case) {
			r.repeats[key]++
			jobs = append(jobs, job{side: &r.Head, cases: results.Catalogue{e}, times: 1})
		}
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

// limited returns a context that runs out of time at until, unless that is zero.
func limited(ctx context.Context, until time.Time) (context.Context, context.CancelFunc) {
	if until.IsZero() {
		return context.WithCancel(ctx)
	}
	return context.WithDeadlineCause(ctx, until, errOutOfTime)
}

// run runs a job, and reports whether it has results.
func (r *runner) run(ctx context.Context, j job) bool {
	ctx, cancel := limited(ctx, j.until)
	defer cancel()
	if len(j.cases) == 0 || ctx.Err() != nil {
		return false
	}
	s := r.suiteOf(j)
	j.report, j.running = results.NewReport(), true
	asked := j
	r.update(func() { r.started = append(r.started, &j) })
	streams := j.finished != nil || j.round == 0 && s.Runs() == 1 // With -count, the first runs of a case must not decide.
	var ended []results.Cell
	s.Finished = func(p results.Progress) {
		if outOfTime(ctx) {
			return // The tests are being interrupted.
		}
		if r.Suite.Finished != nil {
			r.Suite.Finished(p)
		}
		if p.Cell == nil || !j.cases.Named(p.Cell.SweepCase()) {
			return
		}
		r.update(func() { ended = append(ended, *p.Cell) })
		if streams {
			r.stream(&j, *p.Cell)
		}
	}
	report, cut := r.execute(ctx, s, asked), false
	if outOfTime(ctx) {
		report, cut = cutShort(ended), true
	}
	r.update(func() { j.report, j.cut, j.running = report, cut, false })
	if j.round == 0 {
		r.notify()
	}
	return len(report.Cells) > 0
}

func (r *runner) suiteOf(j job) *suite.Suite {
	s := r.Suite.Sweeping(j.sweep).Only(j.cases)
	if j.times > 0 {
		s = s.Times(j.times)
	}
	if r.suspectDir != "" && j.side == &r.Head && len(j.cases.Explorations()) > 0 {
		s = s.WithEnv(costs.Out + "=" + r.suspectDir)
	}
	if j.race {
		s = s.WithRace()
	}
	if j.paired || r.Within > 0 && j.round > 0 {
		s = s.BesideAnother()
	}
	if r.Within > 0 && len(j.cases.Sweeps()) == len(j.cases) && len(j.cases.Explorations()) == 0 {
		s = s.WithFewTrials()
	}
	return s
}

// stream records a result of a job that is still running. Each follow-up starts brokers, so trials wait for the
// end of their sweep, unless the first regression is all that counts.
func (r *runner) stream(j *job, cell results.Cell) {
	if j.finished != nil {
		j.finished(cell)
		return
	}
	if j.cases.Sweeps().Named(cell.SweepCase()) && (!r.FailFast || cell.Accepted() || cell.Trial() == "" && !cell.Crashed()) {
		return
	}
	r.update(func() { j.report.Cells = append(j.report.Cells, cell) })
	if cell.Trial() == "" || cell.NeedsBase() {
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

// baseRuns returns a job for the cases that failed on the head, unless the base runs them anyway.
func (r *runner) baseRuns(result *gate.Comparison) []job {
	var names []string
	for _, name := range result.Needs.Base {
		unlisted := slices.ContainsFunc(result.Changes, func(ch gate.Change) bool { return ch.Case == name && !ch.Head.Accepted() })
		urgent := r.Quick || r.FailFast && unlisted
		if !r.onBase[name] && (urgent && !r.startedOn(&r.Base, name) || r.Cases.Sweeps().Named(name)) {
			names, r.onBase[name] = append(names, name), true
		}
	}
	return []job{{side: &r.Base, cases: r.Cases.Among(names...), sweep: suite.Sweep{FaultFree: true}}}
}

func (r *runner) trialRepeats(result *gate.Comparison) (jobs []job) {
	for _, e := range r.Cases.Sweeps() {
		add := func(side *Side, trials []string) {
			if len(trials) > 0 {
				jobs = append(jobs, job{side: side, cases: results.Catalogue{e}, sweep: suite.Sweep{Trials: trials}, times: 1})
			}
		}
		for _, runs := range result.Needs.Trials {
			if runs.Case == e.Case {
				add(&r.Base, runs.Base)
				add(&r.Head, runs.Head)
			}
		}
	}
	return jobs
}

// results joins those of some jobs. The caller holds mu while jobs are running.
func (r *runner) results(jobs []*job) gate.Results {
	all := gate.Results{Base: results.NewReport(), Head: results.NewReport(), BaseCompleted: map[string]bool{}, HeadCompleted: map[string]bool{}}
	for _, j := range jobs {
		report, completed := all.Head, all.HeadCompleted
		if j.side == &r.Base {
			report, completed = all.Base, all.BaseCompleted
		}
		report.Add(j.report)
		if j.added {
			all.Base.Add(j.report.Absent())
		}
		for _, e := range j.cases {
			if j.round == 0 && !j.cut {
				completed[e.Case] = true
				all.BaseCompleted[e.Case] = all.BaseCompleted[e.Case] || j.added
			}
		}
	}
	for _, b := range slices.Concat(r.Base.Brokers, r.Head.Brokers) {
		all.Base.PairAcross(b.Version)
		all.Head.PairAcross(b.Version)
	}
	return all
}

func (r *runner) decide(jobs []*job) *gate.Comparison { return gate.Decide(r.results(jobs), r.policy) }
