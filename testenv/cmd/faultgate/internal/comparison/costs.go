package comparison

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/costs"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// maxBounded limits how many of a client's costly episodes are rerun as trials.
const maxBounded = 6

// comparesCosts reports whether the plan compares the costs of episodes, such as times and requests. Both sides must
// have the same brokers, because a client may legitimately send different requests to another broker.
func (p *Plan) comparesCosts() bool {
	return len(p.Cases.Explorations()) > 0 && slices.Equal(p.Base.Brokers, p.Head.Brokers)
}

// queueCosts queues a job that compares the costs of an exploration's episodes on both sides. A decision does not
// need the job, so it is optional. It is not queued once a regression is confirmed, which blocks whatever the costs are.
func (r *runner) queueCosts(explored *job) {
	if r.suspectDir == "" || len(r.announced) > 0 {
		return
	}
	r.queueOptional(&job{side: &r.plan.Head, group: explored.group, share: 1, cases: explored.cases, screens: true})
}

// queueOptional queues jobs before the other optional jobs, or last if there are none.
func (r *runner) queueOptional(jobs ...*job) {
	r.waiting = slices.Insert(r.waiting, seq.Count(r.waiting, func(j *job) bool { return !j.isOptional() }), jobs...)
}

// screenCosts runs a job that compares costs, and queues a trial for each episode that still seems costlier on the
// head.
func (r *runner) screenCosts(ctx context.Context, goTest suite.Runner, j *job) {
	trials, err := r.compareCosts(ctx, goTest, r.suspectDir)
	completed := err == nil && ctx.Err() == nil
	r.events <- func() {
		r.finish(j, results.NewReport(), false)
		if err != nil {
			r.plan.note("the costs of episodes were not compared: %v", err)
		}
		if !completed || len(r.announced) > 0 {
			return
		}
		r.costsCompared = len(j.cases)
		for _, t := range trials {
			t.group = j.group
			t.share = 1
		}
		r.queueOptional(trials...)
	}
}

// compareCosts replays on both sides the costly episodes that the head's explorations wrote to dir. It returns jobs for
// the episodes that remain suspect.
func (r *runner) compareCosts(ctx context.Context, all suite.Runner, dir string) ([]*job, error) {
	for _, side := range []*Side{&r.plan.Base, &r.plan.Head} {
		suspects, err := r.suspects(dir)
		if err != nil || len(suspects) == 0 || ctx.Err() != nil {
			return nil, err
		}
		cases := seq.Map(suspects, func(j *job) results.Entry { return j.cases[0] })
		next := filepath.Join(dir, "next")
		if err := os.Mkdir(next, 0o700); err != nil {
			return nil, err
		}
		_, _ = fmt.Fprintln(r.plan.Stderr, "comparing the failures, errors, times and requests of episodes")
		// This run only selects trials. Its results are not judged.
		replay := all.WithCases(side.asListed(cases)).WithCount(1).WithEnv(costs.In+"="+dir, costs.Out+"="+next)
		report := replay.WithFinished(nil).Run(ctx, side.Set)
		for _, e := range cases {
			hasRecovered := func(c results.Cell) bool { return c.Case == e.Case && c.Outcome() == results.Recovered }
			if ctx.Err() == nil && !slices.ContainsFunc(report.Cells, hasRecovered) {
				r.plan.note("the costs of episodes were not all compared: %s did not complete with %s", e.Case, side.Name)
			}
		}
		for _, c := range report.Cells {
			if n := c.Evidence["uncompared_episodes"]; n > 0 {
				r.plan.note("the budget ended before %d costly episodes of %s were replayed with %s", n, c.Case, side.Name)
			}
		}
		dir = next
	}
	jobs, err := r.suspects(dir)
	for i := range jobs {
		trials := &jobs[i].sweep.Trials
		*trials = (*trials)[:min(len(*trials), maxBounded)]
	}
	return jobs, err
}

// suspects returns a job on the head for each exploration that has costly episodes recorded in dir.
func (r *runner) suspects(dir string) (jobs []*job, err error) {
	for _, e := range r.plan.Cases.Explorations() {
		suspects, err := costs.Read(dir, e.Case)
		if err != nil {
			return nil, err
		}
		if trials := seq.Map(suspects, func(s costs.Suspect) string { return s.Schedule }); trials != nil {
			jobs = append(jobs, &job{side: &r.plan.Head, cases: results.Catalogue{e}, sweep: suite.Sweep{Trials: trials}, times: 1})
		}
	}
	return jobs, nil
}
