package gate

import (
	"cmp"
	"path"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
)

// Trial returns the name of the compared trial, or "" if the change is not about a trial.
func (ch Change) Trial() string {
	_, trial := results.SplitTrial(ch.Case)
	return trial
}

// ShortName returns the name of the case, with a [ShortID] if it is a trial.
func (ch Change) ShortName() string {
	if listed, trial := results.SplitTrial(ch.Case); trial != "" {
		return listed + "/" + results.ShortID(trial)
	}
	return ch.Case
}

// LacksTrials reports whether a sweep passed a fault-free run on head, and none of its trials has a verdict there.
func (c *Comparison) LacksTrials(sweepCase string) bool {
	passed := false
	for _, ch := range c.Changes {
		if path.Dir(ch.Case) == sweepCase && ch.Head.HasVerdict() {
			return false
		}
		passed = passed || ch.Case == sweepCase && seq.Count(ch.HeadRuns.cells, (*results.Cell).Holds) > 0
	}
	return passed && !results.IsExploration(sweepCase)
}

// fewestReplays returns the fewest replays of the runs that have a failure, or zero. It leaves out the first run: that of
// an exploration continues past other failures.
func fewestReplays(runs []*results.Cell, fails func(*results.Cell) bool) (fewest int64) {
	for _, c := range runs[min(1, len(runs)):] {
		if n := c.Replays(); n > 0 && fails(c) {
			fewest = min(cmp.Or(fewest, n), n)
		}
	}
	return fewest
}
