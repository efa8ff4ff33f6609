package main

import (
	"maps"
	"path"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs"
)

// openBugs returns the open failures of each library's main adapter. The other adapters show settings
// that a wrapper can change.
func openBugs(cases results.Catalogue) (bugs []knownbugs.Bug) {
	for _, e := range cases {
		listed, subject := map[string][]results.Combination{e.ClaimID: e.KnownBad}, e.Subject
		if e.IsSweep() {
			listed, subject = e.KnownTrials, path.Base(e.Case)
		}
		for _, key := range slices.Sorted(maps.Keys(listed)) {
			for _, bad := range listed[key] {
				bug := knownbugs.Bug{Module: e.Client, Claim: key, Combination: bad}
				if subject == evidence.LibraryName(e.Client) && bad.Open != "" && bad.Check != "" && !slices.Contains(bugs, bug) {
					bugs = append(bugs, bug)
				}
			}
		}
	}
	return bugs
}
