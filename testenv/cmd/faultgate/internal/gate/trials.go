package gate

import (
	"cmp"
	"path"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
)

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

// cell returns any run of the change, for what all of them have in common.
func (ch Change) cell() *results.Cell {
	for _, runs := range []Runs{ch.HeadRuns, ch.BaseRuns} {
		if len(runs.cells) > 0 {
			return runs.cells[0]
		}
	}
	return cmp.Or(ch.Head, ch.Base, &results.Cell{Case: ch.Case})
}

// Trial returns the name of the compared trial, or "" if the change is not about a trial.
func (ch Change) Trial() string { return ch.cell().Trial() }

// ShortName returns the name of the case, with a [results.ShortID] if it is a trial.
func (ch Change) ShortName() string {
	if trial := ch.Trial(); trial != "" {
		return path.Dir(ch.Case) + "/" + results.ShortID(trial)
	}
	return ch.Case
}

// lackingTrials returns the sweeps that passed a fault-free run on head, where none of their trials has a verdict.
func (c *Comparison) lackingTrials() []Change {
	return seq.Filter(c.Changes, func(ch Change) bool {
		isTrial := func(other Change) bool { return path.Dir(other.Case) == ch.Case && other.Head.HasVerdict() }
		return ch.cell().IsSweep() && !ch.cell().IsExploration() &&
			slices.ContainsFunc(ch.HeadRuns.cells, (*results.Cell).Holds) && !slices.ContainsFunc(c.Changes, isTrial)
	})
}
