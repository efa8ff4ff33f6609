package comparison

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestRepeatsOverlapOnlyIfFewCasesDelayTheFirstRegression(t *testing.T) {
	for name, test := range map[string]struct {
		plan    Plan
		failing []string
		// onHead has the count of each job.
		onHead []int
	}{
		"fail-fast":        {Plan{FailFast: true, Parallel: 2}, []string{"a", "b"}, []int{1, 1}},
		"many cases":       {Plan{FailFast: true, Parallel: 2}, []string{"a", "b", "c"}, []int{2}},
		"one run at once":  {Plan{FailFast: true, Parallel: 1}, []string{"a"}, []int{2}},
		"whole comparison": {Plan{Parallel: 2}, []string{"a"}, []int{2}},
	} {
		t.Run(name, func(t *testing.T) {
			r := &runner{Plan: &test.plan, repeats: map[string]int{}}
			r.Suite = &suite.Suite{}
			base, head := results.NewReport(), results.NewReport()
			for _, name := range test.failing {
				r.Cases = append(r.Cases, results.Entry{Case: name})
				base.Cells = append(base.Cells, results.Cell{Case: name, Test: name, Verdict: evidence.Recovered})
				head.Cells = append(head.Cells, results.Cell{Case: name, Test: name, Verdict: evidence.NotRecovered, AtFault: evidence.Client})
			}
			counts := map[*Side][]int{}
			for _, j := range r.caseRepeats(gate.Compare("", "", base, head)) {
				require.Len(t, j.cases, len(test.failing))
				counts[j.side] = append(counts[j.side], j.times)
			}
			require.Equal(t, []int{2}, counts[&r.Base])
			require.Equal(t, test.onHead, counts[&r.Head])
		})
	}
}
