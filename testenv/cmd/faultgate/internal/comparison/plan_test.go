package comparison

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestBugIsSharedOnlyIfItIsListedForBothSides(t *testing.T) {
	const module = "example.com/client"
	side := func(version string) Side {
		return Side{Set: suite.Set{Clients: []suite.Client{{Module: module, Version: version}}}}
	}
	bad := gate.Combination{Client: "v1.1.0", Versions: ">=v1.0.0 <v1.2.0", Check: "topic/no-loss", Symptom: evidence.Loss, Sometimes: true}
	for base, want := range map[string]int{"v1.0.0": 1, "v1.2.0": 0} {
		p := Plan{Base: side(base), Head: side("v1.1.0"), Cases: gate.Catalogue{{Client: module, ClaimID: "outage", KnownBad: []gate.Combination{bad}}}}
		require.Len(t, p.sharedBugs(), want, base)
	}
}
