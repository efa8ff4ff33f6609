package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

const leavesATimeline = `package cases

import ("os"; "path/filepath"; "testing")

func TestCase(t *testing.T) {
	t.Attr("case", "cases/one")
	t.Attr("verdict", "not recovered")
	t.Attr("reason", "it said <script>alert(1)</script>")
	const timeline = ` + "`" + `{"entries":[{"at_ms":0,"kind":"case","text":"cases/one: it comes back"},
		{"at_ms":5,"kind":"within","text":"it sends","wait":{"name":"it sends","budget_ms":1000}},
		{"at_ms":9,"kind":"holds","text":"it sends","wait":{"name":"it sends","budget_ms":1000,"took_ms":4}}]}` + "`" + `
	os.WriteFile(filepath.Join(t.ArtifactDir(), "timeline.json"), []byte(timeline), 0o600)
	t.Fatal("not recovered")
}
`

func TestPageOfARunAndOfItsDocumentShowItsArtifacts(t *testing.T) {
	module(t, leavesATimeline)
	out, _ := says(t, results.ExitFailed, "run", "-json", "-artifacts", "kept", "-html", "kept/run.html", "-junit", "run.xml")
	require.NoError(t, os.WriteFile("kept/run.json", []byte(out), 0o600))
	_, words := says(t, results.ExitOK, "report", "-o", "kept/report.html", "kept/run.json")
	assert.Contains(t, words, "wrote kept/report.html")
	// The document of a run elsewhere, with its artifacts beside it.
	require.NoError(t, os.Rename("kept", "downloaded"))
	page, _ := says(t, results.ExitOK, "report", "-output=-", "downloaded")
	require.NoError(t, os.WriteFile("stdout.html", []byte(page), 0o600))
	for _, file := range []string{"downloaded/run.html", "downloaded/report.html", "stdout.html"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.Contains(t, string(text), "it said &lt;script&gt;alert(1)&lt;/script&gt;", file)
		assert.Contains(t, string(text), "it comes back", file)
		assert.Regexp(t, `href="(downloaded/)?_artifacts/[^"]+/timeline.json"`, string(text), file)
	}
	junit, err := os.ReadFile("run.xml")
	require.NoError(t, err)
	assert.Contains(t, string(junit), `<testcase name="cases/one"`)
}

// Whoever asks for a verdict gets it, whatever cannot be written.
func TestVerdictOutlivesAFileThatCannotBeWritten(t *testing.T) {
	module(t, leavesATimeline)
	t.Setenv("GITHUB_STEP_SUMMARY", filepath.Join("none", "summary.md"))
	_, words := says(t, results.ExitFailed, "run")
	require.Contains(t, words, "write the job's summary: open "+filepath.Join("none", "summary.md"))
}

func TestFileThatCannotBeWrittenIsToldBeforeTheRun(t *testing.T) {
	module(t, leavesATimeline)
	missing := filepath.Join("none", "run.html")
	out, words := says(t, exitUsage, "run", "-json", "-html", missing, "-junit", "run.xml")
	require.Contains(t, words, "--html: open "+missing)
	require.Empty(t, out)
	require.NoFileExists(t, "run.xml")

	require.NoError(t, os.WriteFile("file", nil, 0o600))
	_, words = says(t, exitUsage, "run", "-artifacts", "file")
	require.Contains(t, words, "--artifacts: mkdir file")
}

func TestGoModThatDoesNotParseIsTheEnvironmentsFault(t *testing.T) {
	module(t, leavesATimeline)
	require.NoError(t, os.WriteFile("go.mod", []byte("modul x\n"), 0o600))
	out, words := says(t, results.ExitEnvironment, "run")
	require.Contains(t, words, "go.mod:1")
	require.Contains(t, out, "go test failed before it tested any package")
}

