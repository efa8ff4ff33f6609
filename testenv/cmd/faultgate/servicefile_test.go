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

func TestCommandOfTheServiceFileIsSplitAsItsAuthorMeans(t *testing.T) {
	for command, want := range map[string][]string{
		"|\n  a \\\n    -b {in} \\ \n    c":          {"a", "-b", "{in}", "c"},
		">\n  a \\\n  -b \\\n  c":                    {"a", "-b", "c"},
		"|\n  a\n  -b 1 # why\n  #-c 2\n  {in}":      {"a", "-b", "1", "{in}"},
		`a \d+ \{word} b\ c \\ \$x ""`:               {"a", `\d+`, `\{word}`, "b c", `\`, "$x", ""},
		`a -u=http://h/?b=1&c=2 u@tcp(h)/d A=b;C=d;`: {"a", "-u=http://h/?b=1&c=2", "u@tcp(h)/d", "A=b;C=d;"},
		`a -cp lib/* -Db=${spring.b} '$c > d'`:       {"a", "-cp", "lib/*", "-Db=${spring.b}", "$c > d"},
		`sh -c "exec a \"$B\" > $(c) ${D}"`:          {"sh", "-c", `exec a "$B" > $(c) ${D}`},
		`env /bin/bash -ec -- "$RUN"`:                {"env", "/bin/bash", "-ec", "--", "$RUN"},
		`perl -e "print $a"`:                         {"perl", "-e", "print $a"},
		"[a, null, ~, off, 1.10, {group}, '']":       {"a", "null", "~", "off", "1.10", "{group}", ""},
	} {
		s, err := fromFile("command: " + command)
		require.NoError(t, err, command)
		assert.Equal(t, want, s.fileCommand)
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
	require.NoError(t, os.WriteFile(serviceFileName, []byte(file), 0o600))
	stdout, _ := says(t, results.ExitOK, "service", "-check", "-f", serviceFileName)
	assert.Contains(t, stdout, "/bin/sh 'a b' '{brokers}' '${PASSWORD}'\n")
	assert.NotContains(t, stdout, "writes-rejected")
	_, stderr := says(t, exitUsage, "service", "-check", "-f", serviceFileName, "-broker", "kafka:3.9.2")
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

func TestMistakeInTheServiceFileNamesItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"in: a\nrecovry: 4s":                            `line 2: unknown key "recovry"; did you mean "recovery"?`,
		"exactly_once: true":                            `did you mean "exactly-once"?`,
		"out: a\nout: b":                                `line 2: the key "out" is repeated`,
		"grace: 30":                                     "line 1: grace takes a duration such as 45s",
		"group: [a, b]":                                 "line 1: group takes one value",
		`message: {"id": "{id}"}`:                       "in single quotes",
		"env:\n  A: *hunter":                            "in single quotes",
		"env:\n  A: !hunter":                            "line 2: expected one value",
		"accept:\n  - check: output/no-loss":            "line 2: an accepted failure needs a check and a reason",
		"accept:\n  - reson: x":                         `line 2: unknown key "reson"; did you mean "reason"?`,
		"in: a\n---\nin: b":                             "line 3: a second document",
		"in: a\nenv:\n  A: b\n  IN: {in}-retry\nout: b": "line 4: did not find expected key; put a value with {",
		"in: a\ncommand: [a, --b={brokers}]\nout: b":    "line 2: did not find expected ',' or ']'; put a value with {",
		"in: a\nout: command: hunter":                   `line 2: mapping values are not allowed in this context; put a value that has ": "`,
		"env:\n\tA: b":                                  "line 2: found character that cannot start any token; indent with spaces",
		"env:\n  - name: A\n    value: hunter":          `"NAME: VALUE", or of the form "- NAME=VALUE"`,
		"env:\n  A=hunter\n  B={in}":                    `line 2: env takes lines of the form`,
		"env:\n  A: ‘hunter’":                           "line 2: a typographic quote",
		"env:\n  A: b\n  exactly-once: true":            `line 3: "exactly-once" is a key of the file`,
		"environment: {}":                               `did you mean "env"?`,
		"command: a hunter > log":                       "line 1: the command has a redirection",
		"command: a && hunter":                          "an operator",
		"command: cd a; hunter":                         "an operator",
		"command: a $hunter":                            "an expansion",
		"command: a \"$(hunter)\"":                      "an expansion",
		`command: a -c b.yaml --home "$hunter"`:         "an expansion",
		`command: a -c "$hunter/b.yaml"`:                "an expansion",
		`command: sh -c 'exec a $0' "$hunter"`:          "an expansion",
		"command: a ~/hunter":                           "home directory",
		"command: A=hunter a":                           "put variables under env",
		"command: a 'hunter":                            "unclosed quote",
		"command: a “hunter b”":                         "a typographic quote",
		"command: a --channel #hunter":                  "begins a comment",
		"command: |\n  a --channel #hunter":             "begins a comment",
		"command: |\n  a migrate\n  a hunter":           "several lines",
		"x-a: &a " + strings.Repeat("a", 100_000) + "\nenv: [" + strings.Repeat("*a,", 2000) + "]": "when its aliases are expanded",
		"in: &a [*a]": "when its aliases are expanded",
		"# nothing":   "it is empty",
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
	f.Add("command: |\n  sh -c \"$a\" \\ \n  -b 'c' a&b # d")
	f.Add("in: &a [*a]\nenv: {a: {}}\naccept: [*a]")
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := fromFile(text); err != nil {
			assert.NotEmpty(t, err.Error())
		}
	})
}
