package gate

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Kind describes how a case's outcome changed from one set of versions to another.
type Kind string

// The kinds of changes.
const (
	Regressed   Kind = "regressed"
	Fixed       Kind = "fixed"
	Slower      Kind = "slower"
	Unchanged   Kind = "unchanged"
	Environment Kind = "environment"
	// NotRun is a case that neither base nor head can run here, such as a full-disk case without containers.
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
	// Changed is a confirmed difference that does not block. [Comparison.Differences] describes it.
	Changed Kind = "changed"
)

// Human-readable reports show failingOnBoth and flaky instead of Unchanged, failingWithoutBase or inconclusive instead of
// Environment, and checkSkipped for a case that lacks a check and has no worse result. See [Change.Label].
const (
	failingOnBoth      Kind = "failing on both sides"
	flaky              Kind = "flaky"
	failingWithoutBase Kind = "failing without a base"
	inconclusive       Kind = evidence.Inconclusive
	checkSkipped       Kind = "check skipped"
)

// labels lists the kinds in the order of reports, the most urgent first.
var labels = []Kind{
	Regressed, Unconfirmed, SeenOnce, failingWithoutBase, inconclusive, checkSkipped, Changed, flaky, Slower, Fixed,
	failingOnBoth, KnownFailure, Unchanged, Holds, NotTested, NotRun,
}

// Change is the outcome of one test of a case on both the base and the head.
type Change struct {
	Kind Kind   `json:"kind"`
	Case string `json:"case"`
	Test string `json:"test"`
	// Base and Head are the worst run of the test on each side. Each is nil if that side has no result.
	Base *results.Cell `json:"base"`
	Head *results.Cell `json:"head"`
	// BaseRuns and HeadRuns count the runs on each side.
	BaseRuns Runs `json:"base_runs"`
	HeadRuns Runs `json:"head_runs"`
	// Checks counts each distinct failure on both sides.
	Checks []CheckCount `json:"checks,omitempty"`
	// FailsOnBoth marks an unchanged case that failed on both sides, and Flaky one that failed on one side, too rarely
	// to count.
	FailsOnBoth bool `json:"fails_on_both,omitempty"`
	Flaky       bool `json:"flaky,omitempty"`
	// Optional marks an unconfirmed failure that does not affect the decision: the time limit ended the repeats of an
	// optional test, and there is no evidence yet that only the head keeps failing.
	Optional bool `json:"optional,omitempty"`
	// SkippedChecks are the checks that the base has passed, and that the head has skipped in every passing run.
	SkippedChecks evidence.Omissions `json:"skipped_checks,omitempty"`

	// skipsWithoutBase reports whether the head has skipped a check, and the base has yet to run.
	skipsWithoutBase bool
	// isOfOtherRelease reports whether the case emulates another release of a broker than the one that the user has named.
	isOfOtherRelease bool
	// showsKnownBug reports whether the case reproduces a known bug that only the head has.
	showsKnownBug bool
	// listedForBoth and forked are copied from the [Policy].
	listedForBoth bool
	forked        bool
	// uncompiledOnBase reports whether the case's package is in [Policy.Uncompiled].
	uncompiledOnBase bool
	// headBugs is [Known.OfHead]. accepted has those that --ignore accepts, once for each failure that they cause.
	headBugs, accepted []HeadBug
	// gap is the reason why the test is left out, or empty. isGivenUp reports whether the head is allowed to leave it
	// out.
	gap       Gap
	isGivenUp bool
}

// Comparison describes how a change of versions affects the cases.
type Comparison struct {
	Base string `json:"base"`
	Head string `json:"head"`
	// Subject names only the versions that differ between Base and Head, for display. If it is empty, both are shown in
	// full.
	Subject string   `json:"-"`
	Changes []Change `json:"changes"`
	// Other holds the failures outside the cases, and the problems that prevented verdicts.
	Other []results.Failure `json:"other"`
	// Untested lists the changed clients that have no verdict. If there are any, the comparison cannot allow the
	// change.
	Untested []Untested `json:"untested,omitempty"`
	// Uncompiled are the packages whose cases have not run on one side, or on both.
	Uncompiled []Uncompiled `json:"not_compiled,omitempty"`
	// LeftOut has the user's cases that the base lists, and that have neither passed nor failed alike on both sides.
	LeftOut []LeftOut `json:"left_out,omitempty"`
	// FailingOnBoth counts the changes with FailsOnBoth.
	FailingOnBoth int `json:"failing_on_both,omitempty"`
	// Stopped reports whether the comparison ended at its first regression.
	Stopped bool `json:"stopped,omitempty"`
	// Differences are user-visible changes that fail no check. They block only if Strict is set.
	Differences []Difference `json:"differences,omitempty"`
	// Strict also blocks on Differences, and on failures that were seen once.
	Strict bool `json:"strict,omitempty"`
	Known
	// Limit is nil unless the comparison had a time limit.
	Limit *TimeLimit `json:"time_limit,omitempty"`
	// Needs lists the runs that are still required for a decision.
	Needs Needs `json:"-"`

	interrupted bool
	// tentative names the cases to repeat because a trait (an observed behavior) seems to differ.
	tentative []string
}

