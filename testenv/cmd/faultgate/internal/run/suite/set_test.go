package suite

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestProgramWithAnotherVersionThanRequestedHasNoVerdict(t *testing.T) {
	set := Set{Clients: []ModuleVersion{{Module: "example.com/kafka", Version: "v1.1.0"}}}
	for builtOn, want := range map[string]evidence.Verdict{
		"":                         evidence.Recovered,
		"example.com/kafka v1.1.0": evidence.Recovered,
		"example.com/kafka v1.0.0": evidence.Environment,
		// A case may start the previous release of its program beside the current one.
		"example.com/kafka v1.0.0, example.com/kafka v1.1.0": evidence.Recovered,
	} {
		cell := results.Cell{Client: "billing", BuiltOn: builtOn, Verdict: evidence.Recovered}
		set.verify(&cell)
		assert.Equal(t, want, cell.Verdict, builtOn)
	}
}
