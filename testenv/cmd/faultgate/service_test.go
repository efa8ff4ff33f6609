package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestServiceRejectsAWrongCommandLine(t *testing.T) {
	program := []string{"--", os.Args[0], "{brokers}"}
	with := func(flags ...string) []string {
		if flags[0] != "-broker" {
			flags = append(flags, "-broker", "kafka")
		}
		return slices.Concat([]string{"-in", "a", "-out", "b"}, flags, program)
	}
	for want, args := range map[string][]string{
		"then --, then the program":               {"-broker", "kafka", "./forward"},
		"--broker, --in and --out are needed":     program,
		"it takes one version":                    with("-broker", "kafka=3.9.2,4.0.0"),
		"BROKERFAULT_KAFKA":                       with("-broker", "kafka=latest"),
		"take a positive duration":                with("-grace", "0s"),
		"lacks {id}":                              with("-message", "order"),
		`the base: cannot run the program "./v1"`: with("-base", "./v1"),
		"another version of kafka":                with("-base-broker", "pulsar=3.0.2"),
		"nothing changes":                         with("-base", os.Args[0]),
	} {
		_, stderr := says(t, exitUsage, append([]string{"service"}, args...)...)
		assert.Contains(t, stderr, want)
	}
}

func TestServiceReportsTheClaimsOfItsOwnProcess(t *testing.T) {
	t.Setenv("BROKERFAULT_LIST", "1")
	t.Setenv("PATH", "")
	t.Chdir(t.TempDir())
	stdout, stderr := says(t, results.ExitNothingRan, "service", "-json", "-broker", "pulsar", "-in", "stdin", "-out", "b", "--", "/bin/sh", "{brokers}")
	assert.Contains(t, stderr, "one claim at a time because the output topic is fixed")
	var report results.Report
	require.NoError(t, json.Unmarshal([]byte(stdout), &report))
	assert.Empty(t, report.Environment)
	var cases []string
	for _, c := range report.Cells {
		cases = append(cases, c.Case)
	}
	assert.Contains(t, cases, "service/topics-unloaded/sh")
	assert.NotContains(t, cases, "service/sigkill/sh")
}

func TestServiceReplayTakesValuesFromTheShell(t *testing.T) {
	const password = `it's "$ecret"`
	t.Setenv("BROKERFAULT_LIST", "1")
	t.Setenv("db_password", password)
	t.Setenv("PIN", "42")
	args := []string{"-env", "db.password=" + password, "-env", "PIN=42", "-env", "B={brokers}", "-in", "a", "-out", "b", "--", "/bin/sh", "-p=" + password}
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

func TestServiceThatPrintsItsVariablesLeavesThemInNoReport(t *testing.T) {
	tier.Harness(t)
	t.Chdir(t.TempDir())
	const script = `printf '\033[31mfirst\033[0m %s\nsecond %s\n' "$PASSWORD" "$URL"; exit 1`
	stdout, stderr := says(t, results.ExitEnvironment, "service", "-broker", "kafka", "-in", "a", "-out", "b", "-claim", "sigterm",
		"-env", "PASSWORD=hunter2", "-env", "URL=db://app:hunter3@{brokers}",
		"-markdown", "r.md", "-html", "r.html", "-junit", "r.xml", "-artifacts", "evidence", "--", "sh", "-c", script)
	assert.NotContains(t, stdout+stderr, "hunter")
	assert.Regexp(t, `\n +first \$\{PASSWORD}\n +second \$\{URL}127`, stdout)
	var names []string
	require.NoError(t, filepath.WalkDir(".", func(path string, _ os.DirEntry, err error) error {
		text, _ := os.ReadFile(path) // A directory has none.
		assert.NotContains(t, string(text), "hunter", path)
		names = append(names, filepath.Base(path))
		return err
	}))
	assert.Subset(t, names, []string{"r.md", "r.html", "r.xml", "service.log", "timeline.json"})
}

// manualCommand returns the arguments of the SQLite example in docs/reference/service.md, and changes to a copy of its directory.
func manualCommand(t *testing.T, flags ...string) []string {
	t.Helper()
	tier.Harness(t)
	// Debian's package is only for the system's Python.
	t.Setenv("PATH", "/usr/bin"+string(filepath.ListSeparator)+os.Getenv("PATH"))
	if exec.Command("sh", "-c", "python3 -c 'import kafka' && sqlite3 -version").Run() != nil {
		t.Skip("the example needs sqlite3 and python3-kafka")
	}
	page, err := os.ReadFile(root + "docs/reference/service.md")
	require.NoError(t, err)
	program, err := os.ReadFile(root + "docs/sqliteservice/store.py")
	require.NoError(t, err)
	require.Contains(t, string(page), string(program))
	line := regexp.MustCompile("(?s)faultgate service ([^`]*store.py[^`]*)\n```").FindStringSubmatch(string(page))
	require.NotNil(t, line)
	args := inShell(t, line[1])
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("store.py", program, 0o600))
	return slices.Concat([]string{"service"}, flags, args)
}

func TestServiceOfTheManualPasses(t *testing.T) {
	args := manualCommand(t, "-claim", "sigkill,second-instance")
	stdout, _ := says(t, results.ExitOK, args...)
	assert.Contains(t, stdout, "settings of store.py: isolation level read_uncommitted")
	assert.Contains(t, stdout, "2 recovered")
}

func TestServiceGateBlocksABuildThatCommitsFirst(t *testing.T) {
	if os.Getenv("BROKERFAULT_PROFILE") != "full" {
		t.Skip("it needs BROKERFAULT_PROFILE=full")
	}
	args := manualCommand(t, "-claim", "sigkill", "-recovery", "30s", "-base", "python3 old.py {brokers} {in} {group} {dir}/orders.db")
	program, err := os.ReadFile("store.py")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile("old.py", program, 0o600))
	require.NoError(t, os.WriteFile("store.py", []byte(strings.Replace(string(program), "if records:", "if records:\n        consumer.commit()", 1)), 0o600))
	stdout, _ := says(t, results.ExitFailed, args...)
	assert.Contains(t, stdout, "regressed")
	assert.Contains(t, stdout, "replay:      faultgate service -claim sigkill -broker kafka")
}