// Untested is a changed client, dependency or broker for which no case reached a verdict.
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

// kindWithoutBase classifies a case that runs on the base only if it fails on the head.
func (ch *Change) kindWithoutBase() Kind {
	switch {
	case ch.Base == nil && ch.Head.IsNotRun():
		return NotRun
	case ch.Base == nil && ch.Head.Holds() && !ch.Head.NeedsBase():
		return Holds
	}
	return ch.kind()
}

// compare pairs the runs of both sides, and judges each pair.
func compare(b, h *results.Report, p Policy) *Comparison {
	c := &Comparison{
		Base:    p.Base,
		Head:    p.Head,
		Subject: p.Subject,
		Changes: []Change{},
		Other:   []results.Failure{},
		Strict:  p.Strict,
		Known:   p.Known,
	}
	c.Uncompiled = p.Uncompiled
	type key struct{ name, test string }
	byKey := map[key]*Change{}
	var order []*Change
	put := func(cells []results.Cell, set func(*Change, *results.Cell)) {
		for _, cell := range cells {
			k := key{cell.Case, cell.PairingName()}
			if cell.Trial() != "" {
				k.test = "" // go test numbers the concurrent runs of a trial.
			}
			if byKey[k] == nil {
				byKey[k] = &Change{Case: cell.Case, Test: cell.Test, headBugs: p.Known.OfHead}
				order = append(order, byKey[k])
			}
			set(byKey[k], &cell)
		}
	}
	put(b.Cells, func(ch *Change, cell *results.Cell) { ch.BaseRuns.cells = append(ch.BaseRuns.cells, cell) })
	put(h.Cells, func(ch *Change, cell *results.Cell) { ch.HeadRuns.cells = append(ch.HeadRuns.cells, cell) })
	for _, ch := range order {
		ch.discardOverloaded()
		ch.awaitBase()
		ch.failBlockingTraits()
		ch.failNewHangs()
		ch.Base, ch.Head = ch.BaseRuns.summarize(), ch.HeadRuns.summarize()
		ch.Checks = countChecks(ch.BaseRuns.verdicts(), ch.HeadRuns.verdicts())
		ch.dropAccepted()
		ch.markShared(p.Shared)
		if p.ListedForHead[ch.Case] {
			ch.markPredicted()
		}
		ch.showsKnownBug = !p.Forked && slices.Contains(p.AddedBugs, ch.Case)
		ch.listedForBoth = p.ListedForBoth[ch.Case]
		ch.forked = p.Forked
		ch.uncompiledOnBase = slices.ContainsFunc(p.Uncompiled, func(u Uncompiled) bool { return u.Package == ch.cell().Package })
		switch {
		case ch.Trial() != "":
			ch.judgeTrial()
		case p.Quick, ch.cell().IsSweep():
			ch.Kind = ch.kindWithoutBase()
		default:
			ch.Kind = ch.kind()
		}
		c.creditBugs(ch)
		c.findSkippedChecks(ch, p)
		ch.markNewLosses(p)
		ch.reviseSide(p)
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
	c.Other = append(c.Other, h.Environment...)
	c.Other = append(c.Other, b.Environment...)
	c.Other = append(c.Other, h.Failures...)
	for _, ch := range c.lackingTrials() {
		c.Other = append(c.Other, results.Failure{
			Package: ch.Head.Package,
			Test:    ch.Test,
			Output:  "no trial of " + ch.Case + " reached its fault",
		})
	}
	if b.Interrupted || h.Interrupted {
		c.interrupted = true
		c.Other = append(c.Other, results.Failure{Output: "the comparison was interrupted, so the results are incomplete"})
	}
	return c
}

func (ch *Change) kind() Kind {
	base, head := ch.Base, ch.Head
	if base.IsNotRun() && head.IsNotRun() {
		return NotRun
	}
	switch {
	case base.Holds() && ch.HeadRuns.alwaysFailsEarly():
		return Regressed
	case head.Holds() && ch.BaseRuns.alwaysFailsEarly():
		return Fixed
	case base.IsNotRun() && head.Holds():
		return Holds
	case base.IsNotRun() && head.Fails() && ch.needsNoBase():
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

// kindOfNewFailure classifies a case in which a failure counts against the head.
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
	case ch.runsLeftFor(n) > 0:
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

// failsInOwnCode reports whether both sides failed in the test's own code, outside any wait, which says nothing about
// the client. An ordinary test has only such failures. They count as the same on both sides if their lines are.
func (ch *Change) failsInOwnCode() bool {
	if ch.Head.IsOrdinary() {
		return ch.failsElsewhere()
	}
	return seq.All([]*results.Cell{ch.Base, ch.Head}, func(c *results.Cell) bool {
		return len(c.FailedChecks) == 0 && (c.ReasonKind == evidence.Asserted || c.ReasonKind == evidence.Panicked)
	})
}

// failsElsewhere reports whether an ordinary test fails on both sides, and on the head always in a line in which it never does
// on the base.
func (ch *Change) failsElsewhere() bool {
	base := seq.Filter(ch.BaseRuns.cells, (*results.Cell).Fails)
	hasNewLine := func(head *results.Cell) bool {
		for test, line := range head.FailedAt {
			if !slices.ContainsFunc(base, func(c *results.Cell) bool { return c.FailedAt[test] == line }) {
				return true
			}
		}
		return false
	}
	return len(base) > 0 && seq.All(ch.HeadRuns.verdicts(), hasNewLine)
}

// expectedToVary reports whether a failure is expected in only some runs, so that its absence on the head does not
// indicate a fix.
func (ch *Change) expectedToVary(n CheckCount) bool {
	return n.sometimes || n.example.Follows != "" || listsSometimes(ch.Head, n.example)
}

// headFailsAsListed reports whether every failure of the head is a known failure, a warning, or a consequence of
// another failure.
func (ch *Change) headFailsAsListed() bool {
	return seq.All(ch.Checks, func(n CheckCount) bool {
		return n.Head == 0 || n.example.Listed || n.example.Warning || n.example.Follows != ""
	})
}

// NothingPassed reports whether nothing blocks the change, no run of the head passed, and a case fails on both sides
// with a failure that no KnownBad entry describes. That suggests a broken adapter or machine, so the comparison must
// not allow the change.
func (c *Comparison) NothingPassed() bool {
	neverPassed := func(ch Change) bool { return seq.Count(ch.HeadRuns.cells, (*results.Cell).Holds) == 0 }
	failsUnlisted := func(ch Change) bool { return ch.FailsOnBoth && !ch.headFailsAsListed() }
	noneOf := func(some []Change) bool {
		return seq.All(some, neverPassed) && slices.ContainsFunc(some, failsUnlisted)
	}
	// A unit test passes with any adapter and without a broker.
	withBroker := seq.Filter(c.Changes, func(ch Change) bool { return !ch.cell().IsOrdinary() || ch.cell().Broker != "" })
	return !c.Blocks() && (noneOf(c.Changes) || noneOf(withBroker))
}

// isUneventful reports whether a run shows no sign that its case is flaky.
func isUneventful(c *results.Cell) bool { return c.Holds() || c.IsNotRun() || mayBeOverloaded(c) }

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
		byUrgency := cmp.Compare(slices.Index(labels, x.Label()), slices.Index(labels, y.Label()))
		return cmp.Or(byUrgency, cmp.Compare(x.Case, y.Case))
	})
}

