package main

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/openbugs"
)

// openBugs returns the open failures of each library's main adapter. The other adapters show settings
// that a wrapper can change.
func openBugs(cases gate.Catalogue) (bugs []openbugs.Bug) {
	for _, e := range cases {
		for _, bad := range e.KnownBad {
			bug := openbugs.Bug{Module: e.Client, Claim: e.ClaimID, Combination: bad}
			if e.Subject == evidence.LibraryName(e.Client) && bad.Open != "" && bad.Check != "" && !slices.Contains(bugs, bug) {
				bugs = append(bugs, bug)
			}
		}
	}
	return bugs
}
