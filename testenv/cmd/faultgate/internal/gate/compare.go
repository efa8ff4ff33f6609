package gate

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Kind is how a case's outcome changed from one set of versions to another.
type Kind string

// The kinds of changes.
const (
	Regressed   Kind = "regressed"
	Fixed       Kind = "fixed"
	Slower      Kind = "slower"
	Unchanged   Kind = "unchanged"
	Environment Kind = "environment"
	// NotRun is a case that neither side can run here, such as a full disk without containers.
	NotRun Kind = "not run"
	// Holds is a case that recovers with head and was not run with base, or cannot be.
	Holds Kind = "holds"
)

// kinds has those that need a reader first.
var kinds = []Kind{Regressed, Environment, Slower, Fixed, Unchanged, Holds, NotRun}

// A recovery is slower if it takes twice as long and this much longer, in ms.
const slowerBy = 1000

// Change is one test of a case under both sets.
type Change struct {
	Kind Kind   `json:"kind"`
	Case string `json:"case"`
	Test string `json:"test"`
	// Base and Head are the worst of the test's runs, and nil where it has no verdict.
	Base *Cell `json:"base"`
	Head *Cell `json:"head"`
	// BaseRuns and HeadRuns say how often it ran.
	BaseRuns Runs `json:"base_runs"`
	HeadRuns Runs `json:"head_runs"`
}

// Runs are those of one test under one set of versions.
type Runs struct {
	All int `json:"all"`
	// Worst are those with the verdict of the worst.
	Worst int `json:"worst"`
	// failures are those in which the claim did not hold.
	failures []*Cell
}

// neverBegan reports whether the test failed in each of several runs before it came to a fault. Where the other
// version recovers, this one does not work with the broker. Once may be a busy machine.
func (r *Runs) neverBegan() bool {
	return r.All > 1 && len(r.failures) == r.All && all(r.failures, beforeFault)
}

func beforeFault(c *Cell) bool { return c.ReasonKind == evidence.BeforeFault }

// Comparison is what a change of versions does to the cases.
type Comparison struct {
	Base    string   `json:"base"`
	Head    string   `json:"head"`
	Changes []Change `json:"changes"`
	// Other is what failed under head beside the cases, and kept verdicts from being reached.
	Other []Failure `json:"other"`
	// Untested are the changed clients without a verdict. With any, the comparison does not allow.
	Untested []Untested `json:"untested,omitempty"`
}

// Untested is a changed client for which no case reached a verdict.
type Untested struct {
	Module string `json:"module"`
	// Base and Head are its versions; empty means that this side does not use it.
	Base   string `json:"base"`
	Head   string `json:"head"`
	Reason string `json:"reason"`
}

// Unsettled returns the names of the cases that need one more run on both sides.
func (c *Comparison) Unsettled() []string {
	var names []string
	for _, ch := range c.Changes {
		if ch.mayNotWork() && ch.BaseRuns.All == 1 && ch.HeadRuns.All == 1 {
			names = append(names, ch.Case)
		}
	}
	return slices.Compact(names)
}

// CompareFailures is [Compare] with a base that ran only the cases that [Report.Failing] names of head.
// The others hold.
func CompareFailures(base, head string, b, h *Report) *Comparison {
	return compare(base, head, b, h, func(ch *Change) Kind {
		switch {
		case ch.Base == nil && leftOut(ch.Head):
			return NotRun
		case ch.Base == nil && ch.Head.holds():
			return Holds
		}
		return ch.kind()
	})
}

// Compare judges head against base. What the two are is said in words.
func Compare(base, head string, b, h *Report) *Comparison {
	return compare(base, head, b, h, (*Change).kind)
}

func compare(base, head string, b, h *Report, judge func(*Change) Kind) *Comparison {
	c := &Comparison{Base: base, Head: head, Changes: []Change{}, Other: []Failure{}}
	at := map[key]*Change{}
	var order []*Change
	put := func(cells []Cell, set func(*Change, *Cell)) {
		for _, cell := range cells {
			k := key{cell.Package, cell.Test}
			if at[k] == nil {
				at[k] = &Change{Case: cell.Case, Test: cell.Test}
				order = append(order, at[k])
			}
			set(at[k], &cell)
		}
	}
	put(b.Cells, func(ch *Change, cell *Cell) { ch.Base = ch.BaseRuns.worst(ch.Base, cell) })
	put(h.Cells, func(ch *Change, cell *Cell) { ch.Head = ch.HeadRuns.worst(ch.Head, cell) })
	for _, ch := range order {
		ch.Kind = judge(ch)
		c.Changes = append(c.Changes, *ch)
	}
	slices.SortStableFunc(c.Changes, func(x, y Change) int {
		return cmp.Or(cmp.Compare(slices.Index(kinds, x.Kind), slices.Index(kinds, y.Kind)), cmp.Compare(x.Case, y.Case))
	})
	c.Other = append(append(append(c.Other, h.Environment...), b.Environment...), h.Failures...)
	if b.Interrupted || h.Interrupted {
		c.Other = append(c.Other, Failure{Output: "the comparison was interrupted, so this is not all"})
	}
	return c
}

