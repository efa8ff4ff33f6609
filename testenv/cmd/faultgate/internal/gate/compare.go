package gate

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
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
	// NotTested is a case that fails before its fault in the same way on both sides, although its broker is healthy.
	NotTested Kind = "not tested"
	// Holds is a case that recovers with head and was not run with base, or cannot be.
	Holds Kind = "holds"
	// KnownFailure is a case that base has not run, and that fails on head with a known bug.
	KnownFailure Kind = "known failure"
	// Unconfirmed is a failure on head whose repeats were not completed.
	Unconfirmed Kind = "unconfirmed"
	// SeenOnce is a failure on head, other than a stall, that no repeat on either side has shown again.
	SeenOnce Kind = "seen once"
	// Changed is a confirmed difference that does not block, such as a cost. [Comparison.Differences] describes it.
	Changed Kind = "changed"
)

// Reports for people show the first two in place of Unchanged, and the third in place of Environment.
const (
	failingOnBoth      Kind = "failing on both sides"
	flaky              Kind = "flaky"
	failingWithoutBase Kind = "failing without a base"
)

// labels has those that need a reader first.
var labels = []Kind{
	Regressed, Unconfirmed, SeenOnce, failingWithoutBase, Environment, Changed, flaky, Slower, Fixed, failingOnBoth,
	KnownFailure, Unchanged, Holds, NotTested, NotRun,
}

// Change is one test of a case under both sets.
type Change struct {
	Kind Kind   `json:"kind"`
	Case string `json:"case"`
	Test string `json:"test"`
	// Base and Head are the worst of the test's runs, and nil where it has no verdict.
	Base *results.Cell `json:"base"`
	Head *results.Cell `json:"head"`
	// BaseRuns and HeadRuns say how often it ran.
	BaseRuns Runs `json:"base_runs"`
	HeadRuns Runs `json:"head_runs"`
	// Checks are the failures of both sides, counted.
	Checks []CheckCount `json:"checks,omitempty"`
	// FailsOnBoth marks an unchanged case that failed on both sides, and Flaky one that failed on one
	// side, too rarely to count.
	FailsOnBoth bool `json:"fails_on_both,omitempty"`
	Flaky       bool `json:"flaky,omitempty"`
	// Optional marks an unconfirmed failure that does not decide: a time limit has ended the repeats of an optional
	// test, and nothing suggests yet that only the head keeps failing.
	Optional bool `json:"optional,omitempty"`

	// showsKnownBug reports whether the case is that of a finding which the head adds.
	showsKnownBug bool
	// listedForBoth reports whether the case is one of [Policy.ListedForBoth].
	listedForBoth bool
	// forked is [Policy.Forked].
	forked bool
	// uncompiledOnBase reports whether the package of the case does not compile on base.
	uncompiledOnBase bool
}

// Comparison is what a change of versions does to the cases.
type Comparison struct {
	Base string `json:"base"`
	Head string `json:"head"`
	// Subject names for people only what differs between Base and Head. Empty is both in full.
	Subject string   `json:"-"`
	Changes []Change `json:"changes"`
	// Other is what failed under head beside the cases, and kept verdicts from being reached.
	Other []results.Failure `json:"other"`
	// Untested are the changed clients without a verdict. With any, the comparison does not allow.
	Untested []Untested `json:"untested,omitempty"`
	// Uncompiled are the packages whose cases have not run on one side, or on both.
	Uncompiled []Uncompiled `json:"not_compiled,omitempty"`
	// FailingOnBoth counts the changes with FailsOnBoth.
	FailingOnBoth int `json:"failing_on_both,omitempty"`
	// Stopped reports whether the comparison ended at its first regression.
	Stopped bool `json:"stopped,omitempty"`
	// Differences are what changes for the user although no check fails. They block only if Strict is set.
	Differences []Difference `json:"differences,omitempty"`
	// Strict also blocks on Differences, and on failures that were seen once.
	Strict bool `json:"strict,omitempty"`
	Known
	// Limit is nil unless the comparison had a time limit.
	Limit *TimeLimit `json:"time_limit,omitempty"`
	// Coverage has the modules with changed functions.
	Coverage []Coverage `json:"coverage,omitempty"`
	// Needs are the runs that the decision still takes.
	Needs Needs `json:"-"`

	interrupted, own bool
	// tentative are the cases with a trait that seems to differ, and needs repeats.
	tentative []string
}

// Untested is a changed client or broker for which no case reached a verdict.
type Untested struct {
	// Module is the client's module path, or the broker's name.
	Module string `json:"module"`
	// Base and Head are its versions; empty means that this side does not use it.
	Base   string `json:"base"`
	Head   string `json:"head"`
	Reason string `json:"reason"`
}

// String returns "MODULE BASE to HEAD".
func (u Untested) String() string {
	return u.Module + " " + cmp.Or(u.Base, "(none)") + " to " + cmp.Or(u.Head, "(none)")
}

