package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/servicefile"
	"github.com/brokerfault/brokerfault/testenv/servicetest"
)

const serviceFile = `broker: kafka
command: ./run -v '{dir}/a b'
env:
  BROKERS: {brokers}
  RELEASE: 1.10
in: [orders, refunds]
out: billed
claim: sigkill, outage
ordered: yes
recovery: 45s
accept:
  - check: output/no-loss
    reason: early commits
`

func fromFile(text string, flags ...string) (*serviceCommand, error) {
	s, c := &serviceCommand{}, &cobra.Command{}
	s.addFlags(c)
	if err := c.ParseFlags(flags); err != nil {
		return nil, err
	}
	return s, s.applyFile(c, strings.NewReader(text))
}

func TestServiceFileMeansTheSameHoweverItIsSaved(t *testing.T) {
	want, err := fromFile(serviceFile)
	require.NoError(t, err)
	assert.Equal(t, []string{"./run", "-v", "{dir}/a b"}, want.fileCommand)
	assert.Equal(t, []string{"BROKERS={brokers}", "RELEASE=1.10"}, want.service.Env)
	assert.Equal(t, []string{"orders", "refunds"}, want.in)
	assert.Equal(t, []string{"sigkill", "outage"}, want.service.Claims)
	assert.Equal(t, []servicetest.Accepted{{Check: "output/no-loss", Reason: "early commits"}}, want.service.Accepted)
	assert.True(t, want.service.Ordered)
	for _, text := range []string{
		"\ufeff" + serviceFile, strings.ReplaceAll(serviceFile, "\n", "\r\n"), "---\n" + serviceFile + "---\n",
		serviceFile + "  -\ngroup:\ngrace: ''\nmessage: ~\nconfig: []\n",
	} {
		got, err := fromFile(text)
		require.NoError(t, err)
		assert.Equal(t, want, got)
	}
}

func TestServiceFileHasVariablesAndHeadersAsTyped(t *testing.T) {
	s, err := fromFile("x-env: &e\n  NONE:\n  EMPTY: ''\n  group: {group}\nenv: *e\nheader:\n  reply-to: {out}")
	require.NoError(t, err)
	assert.Equal(t, []string{"EMPTY=", "group={group}"}, s.service.Env)
	assert.Equal(t, []string{"reply-to={out}"}, s.service.Headers)
}

func TestCheckShowsHowTheFileIsReadAndStartsNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	const file = "broker: kafka\ncommand: /bin/sh 'a b' {brokers} hunter\nin: a\nverify: ./verify {accepted}\nenv: {PASSWORD: hunter}\n"
	require.NoError(t, os.WriteFile(servicefile.Name, []byte(file), 0o600))
	stdout, _ := says(t, results.ExitOK, "service", "-check", "-f", servicefile.Name)
	assert.Contains(t, stdout, "/bin/sh 'a b' '{brokers}' '${PASSWORD}'\n")
	assert.NotContains(t, stdout, "writes-rejected")
	_, stderr := says(t, exitUsage, "service", "-check", "-f", servicefile.Name, "-broker", "kafka:3.9.2")
	assert.Contains(t, stderr, "write kafka=3.9.2")
}

func TestBrokerIsNamedInAnyLetterCase(t *testing.T) {
	s, err := fromFile("broker: RocketMQ=example.com/mq:5.3.1-RC1", "--base-broker=ROCKETMQ=5.3.0")
	require.NoError(t, err)
	assert.Equal(t, []string{"rocketmq=example.com/mq:5.3.1-RC1", "rocketmq=5.3.0"}, []string{s.broker, s.baseBroker})
	_, stderr := says(t, exitUsage, "run", "-broker", "Kafka=3.9.2", "-broker", "KAFKA=4.0.0")
	assert.Contains(t, stderr, "names kafka twice")
	_, stderr = says(t, exitUsage, "up", "-broker", "Pulsar", "-acls")
	assert.Contains(t, stderr, "--acls is for Kafka")
}

func TestFlagsOverrideTheServiceFile(t *testing.T) {
	s, err := fromFile(serviceFile, "--in=returns", "--recovery=1s", "--ordered=false")
	require.NoError(t, err)
	assert.Equal(t, []string{"returns"}, s.in)
	assert.Equal(t, time.Second, s.service.Recovery)
	assert.False(t, s.service.Ordered)
}

func TestNewWritesAServiceFileThatRunsFromAnotherDirectory(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	says(t, results.ExitOK, "new")
	_, stderr := says(t, exitUsage, "new")
	assert.Contains(t, stderr, "file exists")
	require.NoError(t, os.WriteFile("service", nil, 0o700))

	t.Chdir(filepath.Dir(dir))
	t.Setenv("BROKERFAULT_LIST", "1")
	file := filepath.Join(filepath.Base(dir), servicefile.Name)
	stdout, _ := says(t, results.ExitNothingRan, "service", "-f", file, "-json", "-outage", "3m")
	var report results.Report
	require.NoError(t, json.Unmarshal([]byte(stdout), &report))
	assert.True(t, strings.HasSuffix(report.Origins[0].Command, "faultgate service -file "+file+" -outage 3m0s"), report.Origins[0].Command)
	assert.Contains(t, stdout, "reset and refused for 3m0s")
}