func (ch *Change) kind() Kind {
	base, head := ch.Base, ch.Head
	if leftOut(base) && leftOut(head) {
		return NotRun
	}
	switch {
	case base.holds() && ch.HeadRuns.neverBegan():
		return Regressed
	case head.holds() && ch.BaseRuns.neverBegan():
		return Fixed
	case leftOut(base) && head.holds():
		return Holds
	case !reached(base) || !reached(head):
		return Environment
	}
	switch was, is := base.holds(), head.holds(); {
	case (!was || !is) && ch.sometimes():
		return Unchanged
	case was && !is:
		return Regressed
	case !was && is:
		return Fixed
	case !is && 2*(ch.BaseRuns.All-len(ch.BaseRuns.failures)) >= ch.BaseRuns.All && ch.HeadRuns.Worst == ch.HeadRuns.All:
		return Regressed // it recovered in half of the runs or more, and does no more; once may be chance
	// Where the new version always fails as listed, the old one may have failed before that wait.
	case !is && !all(ch.HeadRuns.failures, (*Cell).Accepted) && !ch.sameFailure():
		return Environment
	case is && base.RecoveryMS != nil && head.RecoveryMS != nil &&
		*head.RecoveryMS > 2**base.RecoveryMS && *head.RecoveryMS-*base.RecoveryMS > slowerBy:
		return Slower
	}
	return Unchanged
}

// sometimes reports whether the claim is listed as one that fails at times, and each failure is that one:
// whether it came in a run then says nothing. What the new version alone is listed for excuses no failure
// of it.
func (ch *Change) sometimes() bool {
	wait := ch.Base.Sometimes
	if ch.Head.holds() {
		wait = cmp.Or(wait, ch.Head.Sometimes)
	}
	return wait != "" && all(slices.Concat(ch.BaseRuns.failures, ch.HeadRuns.failures), func(c *Cell) bool {
		return !reached(c) || evidence.FailsAt(wait, c.FailedWait, c.Reason)
	})
}

func all(cells []*Cell, is func(*Cell) bool) bool {
	return !slices.ContainsFunc(cells, func(c *Cell) bool { return !is(c) })
}

// holds reports whether the claim held and the test passed. That a claim holds although it is
// listed as known-bad fails the test, but not the client.
func (c *Cell) holds() bool {
	return c != nil && c.Verdict == evidence.Recovered && (c.Result != failed || c.ReasonKind == evidence.HoldsThoughListed)
}

// sameFailure reports whether both fail in the same wait. A failure of the test's own code on
// both sides says nothing about the client.
func (ch *Change) sameFailure() bool {
	own := ch.Base.ReasonKind == evidence.Asserted || ch.Base.ReasonKind == evidence.Panicked
	return !own && ch.Base.ReasonKind == ch.Head.ReasonKind && ch.Base.FailedWait == ch.Head.FailedWait
}

// worst counts one more run, and says whether it or the worst so far is what counts of them:
// of recoveries the slowest.
func (r *Runs) worst(a, b *Cell) *Cell {
	rank := func(c *Cell) int {
		if c.Verdict == evidence.Recovered && !c.holds() {
			return 0
		}
		return slices.Index([]evidence.Verdict{evidence.NotRecovered, evidence.Environment, evidence.NotRun, evidence.Recovered}, c.Verdict)
	}
	r.All++
	if !b.holds() {
		r.failures = append(r.failures, b)
	}
	switch {
	case a == nil || rank(b) < rank(a):
		r.Worst = 1
		return b
	case rank(b) > rank(a):
		return a
	}
	r.Worst++
	if a.RecoveryMS != nil && b.RecoveryMS != nil && *b.RecoveryMS > *a.RecoveryMS {
		return b
	}
	return a
}

// leftOut reports whether the test has said itself that it cannot run here.
func leftOut(c *Cell) bool { return c != nil && c.Outcome() == LeftOut }

// Failing returns the names of the cases for whose judgement a base is needed: in some run the claim did not
// hold. Those without a verdict are not among them.
func (r *Report) Failing() []string {
	var names []string
	for i := range r.Cells {
		if c := &r.Cells[i]; c.Fails() {
			names = append(names, c.Case)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Fails reports whether the claim did not hold, which takes a verdict.
func (c *Cell) Fails() bool { return reached(c) && !c.holds() }

// reached reports whether a verdict on the product was reached.
func reached(c *Cell) bool {
	return c != nil && (c.Verdict == evidence.Recovered || c.Verdict == evidence.NotRecovered)
}

// Blocks reports whether something got worse.
func (c *Comparison) Blocks() bool {
	return slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Kind == Regressed })
}

// ExitCode is 1 to block; 3 if nothing is worse as far as there are verdicts, but one is
// missing; 4 if nothing was compared; 0 to allow.
func (c *Comparison) ExitCode() int {
	switch {
	case c.Blocks():
		return ExitFailed
	case len(c.Other) > 0 || len(c.Untested) > 0 || slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Kind == Environment }):
		return ExitEnvironment
	case !slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Kind != NotRun }):
		return ExitNothingRan
	}
	return ExitOK
}

// Decision is the word for the pull request.
func (c *Comparison) Decision() string {
	switch c.ExitCode() {
	case ExitFailed:
		return "block"
	case ExitOK:
		return "allow"
	}
	return "undecided"
}