// kindWithoutBase judges a case that the base runs only if it fails on head.
func (ch *Change) kindWithoutBase() Kind {
	switch {
	case ch.Base == nil && ch.Head.IsLeftOut():
		return NotRun
	case ch.Base == nil && ch.Head.Holds() && !ch.Head.NeedsBase():
		return Holds
	}
	return ch.kind()
}

// compare pairs the runs of both sides, and judges each pair.
func compare(b, h *results.Report, p Policy) *Comparison {
	c := &Comparison{Base: p.Base, Head: p.Head, Subject: p.Subject, Changes: []Change{}, Other: []results.Failure{}, Strict: p.Strict, Known: p.Known}
	c.Uncompiled = p.Uncompiled
	type key struct{ pkg, name string }
	at := map[key]*Change{}
	var order []*Change
	put := func(cells []results.Cell, set func(*Change, *results.Cell)) {
		for _, cell := range cells {
			k := key{cell.Package, cell.PairingName()}
			if cell.Trial() != "" {
				k.name = cell.Case // go test numbers the concurrent runs of a trial.
			}
			if at[k] == nil {
				at[k] = &Change{Case: cell.Case, Test: cell.Test}
				order = append(order, at[k])
			}
			set(at[k], &cell)
		}
	}
	put(b.Cells, func(ch *Change, cell *results.Cell) { ch.BaseRuns.cells = append(ch.BaseRuns.cells, cell) })
	put(h.Cells, func(ch *Change, cell *results.Cell) { ch.HeadRuns.cells = append(ch.HeadRuns.cells, cell) })
	for _, ch := range order {
		ch.discardOverloaded()
		ch.failBlockingTraits()
		ch.failNewHangs()
		ch.Base, ch.Head = ch.BaseRuns.summarize(), ch.HeadRuns.summarize()
		ch.Checks = countChecks(ch.BaseRuns.verdicts(), ch.HeadRuns.verdicts())
		ch.markShared(p.Shared)
		if p.ListedForHead[ch.Case] {
			ch.markPredicted()
		}
		ch.showsKnownBug = !p.Forked && slices.Contains(p.AddedBugs, ch.Case)
		ch.listedForBoth, ch.forked = p.ListedForBoth[ch.Case], p.Forked
		ch.uncompiledOnBase = slices.ContainsFunc(p.Uncompiled, func(u Uncompiled) bool { return u.Package == ch.cell().Package })
		switch {
		case ch.Trial() != "":
			ch.judgeTrial()
		case p.Quick, ch.cell().IsSweep():
			ch.Kind = ch.kindWithoutBase()
		default:
			ch.Kind = ch.kind()
		}
		if ch.Kind == Unchanged && ch.bound().Cost != "" {
			continue // The comparison has guessed that bound, and nobody has promised it.
		}
		if ch.Kind == Unchanged {
			ch.FailsOnBoth = ch.Base.Fails() && ch.Head.Fails()
			ch.Flaky = !ch.FailsOnBoth && !seq.All(slices.Concat(ch.BaseRuns.cells, ch.HeadRuns.cells), isUneventful)
		}
		if ch.FailsOnBoth {
			c.FailingOnBoth++
		}
		c.Changes = append(c.Changes, *ch)
	}
	c.markNotTested()
	c.sort()
	c.compareTraits()
	c.listCosts()
	c.Other = append(append(append(c.Other, h.Environment...), b.Environment...), h.Failures...)
	for _, ch := range c.lackingTrials() {
		c.Other = append(c.Other, results.Failure{Package: ch.Head.Package, Test: ch.Test, Output: "no trial of " + ch.Case + " reached its fault"})
	}
	if b.Interrupted || h.Interrupted {
		c.interrupted = true
		c.Other = append(c.Other, results.Failure{Output: "the comparison was interrupted, so the results are incomplete"})
	}
	return c
}

func (ch *Change) kind() Kind {
	base, head := ch.Base, ch.Head
	if base.IsLeftOut() && head.IsLeftOut() {
		return NotRun
	}
	switch {
	case base.Holds() && ch.HeadRuns.neverBegan():
		return Regressed
	case head.Holds() && ch.BaseRuns.neverBegan():
		return Fixed
	case base.IsLeftOut() && head.Holds():
		return Holds
	case base.IsLeftOut() && head.Fails() && ch.needsNoBase():
		return KnownFailure
	case ch.heaviest().weight() > tolerated:
		return ch.kindOfNewFailure()
	case !base.HasVerdict() || !head.HasVerdict(), ch.failsInOwnCode():
		return Environment
	case slices.ContainsFunc(ch.Checks, CheckCount.seenOnce):
		return SeenOnce
	case base.Fails() && head.Holds() && !seq.All(ch.Checks, ch.expectedToVary):
		return Fixed
	case base.Holds() && head.Holds() && ch.Slowdown() != nil:
		return Slower
	}
	return Unchanged
}