// Blocks reports whether a regression is confirmed or known, the head is retracted, or Strict is set and there is a
// difference or a failure that was seen once.
func (c *Comparison) Blocks() bool {
	return c.has(Regressed) || len(c.Blocking)+len(c.Retracted) > 0 || c.blocksAsStrict()
}

func (c *Comparison) blocksAsStrict() bool {
	return c.Strict && (len(c.Differences) > 0 || c.has(SeenOnce))
}

func (c *Comparison) has(kind Kind) bool {
	return slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Kind == kind })
}

// Undecided reports whether this result is inconclusive, so that it prevents "allow" but does not cause "block".
func (ch Change) Undecided() bool {
	lacksVerdict := (ch.Kind == Environment || ch.Kind == Unconfirmed) && !ch.Optional
	return lacksVerdict || ch.hasNewLoss() || ch.Kind != Regressed && ch.lacksChecks()
}

// ExitCode returns 1 to block and 0 to allow. If nothing blocks, it returns 3 if a verdict is missing or nothing
// passed, and 4 if nothing was compared.
func (c *Comparison) ExitCode() int {
	switch {
	case c.Blocks():
		return results.ExitFailed
	case c.isInconclusive():
		return results.ExitEnvironment
	case !slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Kind != NotRun }):
		return results.ExitNothingRan
	}
	return results.ExitOK
}

// isInconclusive reports whether the results lack something that the decision "allow" requires.
func (c *Comparison) isInconclusive() bool {
	return len(c.Other) > 0 ||
		len(c.Untested) > 0 ||
		c.NothingPassed() ||
		c.noFaultMet() ||
		c.Limit.Missed() ||
		c.lacksRequiredCase() ||
		slices.ContainsFunc(c.Changes, Change.Undecided) ||
		slices.ContainsFunc(c.Uncompiled, func(u Uncompiled) bool { return u.Required })
}

// Decision returns "block", "allow" or "undecided".
func (c *Comparison) Decision() string {
	switch c.ExitCode() {
	case results.ExitFailed:
		return "block"
	case results.ExitOK:
		return "allow"
	}
	return "undecided"
}
