// Package gate has the rules that compare the results of a base and a head. They are pure functions.
package gate

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// Results is what a comparison has run so far.
type Results struct {
	Base, Head *results.Report
	// Ended reports whether there will be no further runs. Stopped reports whether that is because of a regression,
	// and TimedOut whether the time limit has ended any run.
	Ended, Stopped, TimedOut bool
	// BaseCompleted and HeadCompleted have the cases whose first run was not cut off.
	BaseCompleted, HeadCompleted map[string]bool
	// CostsCompared counts the explorations whose costs were compared.
	CostsCompared int
	// Coverage is that of the [Comparison].
	Coverage []Coverage
}

// Policy is all that a decision depends on apart from the results.
type Policy struct {
	// Base, Head and Subject name the sides, as in the [Comparison].
	Base, Head, Subject string
	// Quick lets a case hold without a run on the base, unless [results.Cell.NeedsBase] says otherwise.
	Quick bool
	// Own reports whether the cases are the user's.
	Own bool
	// Strict and Known are those of the [Comparison].
	Strict bool
	Known  Known
	// Shared are the intermittent data bugs of both sides.
	Shared []SharedBug
	// ListedForBoth has the cases whose listed failures need no repeats, and no run on the base if the bug is open.
	ListedForBoth map[string]bool
	// ListedForHead has the cases that are listed as always failing with the head, and not with the base.
	ListedForHead map[string]bool
	// AddedBugs has the cases that show the findings which only the head has.
	AddedBugs []string
	// Forked reports whether a side has a fork or a directory. It may have fixed or added any bug, so no list stands in
	// for a run of the base.
	Forked bool
	// NamedBrokers are those whose version the user has named, so that failures with other releases do not block.
	NamedBrokers []string
	// Untested returns the changed clients and brokers for which the changes have no verdict. It may be nil.
	Untested func(*Comparison) []Untested
	// Uncompiled is that of the [Comparison].
	Uncompiled []Uncompiled
	// Limit is nil without a time limit.
	Limit *Limit
}

// Needs are the runs that a decision still takes.
type Needs struct {
	// Base has the cases that fail on the head, and have not run on the base.
	Base []string
	// Repeats has the cases that need one more run on both sides.
	Repeats []string
	// Suspects has those cases of Base and Repeats that are the shortest way to a block, the cheapest first.
	Suspects []Suspect
	// Sweeps has the sweeps that have run no trial on the head.
	Sweeps []string
	// Trials has the further runs of trials.
	Trials []TrialRuns
}

// TrialRuns are the trials of a sweep that each side has to run. A name occurs once for each run.
type TrialRuns struct {
	Case       string
	Base, Head []string
}

// Decide returns the decision, and in its Needs the runs that are missing. It changes none of its arguments, and
// nothing changes its result.
func Decide(r Results, p Policy) *Comparison {
	c := compare(r.Base, r.Head, p)
	c.excuseOtherReleases(p.NamedBrokers)
	if !r.Ended {
		c.Needs = c.needs(r, p)
		return c
	}
	c.Coverage, c.own = r.Coverage, p.Own
	if p.Limit != nil {
		c.endAtLimit(*p.Limit)
		c.Limit = c.account(r, *p.Limit)
	}
	if r.Stopped {
		c.stop()
	}
	if p.Untested != nil {
		c.Untested = p.Untested(c)
	}
	return c
}

// Compare is [Decide] with the default policy, for sides with these names.
func Compare(base, head string, b, h *results.Report) *Comparison {
	return Decide(Results{Base: b, Head: h}, Policy{Base: base, Head: head})
}

func (c *Comparison) needs(r Results, p Policy) Needs {
	n := Needs{Repeats: c.unsettled(), Suspects: c.suspects()}
	onBase, excused := map[string]bool{}, map[string]bool{}
	for _, cell := range r.Base.Cells {
		onBase[cell.Case] = true
	}
	var sweeps []string
	for _, cell := range r.Head.Cells {
		switch {
		case cell.Accepted() && p.ListedForBoth[cell.SweepCase()]:
			excused[cell.Case] = true
		case cell.Trial() == "" && cell.NeedsBase() && !onBase[cell.Case]:
			n.Base = append(n.Base, cell.Case)
		}
		if cell.Trial() != "" && !slices.Contains(sweeps, cell.SweepCase()) {
			sweeps = append(sweeps, cell.SweepCase())
		}
	}
	n.Base = seq.Set(n.Base)
	n.Sweeps = seq.Map(c.lackingTrials(), func(ch Change) string { return ch.Case })
	for _, name := range sweeps {
		base, head := c.trialRepeats(name)
		base = slices.DeleteFunc(base, func(trial string) bool { return excused[name+"/"+trial] })
		if len(base)+len(head) > 0 {
			n.Trials = append(n.Trials, TrialRuns{name, base, head})
		}
	}
	return n
}