// kindOfNewFailure judges a case in which a failure counts against head.
func (ch *Change) kindOfNewFailure() Kind {
	n := ch.heaviest()
	unknownOnBase := seq.All(ch.BaseRuns.verdicts(), (*results.Cell).EndedEarly) && !n.Symptom.Conclusive()
	switch {
	case unknownOnBase && (ch.headFailsAsListed() || ch.baseAlwaysPanics()):
		return Unchanged
	case unknownOnBase:
		return Environment
	case n.weight() == confirmed:
		return Regressed
	case ch.runsLeft() > 0:
		return Unconfirmed
	case n.Head == n.HeadRuns && min(n.HeadRuns, n.BaseRuns) >= confirmations:
		return Regressed
	}
	return Environment
}

// baseAlwaysPanics reports whether every run of base has a panic, which is worse than a stall or a data race.
func (ch *Change) baseAlwaysPanics() bool {
	runs := ch.BaseRuns.verdicts()
	return len(runs) > 0 && seq.All(runs, func(c *results.Cell) bool {
		return c.Has(func(f evidence.FailedCheck) bool { return f.Symptom == evidence.Panic })
	})
}

// failsInOwnCode reports whether both sides failed outside any wait, which says nothing about the client.
func (ch *Change) failsInOwnCode() bool {
	return seq.All([]*results.Cell{ch.Base, ch.Head}, func(c *results.Cell) bool {
		return len(c.FailedChecks) == 0 && (c.ReasonKind == evidence.Asserted || c.ReasonKind == evidence.Panicked)
	})
}

// expectedToVary reports whether a failure's absence on head is no sign of a fix.
func (ch *Change) expectedToVary(n CheckCount) bool {
	return n.sometimes || n.example.Follows != "" || listsSometimes(ch.Head, n.example)
}

// headFailsAsListed reports whether every failure of head is listed, or a consequence.
func (ch *Change) headFailsAsListed() bool {
	return seq.All(ch.Checks, func(n CheckCount) bool {
		return n.Head == 0 || n.example.Listed || n.example.Warning || n.example.Follows != ""
	})
}

// NothingPassed reports whether head never passed and has an unlisted failure in common with base.
// A broken adapter or machine looks like that, so it is no ground for allowing.
func (c *Comparison) NothingPassed() bool {
	return !c.Blocks() && seq.All(c.Changes, func(ch Change) bool { return seq.Count(ch.HeadRuns.cells, (*results.Cell).Holds) == 0 }) &&
		slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.FailsOnBoth && !ch.headFailsAsListed() })
}

// isUneventful reports whether a run is no sign of a flaky case.
func isUneventful(c *results.Cell) bool { return c.Holds() || c.IsLeftOut() || distorted(c) }

// stop marks a comparison that ended at its first regression, so that missing runs are not blamed on the environment.
func (c *Comparison) stop() {
	c.Stopped = true
	c.Changes = slices.DeleteFunc(c.Changes, func(ch Change) bool { return ch.Head == nil })
	for i := range c.Changes {
		switch ch := &c.Changes[i]; {
		case ch.Base == nil && ch.Head.NeedsBase():
			ch.Kind = Unconfirmed
		case ch.Base == nil:
			ch.Kind = ch.kindWithoutBase()
		}
	}
	c.sort()
}

func (c *Comparison) sort() {
	slices.SortStableFunc(c.Changes, func(x, y Change) int {
		return cmp.Or(cmp.Compare(slices.Index(labels, x.Label()), slices.Index(labels, y.Label())), cmp.Compare(x.Case, y.Case))
	})
}

// Blocks reports whether a regression is confirmed, the head is retracted, or Strict objects to something else.
func (c *Comparison) Blocks() bool {
	return c.has(Regressed) || len(c.Retracted) > 0 || c.blocksAsStrict()
}

func (c *Comparison) blocksAsStrict() bool {
	return c.Strict && (len(c.Differences) > 0 || c.has(SeenOnce))
}

func (c *Comparison) has(kind Kind) bool {
	return slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Kind == kind })
}

// Undecided reports whether the change keeps the comparison from allowing, although it does not block.
func (ch Change) Undecided() bool {
	return (ch.Kind == Environment || ch.Kind == Unconfirmed) && !ch.isOnlyCost() && !ch.Optional
}

// ExitCode is 1 to block; 3 if nothing is worse as far as there are verdicts, but one is
// missing or nothing passed; 4 if nothing was compared; 0 to allow.
func (c *Comparison) ExitCode() int {
	switch {
	case c.Blocks():
		return results.ExitFailed
	case len(c.Other) > 0, len(c.Untested) > 0, c.NothingPassed(), c.noFaultMet(), c.Limit.Missed(),
		slices.ContainsFunc(c.Changes, Change.Undecided), slices.ContainsFunc(c.Uncompiled, func(u Uncompiled) bool { return u.Required }):
		return results.ExitEnvironment
	case !slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Kind != NotRun }):
		return results.ExitNothingRan
	}
	return results.ExitOK
}

// Decision is the word for the pull request.
func (c *Comparison) Decision() string {
	switch c.ExitCode() {
	case results.ExitFailed:
		return "block"
	case results.ExitOK:
		return "allow"
	}
	return "undecided"
}
