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
	return s, s.applyFile(c, []byte(text))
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

func TestFlagsOverrideTheServiceFile(t *testing.T) {
	s, err := fromFile(serviceFile, "--in=returns", "--recovery=1s", "--ordered=false")
	require.NoError(t, err)
	assert.Equal(t, []string{"returns"}, s.in)
	assert.Equal(t, time.Second, s.service.Recovery)
	assert.False(t, s.service.Ordered)
}

func TestMistakeInTheServiceFileNamesItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"in: a\nrecovry: 4s":                       `line 2: unknown key "recovry"; did you mean "recovery"?`,
		"exactly_once: true":                       `did you mean "exactly-once"?`,
		"out: a\nout: b":                           `line 2: the key "out" is repeated`,
		"grace: 30":                                "line 1: grace takes a duration such as 45s",
		"group: [a, b]":                            "line 1: group takes one value",
		`message: {"id": "{id}"}`:                  "in single quotes",
		"env:\n  A: *hunter":                       "in single quotes",
		"env:\n  A: !hunter":                       "line 2: expected one value",
		"accept:\n  - check: output/no-loss":       "line 2: an accepted failure needs a check and a reason",
		"accept:\n  - reson: x":                    `line 2: unknown key "reson"; did you mean "reason"?`,
		"in: a\n---\nin: b":                        "line 3: a second document",
		"# nothing":                                "it is empty",
		strings.Repeat("#", maxServiceFileBytes+1): "larger than 1 MiB",
	} {
		_, err := fromFile(text)
		require.ErrorContains(t, err, want)
		assert.NotContains(t, err.Error(), "hunter")
	}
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
	file := filepath.Join(filepath.Base(dir), serviceFileName)
	stdout, _ := says(t, results.ExitNothingRan, "service", "-f", file, "-json", "-outage", "3m")
	var report results.Report
	require.NoError(t, json.Unmarshal([]byte(stdout), &report))
	assert.True(t, strings.HasSuffix(report.Origins[0].Command, "faultgate service -file "+file+" -outage 3m0s"), report.Origins[0].Command)
	assert.Contains(t, stdout, "reset and refused for 3m0s")
}

func FuzzServiceFileIsReadOrRejected(f *testing.F) {
	f.Add(serviceFile)
	f.Add(serviceFileStart)
	f.Add("in: &a [*a]\nenv: {a: {}}\naccept: [*a]")
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := fromFile(text); err != nil {
			assert.NotEmpty(t, err.Error())
		}
	})
}
