package knownbugs

import (
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// Bug is a KnownBad entry of a library's adapter.
type Bug struct {
	Module string `json:"module"`
	Claim  string `json:"claim"`
	evidence.Combination
}

func (b Bug) isAbout(claim string) bool {
	trial, err := sweep.Parse(claim)
	return b.Claim == claim || err == nil && trial.Contains(b.Claim)
}

// Find returns the open bug of a library version that explains a failed check of a claim or a trial.
func Find(module, version, brokerVersion, claim string, f evidence.FailedCheck) (evidence.Combination, bool) {
	for _, b := range openBugs() {
		if b.Module == library.Current(module) && b.isAbout(claim) && (b.Broker == "" || b.Broker == brokerVersion) && b.Covers(version) && b.Describes(f) {
			b.Evidence = fmt.Sprintf("an open bug of %s, seen with %s: %s", evidence.LibraryName(b.Module), b.Client, b.Evidence)
			return b.Combination, true
		}
	}
	return evidence.Combination{}, false
}
