package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// failsWithOldVersions has a case that needs a fix of the client, and one that needs a fix of the broker.
const failsWithOldVersions = `//go:build brokers

package cases

import (
	"os"
	"testing"

	"github.com/segmentio/kafka-go"
)

func report(t *testing.T, name string, fails bool) {
	t.Attr("case", "cases/"+name)
	t.Attr("client", "github.com/segmentio/kafka-go")
	t.Attr("client_version", kafka.Version)
	t.Attr("broker", "kafka")
	t.Attr("broker_version", os.Getenv("BROKERFAULT_KAFKA"))
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
	if fails {
		t.Attr("verdict", "not recovered")
		t.Fatal("it stalls")
	}
	t.Attr("verdict", "recovered")
}

func TestClient(t *testing.T) { report(t, "client", kafka.Version == "v0.1.0") }
func TestBroker(t *testing.T) { report(t, "broker", os.Getenv("BROKERFAULT_KAFKA") == "3.5.1") }
`

// runPrinted runs a command line as a shell splits it, and returns the lines of its output.
func runPrinted(t *testing.T, command string) (code int, lines []string) {
	t.Helper()
	split, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+command).Output()
	require.NoError(t, err)
	words := strings.Split(strings.TrimSpace(string(split)), "\n")
	for ; words[0] != "faultgate"; words = words[1:] {
		name, value, _ := strings.Cut(words[0], "=")
		t.Setenv(name, value)
	}
	var out, progress bytes.Buffer
	code = Main(words[1:], &out, &progress)
	t.Log(progress.String(), out.String())
	return code, strings.Split(strings.TrimSpace(out.String()), "\n")
}

func TestPrintedCommandNamesTheUpgradeThatEndsAFailure(t *testing.T) {
	tier.Harness(t)
	const library = "github.com/segmentio/kafka-go"
	db, err := findings.Load()
	require.NoError(t, err)
	client, broker := db.Client(library).Recommended, db.Broker("kafka").Recommended
	proxy(t)
	t.Setenv("GOSUMDB", "off")
	for _, v := range []string{"v0.1.0", "v0.2.0", client} {
		source := "package kafka\n\nconst Version = \"" + v + "\"\n"
		if v != client {
			source += "const Removed = 1\n"
		}
		publish(t, library, v, "", map[string]string{"kafka.go": source})
	}
	module(t, failsWithOldVersions)
	t.Setenv("GOFLAGS", "-modcacherw")
	require.NoError(t, os.WriteFile("go.mod", []byte("module example.com/cases\n\ngo 1.27\n\nrequire "+library+" v0.1.0\n"), 0o600))
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	printed := func(name string) string {
		replay := evidence.Replay{
			Settings: []string{"BROKERFAULT_KAFKA=3.5.1"}, Package: ".", Case: name, Own: true, Tags: "brokers", LacksTool: true,
		}
		return replay.TryUpgrades()
	}

	code, lines := runPrinted(t, printed("cases/client"))
	assert.Equal(t, results.ExitFailed, code)
	require.Equal(t, "the client's upgrade ends the failure: kafka-go "+client, lines[len(lines)-1])
	_, lines = runPrinted(t, lines[len(lines)-2])
	assert.Contains(t, lines[0], "v0.2.0 is the first release that fixes it")

	_, lines = runPrinted(t, strings.Replace(printed("cases/broker"), " -own", " -own -json", 1))
	var r results.Report
	require.NoError(t, json.Unmarshal([]byte(strings.Join(lines, "\n")), &r))
	assert.Equal(t, results.BrokerEndsIt, r.Experiment.Conclusion)
	assert.Equal(t, results.Attempt{Versions: "kafka-go " + client, Failed: 1}, r.Experiment.Client)
	require.Len(t, r.Experiment.Bisect, 1)
	inForce, arguments, _ := strings.Cut(r.Experiment.Bisect[0], "faultgate ") // The settings depend on how this test is run.
	assert.NotContains(t, inForce, "BROKERFAULT_KAFKA=")
	assert.Equal(t, "bisect -own -packages . -case '^cases/broker$' -broker kafka -bad 3.5.1 -good "+broker+" -- -tags brokers", arguments)

	require.NoError(t, os.WriteFile("x_test.go", []byte(failsWithOldVersions+"\nconst _ = kafka.Removed\n"), 0o600))
	_, lines = runPrinted(t, printed("cases/client"))
	assert.Equal(t, "the runs cannot tell which upgrade ends the failure: for the client, the tests do not compile", lines[len(lines)-1])

	code, _ = runPrinted(t, "faultgate run -own -try-upgrades -- -tags=brokers")
	assert.Equal(t, exitUsage, code, "two cases are selected")
}

func TestExperimentTakesOneVersionOneTrialAndNoCount(t *testing.T) {
	for want, args := range map[string]string{
		"one version of each": "run -try-upgrades -broker kafka=3.5.1,3.9.2",
		"takes no -count":     "run -try-upgrades -- -count=3",
		"exactly one --trial": "sweep -try-upgrades -trial *.produce.*",
	} {
		var out, progress bytes.Buffer
		assert.Equal(t, exitUsage, Main(strings.Fields(args), &out, &progress), args)
		assert.Contains(t, progress.String(), want)
	}
}
