package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

func TestServiceReplayTakesValuesFromTheShell(t *testing.T) {
	const password = `it's "$ecret"`
	t.Setenv("BROKERFAULT_LIST", "1")
	t.Setenv("db_password", password)
	t.Setenv("PIN", "42")
	args := []string{
		"-env", "db.password=" + password, "-env", "PIN=42", "-env", "B={brokers}",
		"-in", "a", "-out", "b", "--", "/bin/sh", "-p=" + password,
	}
	stdout, _ := says(t, results.ExitNothingRan, append([]string{"service", "-json", "-broker", "kafka"}, args...)...)
	var report results.Report
	require.NoError(t, json.Unmarshal([]byte(stdout), &report))
	assert.NotContains(t, stdout, "ecret")
	_, line, _ := strings.Cut(report.Origins[0].Command, "-broker kafka ")
	assert.NotContains(t, line, "42")
	assert.Equal(t, args, inShell(t, line))
}

func TestServiceReplayNamesItsFileAlthoughAVariableHasThatValue(t *testing.T) {
	t.Setenv("BROKERFAULT_LIST", "1")
	t.Chdir(t.TempDir())
	const file = "broker: kafka\ncommand: /bin/sh {brokers}\nin: a\nout: b\nenv: {PROFILE: staging}\n"
	require.NoError(t, os.WriteFile("staging.yaml", []byte(file), 0o600))
	stdout, _ := says(t, results.ExitNothingRan, "service", "-json", "-f", "staging.yaml")
	assert.Contains(t, stdout, "-file staging.yaml")
}

func TestServiceReplayHasNoSecretOfAnArgumentOrAFlag(t *testing.T) {
	t.Setenv("BROKERFAULT_LIST", "1")
	for name, value := range map[string]string{
		"DATABASE_URL": "dummy-url", "ARG2": "dummy-key", "ARG4": "dummy's", "HEADER1": "Bearer dummy-token",
		"VERIFY": "a --password dummy-pw", "HEADER2": "dummy-sig", "MESSAGE": `{"id":"{id}","sig":"dummy-field"}`,
	} {
		t.Setenv(name, value)
	}
	args := []string{
		"-env", "DATABASE_URL", "-header", "Authorization=Bearer dummy-token", "-header", "X-Signature=dummy-sig",
		"-in", "a", "-message", `{"id":"{id}","sig":"dummy-field"}`, "-verify", "a --password dummy-pw",
		"--", "/bin/sh", "{brokers}", "--api-key=dummy-key", "--db", "dummy's", "dummy-url",
	}
	stdout, stderr := says(t, results.ExitNothingRan, append([]string{"service", "-json", "-broker", "kafka"}, args...)...)
	assert.NotContains(t, stdout+stderr, "dummy")
	var report results.Report
	require.NoError(t, json.Unmarshal([]byte(stdout), &report))
	_, line, _ := strings.Cut(report.Origins[0].Command, "-broker kafka ")
	assert.Equal(t, args, inShell(t, line))

	stdout, _ = says(t, results.ExitOK, append([]string{"service", "-check", "-broker", "kafka"}, args...)...)
	assert.NotContains(t, stdout, "dummy")
}
