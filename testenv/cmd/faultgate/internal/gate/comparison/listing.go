package comparison

import (
	"fmt"
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Divide sets Cases to the selected cases whose names the base lists, and Added to the others.
func (p *Plan) Divide(selected, onBase results.Catalogue) {
	p.Base.Listed = onBase
	p.Cases = seq.Filter(selected, func(e results.Entry) bool { return onBase.Named(e.Case) })
	p.Added = seq.Filter(selected, func(e results.Entry) bool { return !onBase.Named(e.Case) })
}

// asListed returns the cases with the packages and tests that the side has for them.
func (s *Side) asListed(cases results.Catalogue) results.Catalogue {
	cases = slices.Clone(cases)
	for i, e := range cases {
		if own := s.Listed.Entry(e.Case); own.Case != "" {
			cases[i].Package = own.Package
			cases[i].Tests = own.Tests
		}
	}
	return cases
}

// listing returns the cases that the decision has to account for, or nil if they are not the user's.
func (p *Plan) listing() *gate.Listing {
	if !p.Policy.Own {
		return nil
	}
	// The base cannot list a package that it does not compile, so it may have any of that package's cases.
	unlisted := seq.Filter(p.Added, func(e results.Entry) bool {
		return slices.ContainsFunc(p.Policy.Uncompiled, func(u gate.Uncompiled) bool { return u.Package == e.Package })
	})
	selected := slices.Concat(p.Cases, p.Added)
	return &gate.Listing{
		Base: union(p.Base.Listed, slices.Concat(p.Cases, unlisted)), Head: union(p.Head.Listed, selected),
		Selected: selected, OnlyTests: p.OnlyTests,
	}
}

// decideByListing returns the decision without any run if a case seems to be renamed, because its runs would have to be
// repeated under the former name. Otherwise it returns nil. If a case is only gone, it says that this prevents an "allow".
func (p *Plan) decideByListing() *gate.Comparison {
	policy := p.Policy
	policy.Base = p.Base.Name
	policy.Head = p.Head.Name
	policy.Listing = p.listing()
	result := gate.DecideByListing(policy, p.Head.Unlisted)
	if result == nil || policy.Listing.MayRenameCase() {
		return result
	}
	required := seq.Filter(result.LeftOut, func(o gate.LeftOut) bool { return o.Required })
	_, _ = fmt.Fprintln(p.Stderr, "faultgate: the gate cannot allow this change; "+escape.Terminal(gate.DescribeLeftOut(required...)))
	return nil
}

// union returns the cases of first, and those of second that have other names.
func union(first, second results.Catalogue) results.Catalogue {
	return slices.Concat(first, seq.Filter(second, func(e results.Entry) bool { return !first.Named(e.Case) }))
}

// alignBase prepares the base's results for a comparison with the head's, in the cases whose tests differ between the
// sides. It pairs renamed tests, drops those that the head has removed, and marks those that it has added as absent.
func (p *Plan) alignBase(base, head *results.Report) {
	for _, is := range p.Cases {
		was := p.Base.Listed.Entry(is.Case)
		if was.Case == "" || slices.Equal(was.Tests, is.Tests) {
			continue
		}
		pairs := results.PairTests(was, is)
		base.Cells = slices.DeleteFunc(base.Cells, func(c results.Cell) bool {
			return c.Case == is.Case && slices.Contains(was.Tests, c.Test) && pairs[c.Test] == ""
		})
		for i := range base.Cells {
			if base.Cells[i].Case == is.Case {
				base.Cells[i].PairWith(pairs)
			}
		}
		paired := slices.Collect(maps.Values(pairs))
		added := seq.Filter(head.Cells, func(c results.Cell) bool {
			return c.Case == is.Case && slices.Contains(is.Tests, c.Test) && !slices.Contains(paired, c.Test)
		})
		base.Add((&results.Report{Cells: added}).Absent())
	}
}
