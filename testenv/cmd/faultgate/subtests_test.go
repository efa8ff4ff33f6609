package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// heldToClaims is what a conformance suite does in a user's package: each claim is a subtest and a
// case, named after the package's directory.
const heldToClaims = `package orders

import (
	"os"
	"testing"
)

func TestSarama(t *testing.T) { holdToClaims(t, "sarama", "kafka") }

func TestOurBus(t *testing.T) { holdToClaims(t, "our-bus", "") }

func holdToClaims(t *testing.T, subject, broker string) {
	for _, claim := range []string{"all-down", "leader-killed"} {
		t.Run(claim, func(t *testing.T) {
			t.Attr("claim_id", claim)
			t.Attr("subject", subject)
			t.Attr("case", "orders/"+claim+"/"+subject)
			if broker != "" {
				t.Attr("broker", broker)
			}
			if os.Getenv("BROKERFAULT_LIST") == "1" {
				t.Attr("verdict", "not run")
				t.Skip("only lists")
			}
			f, err := os.Create(os.Getenv("RAN") + "/" + claim + "-" + subject)
			if err != nil {
				t.Fatal(err)
			}
			f.Close()
			t.Attr("broker_version", os.Getenv("BROKERFAULT_KAFKA"))
			t.Attr("verdict", "recovered")
		})
	}
}
`

func TestOneClaimOfASuiteRunsAlone(t *testing.T) {
	module(t, heldToClaims)
	ran := t.TempDir()
	t.Setenv("RAN", ran)
	out, progress := says(t, results.ExitOK, "run", "-own", "-json", "-case", "^orders/leader-killed/sarama$", "-broker", "kafka=3.9.2")
	var r results.Report
	require.NoError(t, json.Unmarshal([]byte(out), &r))
	require.Len(t, r.Cells, 1)
	assert.Equal(t, "3.9.2", r.Cells[0].BrokerVersion)
	assert.NotContains(t, progress, "example.com/pulsarcases TestSarama", "the test around the claims is no result of its own")
	files, err := filepath.Glob(filepath.Join(ran, "*"))
	require.NoError(t, err)
	require.Equal(t, []string{filepath.Join(ran, "leader-killed-sarama")}, files)
}

func TestBrokerVersionForACaseOfAnUnknownBrokerSaysWhatToSet(t *testing.T) {
	tier.Harness(t)
	module(t, heldToClaims)
	// The module of the other tests is named after a broker.
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.com/orders\n\ngo 1.26\n"), 0o600))
	t.Setenv("RAN", t.TempDir())
	_, words := says(t, results.ExitNothingRan, "run", "-own", "-case", "our-bus", "-broker", "kafka=3.9.2")
	const leftOut = "faultgate: skipped because their broker is unknown: orders/all-down/our-bus, orders/leader-killed/our-bus; " +
		"each runs with --broker once you set Broker of its testenv.Case to kafka, pulsar or rocketmq\n"
	const none = "faultgate: no selected case tests a broker that --broker names\n"
	assert.Contains(t, words, leftOut+none)
	_, words = says(t, results.ExitNothingRan, "run", "-own", "-case", "sarama", "-broker", "pulsar=3.0.2")
	assert.Contains(t, words, none)
	assert.NotContains(t, words, "unknown")
	_, words = says(t, results.ExitOK, "run", "-own", "-broker", "kafka=3.9.2")
	assert.Contains(t, words, leftOut)
}
