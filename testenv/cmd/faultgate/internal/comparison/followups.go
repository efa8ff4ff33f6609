package comparison

import (
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

const (
	// maxRepeats limits the repeats of a case, even if they yield no results.
	maxRepeats = 4
	// maxOverlapped limits the cases whose repeats on the head run concurrently.
	maxOverlapped = 2
)

// round holds the follow-up jobs that one decision requested. A follow-up is an extra run that the gate needs after it
// has seen results, such as a repeat of a failed case.
type round struct {
	jobs []*job
	// immediate means that the jobs wait for no other job.
	immediate bool
	// suspect is the case that the jobs must confirm, or nil.
	suspect *gate.Suspect
}

// owes reports whether a job of the round has yet to report a run of a case or trial. Until then, a flaky failure could
// block the change only because the base has run less often than the head.
func (o *round) owes(name string) bool {
	return slices.ContainsFunc(o.jobs, func(j *job) bool { return j.owes(name) })
}

// needed returns the cases that need more runs for a decision, unless such runs are already running or queued.
func (r *runner) needed(result *gate.Comparison) results.Catalogue {
	n := result.Needs
	return seq.Filter(r.plan.Cases, func(e results.Entry) bool {
		hasTrials := slices.ContainsFunc(n.Trials, func(t gate.TrialRuns) bool { return t.Case == e.Case })
		wanted := hasTrials || r.needsBase(result, e) || r.needsRepeat(n, e) || r.needsSweep(n, e)
		return wanted && !r.fruitless[e.Case] && !r.isPending(result, e)
	})
}

// isPending reports whether a case has a pending follow-up, or a first run on the base that is worth waiting for.
func (r *runner) isPending(result *gate.Comparison, e results.Entry) bool {
	isListed := !slices.ContainsFunc(result.Changes, func(ch gate.Change) bool {
		return ch.Case == e.Case && ch.Head != nil && !ch.Head.Accepted()
	})
	return slices.ContainsFunc(slices.Concat(r.running, r.waiting), func(j *job) bool {
		switch {
		case !j.cases.Named(e.Case):
			return false
		case j.isFollowUp():
			return e.IsSweep() || j.owes(e.Case)
		case j.side != &r.plan.Base:
			return false
		case slices.Contains(r.running, j):
			return j.owes(e.Case) && !r.ranOnBase[e.Case]
		}
		return !r.plan.FailFast || isListed
	})
}

func (r *runner) needsBase(result *gate.Comparison, e results.Entry) bool {
	isFirstRunOnBase := func(j *job) bool { return j.side == &r.plan.Base && !j.isFollowUp() && j.cases.Named(e.Case) }
	return slices.Contains(result.Needs.Base, e.Case) && !r.ranOnBase[e.Case] && !slices.ContainsFunc(r.started, isFirstRunOnBase)
}

func (r *runner) needsRepeat(n gate.Needs, e results.Entry) bool {
	return slices.Contains(n.Repeats, e.Case) && r.repeats[e.Case] < maxRepeats
}

// needsSweep reports whether a sweep must run again, because a flaky failure of its fault-free run kept its trials from
// running.
func (r *runner) needsSweep(n gate.Needs, e results.Entry) bool {
	return slices.Contains(n.Sweeps, e.Case) && r.repeats[e.Case] > 0 && r.sweepsAgain[e.Case] < 2
}

// newRound returns the follow-up jobs for cases that need more runs. g is the cases' group if it runs alone, and
// otherwise nil.
func (r *runner) newRound(result *gate.Comparison, cases results.Catalogue, g *group) []*job {
	jobs := slices.Concat([]job{r.firstOnBase(result, cases)}, r.caseRepeats(result, cases), r.trialRuns(result.Needs, cases))
	return r.begin(new(round), g, jobs...)
}

func (r *runner) firstOnBase(result *gate.Comparison, cases results.Catalogue) job {
	cases = seq.Filter(cases, func(e results.Entry) bool { return r.needsBase(result, e) })
	for _, e := range cases {
		r.ranOnBase[e.Case] = true
	}
	return job{side: &r.plan.Base, cases: cases, sweep: suite.Sweep{FaultFree: true}, urgent: true, firstOnBase: true}
}

func (r *runner) begin(o *round, g *group, jobs ...job) []*job {
	o.jobs = r.separateRaces(jobs...)
	for _, j := range o.jobs {
		j.round = o
		j.group = g
	}
	if slices.ContainsFunc(o.jobs, func(j *job) bool { return j.side == &r.plan.Head }) {
		_, _ = fmt.Fprintln(r.plan.Stderr, "repeating the cases and trials whose results differ")
	}
	return slices.Clone(o.jobs)
}

func (r *runner) caseRepeats(result *gate.Comparison, cases results.Catalogue) []job {
	cases = seq.Filter(cases, func(e results.Entry) bool { return r.needsRepeat(result.Needs, e) })
	// A confirmation takes three runs, so the second and third share a build and a cluster.
	times := max(1, 3-r.plan.runs())
	// The base catches up with the head's spare runs, so that a failure of both sides has an equal chance to show.
	behind := map[string]int{}
	for _, e := range cases {
		if r.repeats[e.Case] > 0 {
			times = 1
		} else {
			behind[e.Case] = r.spareRuns(e)
		}
		r.repeats[e.Case]++
	}
	failures := seq.Filter(result.Changes, func(ch gate.Change) bool { return cases.Named(ch.Case) && ch.Kind == gate.Unconfirmed })
	overlaps := slices.ContainsFunc(failures, func(ch gate.Change) bool {
		return r.plan.FailFast || r.plan.Within > 0 && ch.Head.ScenarioTime() >= longWait
	})
	base := job{side: &r.plan.Base, cases: cases, sweep: suite.Sweep{FaultFree: true}, times: times, urgent: len(failures) > 0}
	head := base
	head.side = &r.plan.Head
	copies := 1
	if overlaps && r.plan.Parallel > 1 && len(cases) <= maxOverlapped {
		// The machine is idle while a stall uses up its time budget, so extra clusters are worth the earlier decision.
		head.times = 1
		copies = times
	}
	onBase := seq.Map(seq.Group(cases, func(e results.Entry) int { return behind[e.Case] }), func(equal []results.Entry) job {
		j := base
		j.cases = equal
		j.times = times + behind[equal[0].Case]
		return j
	})
	return append(onBase, slices.Repeat([]job{head}, copies)...)
}

func (r *runner) trialRuns(n gate.Needs, cases results.Catalogue) (jobs []job) {
	for _, e := range cases.Sweeps() {
		if r.needsSweep(n, e) {
			r.sweepsAgain[e.Case]++
			jobs = append(jobs, job{side: &r.plan.Head, cases: results.Catalogue{e}, times: 1})
		}
		add := func(side *Side, trials []string) {
			if len(trials) > 0 {
				jobs = append(jobs, job{side: side, cases: results.Catalogue{e}, sweep: suite.Sweep{Trials: trials}, times: 1})
			}
		}
		for _, runs := range n.Trials {
			if runs.Case == e.Case {
				add(&r.plan.Base, runs.Base)
				add(&r.plan.Head, runs.Head)
			}
		}
	}
	return jobs
}
