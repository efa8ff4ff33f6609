package main

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
)

func TestSingleDashIsTakenAsTheGoCommandDoes(t *testing.T) {
	for _, tt := range []struct{ in, want []string }{
		{[]string{"run", "-client", "m=v1"}, []string{"run", "--client", "m=v1"}},
		{[]string{"run", "-broker=pulsar=3.0.2", "--json"}, []string{"run", "--broker=pulsar=3.0.2", "--json"}},
		{[]string{"run", "-json", "--", "-run", "X", "-json"}, []string{"run", "--json", "--", "-run", "X", "-json"}},
		{[]string{"-h"}, []string{"-h"}},
		{[]string{"-help"}, []string{"--help"}},
		{[]string{"run", "-nonsense"}, []string{"run", "--nonsense"}},
	} {
		assert.Equal(t, tt.want, doubleDashed(newRoot(), tt.in))
	}
}

func TestWrongCommandLineIsRefused(t *testing.T) {
	for _, args := range [][]string{
		{"run", "-client", "m"}, {"run", "-client", "m=v1,"}, {"run", "-client", "m=v1", "-client", "m=v2"},
		{"run", "-broker", "redis=7"}, {"run", "-broker", "kafka="}, {"run", "-runtime", "podman"},
		{"run", "-profile", "slow"}, {"run", "./..."}, {"run", "-nonsense"}, {"compare"}, {"bisect", "-case", "x"},
		{"report"}, {"report", "a", "b"}, {"report", "none.json"}, {"merge"}, {"plan"}, {"plan", "-shards", "0"},
		{"plan", "-shards", "2", "./..."}, {"plan", "-shards", "2", "-from", "none.json"}, {"plan", "-shards", "2", "-broker", "redis=7"},
	} {
		var out, err bytes.Buffer
		assert.Equal(t, exitUsage, Main(args, &out, &err), args)
		assert.Contains(t, err.String(), "faultgate: ", args)
	}
}

func TestWrongCommandLineIsRefusedBeforeTheCasesAreListed(t *testing.T) {
	cases(t)
	require.NoError(t, os.WriteFile("broken.mod", []byte("modul x\n"), 0o600))
	require.NoError(t, os.Mkdir("orders", 0o700))
	bisect := []string{"bisect", "-case", "one", "-client", clientModule}
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"run", "-client", "example.com/other=v1.0.0"}, "no case here is about example.com/other"},
		{[]string{"run", "-client", clientModule + "=1.0.0"}, `--client "` + clientModule + `=1.0.0": a Go module's version begins with v: v1.0.0`},
		{[]string{"plan", "-shards", "2", "-client", "example.com/other=v1.0.0"}, "no case here is about example.com/other"},
		{[]string{"prefetch", "-runtime", "process", "-client", "example.com/other=v1.0.0"}, "no case here is about example.com/other"},
		{[]string{"bisect", "-case", "one", "-client", "example.com/other", "-good", "v1.0.0", "-bad", "v1.1.0"}, "no case here is about example.com/other"},
		{append(bisect, "-good", "v1.0.0", "-bad", "v1.0.0"), "--good v1.0.0 and --bad v1.0.0 are the same release"},
		{append(bisect, "-good", "1.0.0", "-bad", "v1.1.0"), `"1.0.0" is not a version of a module`},
		{append(bisect, "-good", "v1.0.0", "-bad", "v1.1.0", "-versions", "v1.0.1,latest"), `"latest" is not a version of a module`},
		{append(bisect, "-good", "v1.1.0", "-bad", "v1.0.0", "-versions", "v1.0.1,v1.2.0"), "--versions v1.2.0 is not between --good v1.1.0 and --bad v1.0.0"},
		{[]string{"list", "-json", "-markdown"}, "--json and --markdown both print to stdout"},
		{[]string{"run", "-packages", "orders"}, `--packages "orders": the name of a directory begins with ./, as ./orders`},
		{append(bisect, "-good", "v1.0.0", "-bad", "v1.1.0", "-artifacts", "go.mod"), "--artifacts: mkdir go.mod"},
		{[]string{"compare", "-base", "none.mod"}, `--base: "none.mod" is neither a file nor a git revision`},
		{[]string{"compare", "-base", "go.mod", "-head", "broken.mod"}, "--head: read broken.mod"},
		{[]string{"compare", "-base", "old.mod", "--", "-run", "TestCase"}, "-run after -- cannot be used with compare"},
		{[]string{"controls", "-record", "none/record.json"}, "--record: open none/record.json"},
		{[]string{"controls", "-artifacts", "go.mod"}, "--artifacts: mkdir go.mod"},
		{[]string{"controls", "--", "-run=TestCase"}, "-run after -- cannot be used with controls"},
		{append(bisect, "-good", "v1.0.0", "-bad", "v1.1.0", "--", "-run=TestCase"), "-run after -- cannot be used with bisect"},
		{[]string{"run", "-case", "one", "--", "-timeout=soon"},
			`the flags of go test after --: invalid value "soon" for flag -timeout: parse error; go help testflag`},
		{[]string{"list", "-case", "("}, `--case "(": error parsing regexp`},
		{[]string{"run", "-case", "("}, `--case "(": error parsing regexp`},
		{[]string{"run", "-packages", "-x"}, `--packages "-x": that is a flag, not a package`},
		{[]string{"run", "-packages", "./orders"}, `--packages "./orders": there are no Go files in that directory`},
		{[]string{"run", "-packages", "./nowhere"}, `--packages "./nowhere": there is no such directory in `},
		{[]string{"list", "-packages", "./nowhere/..."}, `--packages "./nowhere/...": there is no such directory in `},
		{[]string{"run", "--", "-run", "("}, `-run "(" after --: error parsing regexp`},
		{[]string{"list", "--", "-skip=(", "-v"}, `-skip "(" after --: error parsing regexp`},
	} {
		var out, words bytes.Buffer
		assert.Equal(t, exitUsage, Main(tt.args, &out, &words), tt.args)
		assert.Contains(t, words.String(), "faultgate: "+tt.want, tt.args)
		assert.NotContains(t, words.String(), "listing the cases", tt.args)
	}
}

