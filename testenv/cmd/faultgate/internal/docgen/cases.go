package docgen

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/trackrecord"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// CasesSection returns the part of docs/reference/cases.md for the cases of one module: "cases" or "clients". It has a
// heading and a table for each package. A conformance case has a row only if it lists versions, and links to claims.md
// for its text.
func CasesSection(module string, cases results.Catalogue, record trackrecord.Record) Section {
	var b strings.Builder
	for _, ofPackage := range seq.Group(cases, func(e results.Entry) string { return e.Package }) {
		rows := [][]string{{"case", "claim", "known-bad (last seen red)", "known-good", "report"}}
		for _, e := range ofPackage {
			_, name, _ := strings.Cut(e.Case, "/") // of a suite's case, claim and client
			if e.ClaimID != "" {
				if len(e.KnownBad)+len(e.KnownGood) == 0 {
					continue
				}
				e.Claim = "[" + e.ClaimID + "](claims.md)"
			}
			bad := seq.Map(e.KnownBad, func(at results.Combination) string { return at.String() + seenRed(e.Case, at, record) })
			good := seq.Map(e.KnownGood, results.Combination.String)
			rows = append(rows, []string{
				"`" + name + "`", e.Claim, strings.Join(slices.Compact(bad), "<br>"), strings.Join(good, "<br>"), reportLinks(e.Issue),
			})
		}
		if dir, _, _ := strings.Cut(ofPackage[0].Case, "/"); len(rows) > 1 {
			fmt.Fprintf(&b, "\n## %s\n\n%s", dir, Table(rows))
		}
	}
	return Marked("docs/reference/cases.md", module, b.String()+"\n")
}

// seenRed returns when a listed combination last failed in each runtime: " (open; 2026-12-17
// process)".
func seenRed(name string, at results.Combination, record trackrecord.Record) string {
	var words []string
	if at.Open != "" {
		words = append(words, "open")
	}
	if at.Sometimes {
		words = append(words, "flaky")
	}
	if at.Versions != "" {
		words = append(words, "`"+at.Versions+"`")
	}
	days := seq.Map(record.Of(name, at.Client, at.Broker), func(s trackrecord.Sighting) string { return s.Date + " " + s.Runtime })
	return " (" + strings.Join(append(words, cmp.Or(strings.Join(days, ", "), "not yet")), "; ") + ")"
}
