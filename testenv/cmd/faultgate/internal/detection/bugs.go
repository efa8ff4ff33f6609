// Package detection measures how many released client bugs the general claims and the sweep detect, without the
// cases that were written for those bugs.
package detection

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// Bug is a bug of a released client that a later release fixes.
type Bug struct {
	ID, Module, Bad, Fixed, Summary string
	// Source is the address of a public report, or the name of a case.
	Source string
	// First has claims that are compared before the others. It only changes the order.
	First []string
}

// Bugs returns the findings that have a pair of releases for the benchmark, by client and version.
func Bugs() ([]Bug, error) {
	db, err := findings.Load()
	var all []Bug
	for _, p := range db {
		var bugs []Bug
		for _, f := range p.Findings {
			if f.Benchmark != nil {
				bugs = append(bugs, bugOf(p, f))
			}
		}
		slices.SortFunc(bugs, func(a, b Bug) int { return results.ByVersion(a.Bad, b.Bad) })
		all = append(all, bugs...)
	}
	return all, err
}

func bugOf(p *findings.Product, f *findings.Finding) Bug {
	pair := f.Benchmark
	b := Bug{ID: pair.ID, Module: cmp.Or(pair.Module, p.Module), Bad: pair.Bad, Fixed: pair.Fixed, Summary: f.Title, Source: f.ID()}
	if len(f.Cases) == 0 && len(f.Reports) > 0 {
		b.Source = f.Reports[0]
	}
	if f.Seen != nil {
		b.First = []string{f.Seen.Claim()}
	}
	return b
}