func TestMarkdownPageOfARecordedRunSaysWhichClientSurvivesWhat(t *testing.T) {
	tier.Harness(t)
	module(t, heldToClaims)
	t.Setenv("RAN", t.TempDir())
	t.Setenv("BROKERFAULT_PROFILE", "fast")
	out, _ := says(t, results.ExitOK, "run", "-own", "-json", "-case", "leader-killed|all-down", "-broker", "kafka=3.9.2,4.4.0", "--", "-timeout=1m")
	require.NoError(t, os.WriteFile("run.json", []byte(out), 0o600))
	_, words := says(t, results.ExitOK, "report", "-markdown", "clients.md", "run.json")
	assert.Contains(t, words, "wrote clients.md")
	assert.NoFileExists(t, "report.html")
	page, err := os.ReadFile("clients.md")
	require.NoError(t, err)
	for _, want := range []string{
		"# Which clients survive what\n", "## kafka 3.9.2\n", "## kafka 4.4.0\n", "| claim | sarama |\n", "| leader-killed | ✓ recovered |\n",
		"BROKERFAULT_PROFILE=fast ", " go tool faultgate run -broker kafka=3.9.2,4.4.0 -case 'leader-killed|all-down' -own -- -timeout=1m\n",
	} {
		assert.Contains(t, string(page), want)
	}
	says(t, results.ExitOK, "report", "-markdown", "clients.md", "-o", "clients.html", "run.json")
	assert.FileExists(t, "clients.html")
	_, words = says(t, exitUsage, "report", "-markdown", "run.json", "run.json")
	assert.Contains(t, words, "--markdown")
}

func TestDashIsStdoutForEveryFlagOfAFile(t *testing.T) {
	tier.Harness(t)
	module(t, leavesATimeline)
	out, _ := says(t, results.ExitFailed, "run", "-json")
	require.NoError(t, os.WriteFile("run.json", []byte(out), 0o600))
	for flag, begins := range map[string]string{"-markdown": "| verdict |", "-html": "<!doctype html>", "-junit": "<?xml "} {
		for _, args := range [][]string{{"run", flag, "-"}, {"merge", flag, "-", "run.json"}} {
			out, _ := says(t, results.ExitFailed, args...)
			assert.Equal(t, begins, strings.ToLower(out[:min(len(out), len(begins))]), "%v: nothing else is printed", args)
		}
	}
	out, words := says(t, results.ExitOK, "report", "-markdown", "-", "run.json")
	assert.Contains(t, out, "| verdict |")
	assert.NotContains(t, words, "wrote")
	for _, args := range [][]string{
		{"run", "-json", "-html", "-"}, {"run", "-junit", "-", "-markdown", "-"}, {"merge", "-junit", "-", "-markdown", "-", "run.json"},
		{"report", "-markdown", "-", "-o", "-", "run.json"},
	} {
		_, words := says(t, exitUsage, args...)
		assert.Contains(t, words, "both print to stdout; name a file for one of them", args)
	}
	for _, args := range [][]string{{"run", "-artifacts", "-"}, {"controls", "-record", "-"}} {
		_, words := says(t, exitUsage, args...)
		assert.Contains(t, words, "and cannot write to stdout (-)", args)
	}
	assert.NoFileExists(t, "-")
	assert.NoDirExists(t, "-")
}

func TestFullDiskIsNoWrongCommandLine(t *testing.T) {
	tier.Harness(t)
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip("there is no /dev/full here")
	}
	module(t, leavesATimeline)
	out, _ := says(t, results.ExitFailed, "run", "-json")
	require.NoError(t, os.WriteFile("run.json", []byte(out), 0o600))
	for _, args := range [][]string{{"report", "-o", "/dev/full", "run.json"}, {"report", "-markdown", "/dev/full", "run.json"}} {
		_, words := says(t, results.ExitEnvironment, args...)
		assert.Regexp(t, "^faultgate: environment: write the page: .*no space left on device; free some disk space", words)
	}
	// What is printed may go to a full disk as well.
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	require.NoError(t, err)
	defer full.Close()
	for _, args := range [][]string{
		{"report", "-o", "-", "run.json"}, {"plan", "-shards", "2"}, {"list"}, {"new", "-client", "sarama"},
	} {
		var words bytes.Buffer
		assert.Equal(t, results.ExitEnvironment, Main(args, full, &words), "%v: %s", args, &words)
	}
}
