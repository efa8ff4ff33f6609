package knownbugs

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestBugExplainsOnlyItsOwnFailure(t *testing.T) {
	const franz, claim = "github.com/twmb/franz-go", "coordinator-hangs"
	explains := func(module, version, claim string, symptom evidence.Symptom) bool {
		_, found := Find(module, version, "3.9.2", claim, evidence.FailedCheck{Check: "consumer/commits", Symptom: symptom})
		return found
	}
	require.True(t, explains(franz, "v1.22.4", claim, evidence.Stall))
	require.False(t, explains(franz, "v1.22.4", claim, evidence.Panic))
	require.False(t, explains(franz, "v1.22.4", "coordinator-paused", evidence.Stall))
	require.False(t, explains(franz, "unversioned", claim, evidence.Stall))
	require.False(t, explains("example.com/kafka", "v1.22.4", claim, evidence.Stall))
}

func TestFixIsNamedOnlyForItsFailureAndItsVersions(t *testing.T) {
	const sarama, claim = "github.com/IBM/sarama", "idle-disconnects"
	stall := evidence.FailedCheck{Check: "producer/returns", Symptom: evidence.Stall}
	fix, found := FixFor(sarama, "v1.50.0", claim, stall)
	require.True(t, found)
	require.Regexp(t, `sarama v1\.60\.1 fixes.*kafkaclients/stalled-idempotent-batch.*go get github.com/IBM/sarama@v`, fix.String())
	for _, version := range []string{"v1.47.0", "v1.60.1", "unversioned"} {
		_, found := FixFor(sarama, version, claim, stall)
		require.False(t, found, version)
	}
	_, found = FixFor(sarama, "v1.50.0", claim, evidence.FailedCheck{Check: stall.Check, Symptom: evidence.Panic})
	require.False(t, found)
}