// module creates a small module in a temporary directory and changes to it.
func module(t *testing.T, test string) {
	t.Helper()
	tier.Harness(t)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module example.com/pulsarcases\n\ngo 1.27\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "x_test.go"), []byte(test), 0o600))
	t.Chdir(dir)
	t.Setenv("GOFLAGS", "")
	t.Setenv("GOWORK", "off")
}

func TestMistypedCaseOfAPackageIsLookedForThereAlone(t *testing.T) {
	module(t, fourCases)
	_, words := says(t, results.ExitNothingRan, "run", "-case", "cases/nosuch")
	require.Contains(t, words, `--case "cases/nosuch" matches none of the 4 cases that begin with cases/; faultgate list names them`)
	require.Equal(t, 1, strings.Count(words, "listing the cases"), words)
}

func TestFlagThatTheTestsDoNotHaveIsAWrongCommandLine(t *testing.T) {
	tier.Harness(t)
	cases(t)
	for _, args := range [][]string{
		{"run"}, {"run", "-json", "-case", "one"}, {"compare", "-base", "old.mod"}, {"controls"},
		{"bisect", "-case", "one", "-client", clientModule, "-good", "v1.2.0", "-bad", "v1.1.0"},
	} {
		out, words := says(t, exitUsage, append(args, "--", "-nonsense")...)
		assert.Contains(t, words, "faultgate: the flags of go test after --: flag provided but not defined: -nonsense;", args)
		assert.Empty(t, out, args)
	}
	// If another package defines the flag and its tests ran, the report is printed.
	require.NoError(t, os.Mkdir("other", 0o755))
	const takes = "package other\n\nimport (\"flag\"; \"testing\")\n\nvar _ = flag.Bool(\"nonsense\", false, \"\")\n\nfunc TestOther(*testing.T) {}\n"
	require.NoError(t, os.WriteFile("other/x_test.go", []byte(takes), 0o600))
	out, _ := says(t, results.ExitFailed, "run", "--", "-nonsense")
	assert.Contains(t, out, "failed: example.com/pulsarcases\n")
}

