package testenv

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/network/rawgrpc"
)

func TestDeprecatedRelayFieldTakesPublicRules(t *testing.T) {
	r, rule := newRelay(&rawgrpc.Relay{}), &RelayRule{Method: "SendMessage"}
	r.Relay.Add(rule)
	require.NotNil(t, rule.added)
	require.Same(t, r, r.Relay)
}
