package gate

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Listing has the user's own cases on both sides. An "allow" accounts for each test that the base lists: it has passed
// on the head, it has failed alike on both sides, or the result names it as [LeftOut].
type Listing struct {
	Base, Head results.Catalogue
	// Selected are the cases that the comparison is to run.
	Selected results.Catalogue
	// OnlyTests reports whether the change touches only tests, and neither other code nor versions.
	OnlyTests bool
}

// mayGiveUp reports whether the head may remove a case, skip it or list it as failing.
func (p Policy) mayGiveUp(name string) bool {
	return p.Listing.OnlyTests || p.Known.Ignored.Case(name) != ""
}

// isNewlyListed reports whether the head lists a failure of a case that the base does not list.
func (l *Listing) isNewlyListed(name string) bool {
	onBase := l.Base.Entry(name).KnownBad
	return slices.ContainsFunc(l.Head.Entry(name).KnownBad, func(bad results.Combination) bool { return !slices.Contains(onBase, bad) })
}

// gap returns why a test with a result on the head is left out. It returns "" if the base does not list the test, or if
// the test's row in the report already accounts for it.
func (p Policy) gap(ch Change) Gap {
	if ch.Head == nil || !p.Listing.Base.Named(ch.Case) {
		return ""
	}
	isAbsent := ch.Base != nil && ch.Base.IsAbsent()
	hasPassed := slices.ContainsFunc(ch.HeadRuns.cells, (*results.Cell).Holds)
	isListed := ch.Head.Fails() && ch.headFailsAsListed()
	switch {
	case isAbsent && !ch.uncompiledOnBase, hasPassed, ch.Kind == Changed, ch.failsOnlyAsAccepted():
		return ""
	case ch.Base.IsNotRun() && !isAbsent && !ch.Undecided():
		return SkippedByBase
	case ch.Head.IsNotRun():
		return Skipped
	case !ch.Head.Fails(), ch.FailsOnBoth:
		return ""
	case isListed && ch.Head.Accepted() && (isAbsent || p.Listing.isNewlyListed(ch.Case) || p.mayGiveUp(ch.Case)):
		return ListedAsFailing
	case ch.Kind == Regressed, ch.Kind == Environment:
		return ""
	case isListed && ch.listedForBoth && !ch.Undecided():
		return ListedForBoth
	}
	return NotCompared
}

// acceptGivenUp keeps the tests that the head may give up from counting against it.
func (c *Comparison) acceptGivenUp(p Policy) {
	if p.Listing == nil {
		return
	}
	for i := range c.Changes {
		ch := &c.Changes[i]
		ch.gap = p.gap(*ch)
		if !ch.gap.isByHead() || !p.mayGiveUp(ch.Case) {
			continue
		}
		ch.isGivenUp = true
		ch.reclassify(KnownFailure)
		if ch.gap == Skipped {
			ch.Kind = NotRun
		}
	}
	c.sort()
}

func (ch *Change) reclassify(kind Kind) {
	ch.Kind = kind
	ch.Flaky = false
	ch.Optional = false
}

// gapsWithoutBase returns the cases that the head gives up, and that have not run on the base. A run there may show
// that the base gives them up too.
func (c *Comparison) gapsWithoutBase() []string {
	open := seq.Filter(c.Changes, func(ch Change) bool { return ch.Base == nil && ch.gap.isByHead() })
	return seq.Map(open, func(ch Change) string { return ch.Case })
}

// accountForBase names each case and test of the base that is left out, once all runs have ended.
func (c *Comparison) accountForBase(r Results, p Policy) {
	if p.Listing == nil {
		return
	}
	c.acceptGivenUp(p)
	// The user's incident cases come first, because a line names only a few of a suite's many claims.
	incidents := seq.Filter(p.Listing.Base, func(e results.Entry) bool { return e.ClaimID == "" })
	claims := seq.Filter(p.Listing.Base, func(e results.Entry) bool { return e.ClaimID != "" })
	for _, was := range slices.Concat(incidents, claims) {
		c.accountForCase(was, r, p)
	}
	c.sort()
	c.sortLeftOut()
}

func (c *Comparison) accountForCase(was results.Entry, r Results, p Policy) {
	is := p.Listing.Head.Entry(was.Case)
	isUncompiled := func(u Uncompiled) bool { return u.Head != "" && u.Package == cmp.Or(is.Package, was.Package) }
	switch {
	case slices.ContainsFunc(c.Uncompiled, isUncompiled):
		c.leaveOut(p, LeftOut{Case: was.Case, Why: NotCompiled})
		return
	case is.Case == "":
		c.leaveOut(p, LeftOut{Case: was.Case, Why: Removed})
		return
	case !p.Listing.Selected.Named(was.Case):
		c.leaveOut(p, LeftOut{Case: was.Case, Why: NotSelected})
		return
	}
	pairs := results.PairTests(was, is)
	for _, test := range was.Tests {
		if pairs[test] == "" {
			c.leaveOut(p, LeftOut{Case: was.Case, Test: test, Why: Removed})
		}
	}
	var hasResult, hasGap bool
	for i := range c.Changes {
		if ch := &c.Changes[i]; ch.Case == was.Case && ch.Head != nil {
			hasResult = true
			hasGap = hasGap || ch.gap != ""
			c.accountForTest(ch, len(is.Tests) > 1, p)
		}
	}
	isUnfinished := !hasResult || !hasGap && len(r.Lacking(Group{Cases: results.Catalogue{is}})) > 0
	if isUnfinished && !c.Blocks() { // A regression ends the other tests.
		c.leaveOut(p, LeftOut{Case: was.Case, Why: NotFinished})
	}
}

func (c *Comparison) accountForTest(ch *Change, hasSiblings bool, p Policy) {
	if ch.gap == "" || ch.gap == NotCompared && c.Blocks() {
		return
	}
	isRequired := c.leaveOut(p, LeftOut{Case: ch.Case, Test: seq.When(hasSiblings, ch.Head.Test), Why: ch.gap})
	lacksRuns := ch.Base == nil || ch.gap == NotCompared
	if isRequired && lacksRuns {
		ch.reclassify(Unconfirmed)
	}
}

// leaveOut records a gap, and reports whether it prevents the decision "allow".
func (c *Comparison) leaveOut(p Policy, o LeftOut) (isRequired bool) {
	isOptional := p.Limit != nil && p.Limit.hasOptional(o.Case)
	switch o.Why {
	case Removed, ListedAsFailing, NotCompiled:
		o.Required = true
	case Skipped, NotCompared, NotFinished:
		// Most skips of a suite's claims are on both sides, so an optional case may lack its run on the base.
		isUndecided := func(ch Change) bool { return ch.Case == o.Case && ch.Undecided() }
		o.Required = !isOptional || slices.ContainsFunc(c.Changes, isUndecided)
	case ListedForBoth, NotSelected, SkippedByBase:
	}
	if o.Why.isByHead() && p.mayGiveUp(o.Case) {
		o.Required = false
		o.Ignored = !p.Listing.OnlyTests
	}
	if o.Ignored {
		c.Ignored.Hide(p.Known.Ignored.Case(o.Case), "that "+o.Name()+" is "+string(o.Why))
	}
	o.Reason = gapReasons[o.Why]
	o.Ordinary = p.Listing.Base.Entry(o.Case).IsOrdinary()
	c.LeftOut = append(c.LeftOut, o)
	return o.Required
}
