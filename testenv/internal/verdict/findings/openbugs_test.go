package findings

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestOpenBugExplainsOnlyItsOwnFailure(t *testing.T) {
	const franz, claim = "github.com/twmb/franz-go", "coordinator-hangs"
	explains := func(module, version, claim string, symptom evidence.Symptom) bool {
		_, found := FindOpenBug(module, version, "3.9.2", claim, evidence.FailedCheck{Check: "consumer/commits-advance", Symptom: symptom})
		return found
	}
	require.True(t, explains(franz, "v1.22.4", claim, evidence.Stall))
	require.False(t, explains(franz, "v1.22.4", claim, evidence.Panic))
	require.False(t, explains(franz, "v1.22.4", "coordinator-paused", evidence.Stall))
	require.False(t, explains(franz, "unversioned", claim, evidence.Stall))
	require.False(t, explains("example.com/kafka", "v1.22.4", claim, evidence.Stall))
}
