// Package openbugs has the open bugs that the conformance suites find in the supported libraries, so
// that the test of a wrapper need not list them, and the fixed ones, so that its failure can name the
// upgrade. go generate ./testenv/cmd/faultgate writes the data.
package openbugs

import (
	_ "embed" // for openbugs.json
	"encoding/json"
	"fmt"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

//go:embed openbugs.json
var data []byte

var all = sync.OnceValue(func() (bugs []Bug) {
	if json.Unmarshal(data, &bugs) != nil {
		return nil
	}
	return bugs
})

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
	for _, b := range all() {
		if b.Module == library.Current(module) && b.isAbout(claim) && (b.Broker == "" || b.Broker == brokerVersion) && b.Covers(version) && b.Describes(f) {
			b.Evidence = fmt.Sprintf("an open bug of %s, seen with %s: %s", evidence.LibraryName(b.Module), b.Client, b.Evidence)
			return b.Combination, true
		}
	}
	return evidence.Combination{}, false
}
