package conformance

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFaultIsExtendedOnlyWhileLoadCouldHideALoop(t *testing.T) {
	for name, test := range map[string]struct {
		requests  int
		roundTrip time.Duration
		extended  bool
	}{
		"loop, quick broker":     {3000, time.Millisecond, false},
		"loop, slow broker":      {80, 30 * time.Millisecond, true},
		"back-off, quick broker": {80, time.Millisecond, false},
		"back-off, slow broker":  {20, 30 * time.Millisecond, false},
		"hung broker":            {5, 4 * time.Second, false},
	} {
		w := window{took: 4 * time.Second, requests: test.requests, attempts: test.requests, limit: 500, roundTrip: test.roundTrip}
		require.Equal(t, test.extended, w.mayHideStorm(), name)
	}
	suspect := window{took: 2 * time.Second, requests: 9, attempts: 9, limit: 300, roundTrip: 120 * time.Millisecond, extends: true}
	require.True(t, suspect.mayHideStorm(), "a broker that has become slower does not clear a suspect")
	suspect.roundTrip = time.Millisecond
	require.False(t, suspect.mayHideStorm())
}