func TestPackageBehindTheDashesIsRefusedBeforeAnythingRuns(t *testing.T) {
	cases(t)
	ran := filepath.Join(t.TempDir(), "ran")
	t.Setenv("RAN", ran)
	require.NoError(t, os.Mkdir("other", 0o755))
	const notes = "package other\n\nimport (\"os\"; \"testing\")\n\nfunc TestOther(*testing.T) { _ = os.WriteFile(os.Getenv(\"RAN\"), nil, 0o600) }\n"
	require.NoError(t, os.WriteFile("other/x_test.go", []byte(notes), 0o600))
	for _, flags := range [][]string{
		{"./other"}, {"-v", "./other"}, {"-run", "TestCase", "./other"}, {"-count", "2", "-unknown=1", "./other", "-v"}, {"-unknown", "value", "./other"},
	} {
		_, words := says(t, exitUsage, append([]string{"run", "--"}, flags...)...)
		assert.Contains(t, words,
			`faultgate: "./other" after -- is neither a flag of go test nor the value of one; pass packages with --packages`, flags)
		assert.NoFileExists(t, ran, flags)
	}
	s := suite.Suite{Stderr: io.Discard}
	for _, s.Flags = range [][]string{
		{"-run", "./other"}, {"-timeout", "5m", "-v"}, {"-unknown", "./other", "-count=1"}, {"-v", "-args", "./other"}, {"-v", "--", "./other"}, {"-skip", "-args"},
	} {
		require.NoError(t, s.CheckFlags(t.Context()), s.Flags)
	}
	assert.NoFileExists(t, ran)
}

func TestEachCommandThatNeedsGoSaysSo(t *testing.T) {
	module(t, recordsItsSettings)
	t.Setenv("PATH", t.TempDir())
	// These commands need no Go.
	covered := []string{"audit", "base", "doctor", "heal", "inject", "judge", "merge", "report", "service", "up", "version"}
	for _, line := range []string{
		"bisect -case one -broker kafka -good 3.9.2 -bad 4.4.0", "compare -base go.mod", "controls", "explore",
		"export kafkatest/topic-recreated/franz-go-without-workarounds", "list",
		"new -client sarama", "new -package kafkalag -name catches-up", "pin",
		"plan -shards 2", "prefetch", "run", "run -own", "sweep",
	} {
		args := strings.Fields(line)
		_, words := says(t, results.ExitEnvironment, args...)
		assert.Contains(t, words, "faultgate: environment: "+args[0]+" needs Go, which is not in PATH: install go1.", line)
		covered = append(covered, args[0])
	}
	for _, c := range newRoot().Commands() {
		assert.Contains(t, covered, c.Name())
	}
	says(t, results.ExitOK, "new")
	says(t, results.ExitOK, "export")
}

func TestVersionIsPrinted(t *testing.T) {
	for _, flag := range []string{"-version", "--version"} {
		out, _ := says(t, results.ExitOK, flag)
		assert.Regexp(t, `^faultgate version \S+\n$`, out)
	}
}

const recordsItsSettings = `package cases

import ("os"; "testing")

func TestCase(t *testing.T) {
	t.Attr("case", "cases/one")
	t.Attr("broker_version", os.Getenv("BROKERFAULT_PULSAR"))
	t.Attr("runtime", os.Getenv("BROKERFAULT_BACKEND"))
	t.Attr("reason", os.Getenv("BROKERFAULT_PROFILE"))
	t.Attr("verdict", "recovered")
	t.ArtifactDir()
}

func TestOther(t *testing.T) { t.Fatal("not asked for") }
`

func TestRunPassesItsFlagsOnAndPrintsJSON(t *testing.T) {
	module(t, recordsItsSettings)
	var out, progress bytes.Buffer
	code := Main([]string{"run", "-v", "-json", "-broker", "pulsar=3.0.2", "-runtime", "process", "-profile", "full",
		"-artifacts", "kept", "-case", "^cases/one$", "--", "-timeout=1m"}, &out, &progress)
	require.Equal(t, results.ExitOK, code, progress.String())
	var r results.Report
	require.NoError(t, json.Unmarshal(out.Bytes(), &r))
	require.Len(t, r.Cells, 1)
	assert.Equal(t, "3.0.2", r.Cells[0].BrokerVersion)
	assert.Equal(t, "process", r.Cells[0].Runtime)
	assert.Equal(t, "full", r.Cells[0].Reason)
	assert.DirExists(t, r.Cells[0].Artifacts)
	assert.Contains(t, progress.String(), "cases/one, 3.0.2: recovered")

	assert.Equal(t, exitUsage, Main([]string{"run", "-case", "one", "--", "-run=TestOther"}, &out, &progress))
	assert.Contains(t, progress.String(), "-run after -- cannot be used with --case")
}

func TestRunEndsWithTheReportsExitCode(t *testing.T) {
	module(t, recordsItsSettings)
	var out, progress bytes.Buffer
	assert.Equal(t, results.ExitFailed, Main([]string{"run"}, &out, &progress))
	assert.Contains(t, out.String(), "failed: example.com/pulsarcases TestOther")
	assert.Equal(t, results.ExitNothingRan, Main([]string{"run", "--", "-run", "None"}, &out, &progress))
}
