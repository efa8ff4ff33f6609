package pulsarkit

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHasReadNeedsEveryPayload(t *testing.T) {
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	c := &Consumer{read: map[string]bool{}, changed: make(chan struct{})}
	c.remember("first")
	require.NoError(t, c.HasRead("first")(expired))
	require.ErrorContains(t, c.HasRead("first", "second")(expired), "second")

	go c.remember("second")
	require.NoError(t, c.HasRead("second", "first")(t.Context()))
}
