package conformance

import (
	"fmt"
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
	suspect := window{took: 2 * time.Second, requests: 3, attempts: 3, limit: 300, roundTrip: 120 * time.Millisecond, extends: true}
	require.True(t, suspect.mayHideStorm(), "a broker that has become slower does not clear a suspect")
	suspect.roundTrip = time.Millisecond
	require.False(t, suspect.mayHideStorm())
}

func TestSuspectIsJudgedOnlyByAConclusiveWindow(t *testing.T) {
	slow := window{took: extension, requests: 40, attempts: 40, limit: 300, roundTrip: 50 * time.Millisecond, extends: true}
	storm := window{took: extension, requests: 900, attempts: 900, limit: 300, roundTrip: 50 * time.Millisecond, extends: true}
	var latest string
	note := func(format string, args ...any) { latest = fmt.Sprintf(format, args...) }
	stormAfter := func(extensions int) func() window {
		return func() window {
			if extensions--; extensions == 0 {
				return storm
			}
			return slow
		}
	}
	w, ok := conclusive(slow, stormAfter(maxExtensions), note)
	require.True(t, ok)
	require.Error(t, w.noStorm(t.Context()))

	_, ok = conclusive(slow, stormAfter(maxExtensions+1), note)
	require.False(t, ok)
	require.Contains(t, latest, "is not checked")
}
