package knownbugs

import (
	"fmt"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// Fix is a finding of faultgate audit that a release fixes, with the check of a claim that shows it.
type Fix struct {
	Module  string           `json:"module"`
	Claim   string           `json:"claim,omitempty"`
	Check   string           `json:"check,omitempty"`
	Symptom evidence.Symptom `json:"symptom,omitempty"`
	// Oldest is the oldest release that may have the bug.
	Oldest string `json:"oldest"`
	// Finding is the bug's ID.
	Finding string `json:"finding"`
	Title   string `json:"title"`
	// Fixed is the first release with the fix, and Upgrade the recommended one.
	Fixed   string `json:"fixed"`
	Upgrade string `json:"upgrade"`
}

// FixFor returns the fixed bug of a library version that matches a failed check of a claim. A match suggests
// the cause, and does not excuse the failure.
func FixFor(module, version, claim string, f evidence.FailedCheck) (Fix, bool) {
	for _, fix := range fixes() {
		affected := semver.Compare(version, fix.Oldest) >= 0 && semver.Compare(version, fix.Fixed) < 0
		if affected && fix.Module == library.Current(module) && fix.Claim == claim && fix.Check == f.Check && fix.Symptom == f.Symptom {
			return fix, true
		}
	}
	return Fix{}, false
}

// String returns the finding and the command that upgrades the library, as a sentence without a period.
func (f Fix) String() string {
	return fmt.Sprintf("this matches a bug that %s %s fixes, %q (finding %s); upgrade with: go get %s@%s",
		evidence.LibraryName(f.Module), f.Fixed, f.Title, f.Finding, f.Module, f.Upgrade)
}
