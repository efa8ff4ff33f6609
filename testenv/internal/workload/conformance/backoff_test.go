package conformance

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
)

func windowOf(took time.Duration, requests int, roundTrip time.Duration, extends bool) window {
	return window{Took: took, Clients: 1, Requests: requests, awaited: requests, roundTrip: roundTrip, extends: extends}
}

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
		require.Equal(t, test.extended, windowOf(4*time.Second, test.requests, test.roundTrip, false).mayHideStorm(), name)
	}
	suspect := windowOf(extension, 3, 120*time.Millisecond, true)
	require.True(t, suspect.mayHideStorm(), "a broker that has become slower does not clear a suspect")
	suspect.roundTrip = time.Millisecond
	require.False(t, suspect.mayHideStorm())
}

func TestSuspectIsJudgedOnlyByAConclusiveWindow(t *testing.T) {
	slow := windowOf(extension, 40, 50*time.Millisecond, true)
	stormAfter := func(extensions int) func() window {
		return func() window {
			extensions--
			if extensions == 0 {
				return windowOf(extension, 900, 50*time.Millisecond, true)
			}
			return slow
		}
	}
	w, ok := conclusive(slow, stormAfter(maxExtensions), t.Logf)
	require.True(t, ok)
	require.True(t, check.IsStorm(w.Retries))

	_, ok = conclusive(slow, stormAfter(maxExtensions+1), t.Logf)
	require.False(t, ok)
}
