package gate

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// DecideByListing returns the decision before any run if the head has removed a case that it may not give up, and
// otherwise nil. No result of a run can make such a comparison an "allow". unlisted are the head's packages that do not
// compile, whose cases are unknown.
func DecideByListing(p Policy, unlisted []results.Failure) *Comparison {
	if p.Listing == nil {
		return nil
	}
	removed := seq.Filter(p.Listing.Base, func(was results.Entry) bool {
		isUnknown := slices.ContainsFunc(unlisted, func(f results.Failure) bool { return f.Package == was.Package })
		return !isUnknown && !p.Listing.Head.Named(was.Case)
	})
	if seq.All(removed, func(was results.Entry) bool { return p.mayGiveUp(was.Case) }) {
		return nil
	}
	c := compare(results.NewReport(), results.NewReport(), p)
	for _, was := range removed {
		c.leaveOut(p, LeftOut{Case: was.Case, Why: Removed})
	}
	return c
}

// MayRenameCase reports whether each side has a case that the other lacks. Ordinary tests do not count, because they cannot
// keep a former name.
func (l *Listing) MayRenameCase() bool {
	hasOther := func(side, other results.Catalogue) bool {
		return slices.ContainsFunc(side, func(e results.Entry) bool { return !e.IsOrdinary() && !other.Named(e.Case) })
	}
	return hasOther(l.Head, l.Base) && hasOther(l.Base, l.Head)
}
