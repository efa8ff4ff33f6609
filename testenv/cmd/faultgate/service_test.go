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
	"time"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/service"
	"github.com/brokerfault/brokerfault/testenv/servicetest"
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

func TestServiceThatPrintsItsVariablesLeavesThemInNoReport(t *testing.T) {
	tier.Harness(t)
	t.Chdir(t.TempDir())
	t.Setenv("DATABASE_URL", "db://app:hunter4@db.invalid")
	t.Setenv("NAMED", "hunter5")
	const script = `printf '\033[31mfirst\033[0m %s\nsecond %s\n' "$PASSWORD" "$URL"; echo "${DATABASE_URL-unset} $NAMED $0"; exit 1`
	stdout, stderr := says(t, results.ExitEnvironment, "service", "-broker", "kafka", "-in", "a", "-out", "b", "-claim", "sigterm",
		"-env", "PASSWORD=hunter2", "-env", "URL=db://app:hunter3@{brokers}", "-env", "NAMED",
		"-markdown", "r.md", "-html", "r.html", "-junit", "r.xml", "-artifacts", "evidence", "--", "sh", "-c", script, "--key=hunter6")
	assert.Contains(t, stdout, "unset ${NAMED} --key=${ARG3}\n")
	assert.NotContains(t, stdout+stderr, "hunter")
	assert.Regexp(t, `\n +first \$\{PASSWORD}\n +second \$\{URL}127`, stdout)
	var names []string
	require.NoError(t, filepath.WalkDir(".", func(path string, _ os.DirEntry, err error) error {
		text, _ := os.ReadFile(path) // Reading a directory returns no text.
		assert.NotContains(t, string(text), "hunter", path)
		names = append(names, filepath.Base(path))
		return err
	}))
	assert.Subset(t, names, []string{"r.md", "r.html", "r.xml", "service.log", "timeline.json"})
}

// manualCommand returns the arguments of the SQLite example in docs/reference/programs.md, and changes to a copy of its directory.
func manualCommand(t *testing.T, flags ...string) []string {
	t.Helper()
	tier.Harness(t)
	// Debian's package is only for the system's Python.
	t.Setenv("PATH", "/usr/bin"+string(filepath.ListSeparator)+os.Getenv("PATH"))
	if exec.Command("sh", "-c", "python3 -c 'import kafka' && sqlite3 -version").Run() != nil {
		t.Skip("the example needs sqlite3 and python3-kafka")
	}
	page, err := os.ReadFile(root + "docs/reference/programs.md")
	require.NoError(t, err)
	program, err := os.ReadFile(root + "docs/sqliteservice/store.py")
	require.NoError(t, err)
	line := regexp.MustCompile("(?s)faultgate service ([^`]*store.py[^`]*)\n```").FindStringSubmatch(string(page))
	require.NotNil(t, line)
	args := inShell(t, line[1])
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("store.py", program, 0o600))
	file := regexp.MustCompile("(?s)```yaml\n(# sqlite.yaml\n[^`]*)```").FindSubmatch(page)
	require.NotNil(t, file)
	require.NoError(t, os.WriteFile("sqlite.yaml", file[1], 0o600))
	return slices.Concat([]string{"service"}, flags, args)
}

func TestServiceOfTheManualPasses(t *testing.T) {
	args := manualCommand(t, "-claim", "sigkill,second-instance")
	stdout, _ := says(t, results.ExitOK, args...)
	assert.Contains(t, stdout, "settings of store.py: isolation level read_uncommitted")
	assert.Contains(t, stdout, "2 recovered")
	assert.Contains(t, stdout, "not tested: an early commit")
}

func TestKillThatHoldsNoWriteDoesNotPass(t *testing.T) {
	args := manualCommand(t, "-claim", "sigkill")
	require.NoError(t, os.WriteFile("sqlite.yaml", []byte("accept:\n"), 0o600))
	stdout, _ := says(t, results.ExitEnvironment, args...)
	assert.Contains(t, strings.Join(strings.Fields(stdout), " "), "accept: [{check: untested/early-commit, reason: WHY}]")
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
		powershell(t, serviceFile),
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

	s, err = fromFile("env:\n  - DATABASE_URL\n  - BROKERS={brokers}")
	require.NoError(t, err)
	assert.Equal(t, []string{"DATABASE_URL", "BROKERS={brokers}"}, s.service.Env)
}

func TestServiceFileNamesABrokerInAnyLetterCase(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFiles(t, map[string]string{"a.yaml": "broker: RocketMQ=5.3.1\ngroup: g\nin: a\nout: b\ncommand: /bin/sh {brokers}"})
	stdout, _ := says(t, results.ExitOK, "service", "-check", "-f", "a.yaml")
	assert.Contains(t, stdout, " rocketmq=5.3.1\n")
	assert.Equal(t, "rocketmq=example.com/mq:5.3.1-RC1", lowerName("ROCKETMQ=example.com/mq:5.3.1-RC1"))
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
	file := filepath.Join(filepath.Base(dir), service.FileName)
	stdout, _ := says(t, results.ExitNothingRan, "service", "-f", file, "-json", "-outage", "3m")
	var report results.Report
	require.NoError(t, json.Unmarshal([]byte(stdout), &report))
	assert.True(t, strings.HasSuffix(report.Origins[0].Command, "faultgate service -file "+file+" -outage 3m0s"), report.Origins[0].Command)
	assert.Contains(t, stdout, "reset and refused for 3m0s")
}
