package comparison

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// round has the follow-up jobs that run together, each with a report of the results that it has streamed so far.
// With FailFast, a case is judged as soon as it has all of its results, however long the others take.
type round []job

// watch makes the jobs of a round report each result.
func (r *runner) watch(jobs []job) {
	watched := round(slices.Clone(jobs))
	for i := range jobs {
		watched[i].report = results.NewReport()
		jobs[i].finished = func(cell results.Cell) {
			r.update(func() {
				watched[i].report.Cells = append(watched[i].report.Cells, cell)
				if r.hasAll(watched, cell.Case) {
					r.stopIfConfirmed(watched)
				}
			})
		}
	}
}

// hasAll reports whether no job of the round owes a result of a case or trial. Judging earlier would block
// for a flaky failure that the base has not had the same number of chances to show.
func (r *runner) hasAll(watched round, name string) bool {
	return !slices.ContainsFunc(watched, func(j job) bool {
		owed := 0
		if slices.ContainsFunc(j.sweep.Trials, func(trial string) bool { return j.cases[0].Case+"/"+trial == name }) {
			owed = 1
		}
		for _, e := range j.cases.Among(name) {
			if len(j.sweep.Trials) == 0 {
				owed += len(e.Tests)
			}
		}
		if j.times > 0 {
			owed *= j.times
		} else {
			owed *= r.Suite.Runs()
		}
		for _, cell := range j.report.Cells {
			if cell.Case == name {
				owed--
			}
		}
		return owed > 0
	})
}

// stopIfConfirmed ends the comparison if the round's complete results confirm a regression. The caller holds mu.
func (r *runner) stopIfConfirmed(watched round) {
	jobs := slices.DeleteFunc(slices.Clone(r.started), func(j *job) bool { return j.round == watched[0].round })
	for _, j := range watched {
		cells := j.report.Cells
		j.report = results.NewReport()
		j.report.Cells = slices.DeleteFunc(slices.Clone(cells), func(c results.Cell) bool { return !r.hasAll(watched, c.Case) })
		jobs = append(jobs, &j)
	}
	if len(r.decide(jobs).Confirmed()) > 0 {
		r.started, r.stopped = jobs, true
		r.stop()
	}
}
