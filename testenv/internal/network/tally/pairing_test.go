package tally_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	pulsarframes "github.com/brokerfault/brokerfault/testenv/internal/pulsar/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/pulsar/wire"
)

// unanswered returns the names of the kinds with a request that the rules see as pending.
func unanswered(counted *tally.Tally) (names []string) {
	for _, e := range counted.Read().Entries {
		if !e.Unanswered.IsZero() {
			names = append(names, e.Name)
		}
	}
	return names
}

func TestRulesAwaitOnlySomeOfThePulsarCommandsThatTheLogShows(t *testing.T) {
	var none wire.Fields
	producer := pulsarCommand("PRODUCER", none.WithText(wire.Topic, "t").WithUint(3, 9))
	notReady := pulsarCommand("PRODUCER_SUCCESS", none.WithUint(1, 9).WithUint(6, 0))
	ready := pulsarCommand("PRODUCER_SUCCESS", none.WithUint(1, 9))
	schema := pulsarCommand("GET_SCHEMA", none.WithUint(1, 9).WithText(2, "t"))
	noSchema := pulsarCommand("GET_SCHEMA_RESPONSE", none.WithUint(1, 9).WithUint(2, 11))
	connect := pulsarCommand("CONNECT", none)
	unauthenticated := pulsarCommand("ERROR", none.WithUint(1, 1<<63).WithUint(wire.ErrorCode, 3))
	for name, tt := range map[string]struct {
		steps                steps
		outcomes, unanswered []string
		line                 string
	}{
		"a producer": {steps: steps{{producer, nil}}, unanswered: []string{"PRODUCER"}, line: "- PRODUCER t - no response yet"},
		"a producer that is not ready": {
			steps: steps{{producer, notReady}}, outcomes: []string{"PRODUCER"}, line: "- PRODUCER t - no response yet",
		},
		"a producer that gets ready": {
			steps: steps{{producer, notReady}, {nil, ready}}, outcomes: []string{"PRODUCER"}, line: "- PRODUCER t - ok",
		},
		"a send":           {steps: steps{{pulsarCommand("SEND", none), nil}}, line: "- SEND - no response yet"},
		"a handshake":      {steps: steps{{connect, nil}}, line: "- CONNECT - no response yet"},
		"a schema":         {steps: steps{{schema, nil}}, line: "- GET_SCHEMA t - no response yet"},
		"a missing schema": {steps: steps{{schema, noSchema}}, line: "- GET_SCHEMA t - TopicNotFound"},
		"a rejected handshake": {
			steps: steps{{connect, unauthenticated}}, outcomes: []string{"CONNECT>AuthenticationError"},
			line: "- CONNECT - AuthenticationError",
		},
	} {
		counted := exchange(t, pulsarframes.Tally, slices.Concat(tt.steps...)...)
		assert.Equal(t, tt.outcomes, outcomes(counted), name)
		assert.Equal(t, tt.unanswered, unanswered(counted), name)
		assert.Equal(t, []string{tt.line}, logOf(t, counted), name)
	}
}
