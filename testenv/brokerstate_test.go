package testenv

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNodeThatGivesUpItsStartIsStartedAgainThreeTimes(t *testing.T) {
	h, gaveUp := &brokerState{}, &brokerExited{node: "proxy", gaveUp: true}
	h.markStarting("proxy")
	require.False(t, h.takeRestart("proxy"), "it has not given up")
	for range maxRestarts {
		h.exited(gaveUp)
		require.True(t, h.takeRestart("proxy"))
		require.False(t, h.takeRestart("proxy"), "once for each time")
	}
	require.True(t, h.alive(), "it is alive so far")
	h.exited(gaveUp)
	require.False(t, h.takeRestart("proxy"))
	require.False(t, h.alive(), "one that is configured wrong gives up each time")
}

func TestWhatWasReadyDoesNotGiveUpItsStart(t *testing.T) {
	h := &brokerState{}
	h.markStarting("proxy")
	h.markReady()
	h.exited(&brokerExited{node: "proxy", gaveUp: true})
	require.False(t, h.takeRestart("proxy"))
	require.False(t, h.alive())
}
