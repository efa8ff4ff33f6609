package comparison

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestFailFastStopsOnceOneCaseHasAllItsRepeats(t *testing.T) {
	passed := func(name string) results.Cell {
		return results.Cell{Case: name, Test: name, Verdict: evidence.Recovered}
	}
	failed := func(name string) results.Cell {
		return results.Cell{Case: name, Test: name, Verdict: evidence.NotRecovered, AtFault: evidence.Client}
	}
	for name, test := range map[string]struct {
		lastOnBase results.Cell
		stops      bool
	}{
		"3 of 3 against 0 of 3": {passed("quick"), true},
		"3 of 3 against 1 of 3": {failed("quick"), false},
	} {
		t.Run(name, func(t *testing.T) {
			stopped := false
			r := &runner{Plan: &Plan{FailFast: true, Suite: &suite.Suite{}}, stop: func() { stopped = true }}
			cases := results.Catalogue{{Case: "quick", Tests: []string{"quick"}}, {Case: "slow", Tests: []string{"slow"}}}
			r.started = []*job{
				{side: &r.Base, report: &results.Report{Cells: []results.Cell{passed("quick"), passed("slow")}}},
				{side: &r.Head, report: &results.Report{Cells: []results.Cell{failed("quick"), failed("slow")}}},
			}
			jobs := []job{{side: &r.Base, cases: cases, times: 2, round: 1}, {side: &r.Head, cases: cases, times: 2, round: 1}}
			r.watch(jobs)
			onBase, onHead := jobs[0].finished, jobs[1].finished
			for _, name := range []string{"quick", "slow", "quick", "slow"} {
				onHead(failed(name))
			}
			onBase(passed("quick"))
			require.False(t, stopped, "the base has had fewer runs")

			onBase(test.lastOnBase)
			require.Equal(t, test.stops, stopped)
			if test.stops {
				confirmed := r.decide(r.started).Confirmed()
				require.Len(t, confirmed, 1, "the slow case lacks its repeats on the base")
				require.Equal(t, "quick", confirmed[0].Case)
				require.Equal(t, 3, confirmed[0].BaseRuns.All)
			}
		})
	}
}
