package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// brokenCase is a case that is listed correctly but breaks when run. %NAME% is its package. %MAIN% runs before the
// tests, %TEST% before the test names its case, and %CASE% afterward.
const brokenCase = `package cases

import (
	"os"
	"syscall"
	"testing"

	"example.com/client"
)

func kill() {
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	select {}
}

var lists = os.Getenv("BROKERFAULT_LIST") == "1"

func TestMain(m *testing.M) {
	if !lists {
		%MAIN%
	}
	os.Exit(m.Run())
}

func TestCase(t *testing.T) {
	if !lists {
		%TEST%
	}
	t.Attr("case", "%NAME%/one")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	if lists {
		t.Attr("known_good_at", ` + "`" + `[{"client":"v1.1.0"}]` + "`" + `)
		t.Skip("only lists")
	}
	%CASE%
	t.Attr("verdict", "recovered")
}
`

// broken lists the ways in which a requested case can end without a valid verdict.
var broken = map[string]string{
	"mainpanics":  `MAIN:panic("no region")`,
	"maingivesup": `MAIN:println("no docker"); os.Exit(0)`,
	"mainkilled":  `MAIN:kill()`,
	"unnamed":     `TEST:return`,
	"skipped":     `TEST:t.Skip("not today")`,
	"fails":       `TEST:t.Fatal("no token")`,
	"exits":       `TEST:os.Exit(1)`,
	"killed":      `CASE:kill()`,
	"panics":      `CASE:panic("nil map")`,
	"noverdict":   `CASE:return`,
	"nonsense":    `CASE:t.Attr("verdict", "fine"); return`,
}

// brokenCases creates a module with a package for each entry of broken.
func brokenCases(t *testing.T) {
	t.Helper()
	proxy(t, "v1.0.0", "v1.1.0")
	t.Chdir(t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw")
	t.Setenv("GOWORK", "off")
	for name, how := range broken {
		place, what, _ := strings.Cut(how, ":")
		text := strings.NewReplacer("%NAME%", name, "%"+place+"%", what, "%MAIN%", "", "%TEST%", "", "%CASE%", "").Replace(brokenCase)
		require.NoError(t, os.Mkdir(name, 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(name, "x_test.go"), []byte(text), 0o600))
	}
	for file, version := range map[string]string{"go.mod": "v1.1.0", "old.mod": "v1.0.0"} {
		text := "module example.com/broken\n\ngo 1.27\n\nrequire example.com/client " + version + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
}

func TestNoCaseThatWasAskedForGoesWithoutAVerdictAndIsAllowed(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	brokenCases(t)

	out, _ := says(t, results.ExitFailed, "run", "-json", "-case", ".")
	var r results.Report
	require.NoError(t, json.Unmarshal([]byte(out), &r))
	seen := map[string]bool{}
	for _, c := range r.Cells {
		name, _, _ := strings.Cut(c.Case, "/")
		seen[name] = true
		assert.NotEqual(t, evidence.Recovered, c.Verdict, c.Case)
		assert.NotEmpty(t, c.Reason, c.Case)
		alone := results.NewReport()
		alone.Cells = []results.Cell{c}
		assert.NotEqual(t, results.ExitOK, alone.ExitCode(), c.Case)
	}
	assert.Len(t, seen, len(broken))
	for _, said := range []string{"no region", "no docker", "not today", "no token"} {
		assert.Contains(t, out, said)
	}

	out, _ = says(t, results.ExitEnvironment, "compare", "-json", "-base", "old.mod")
	var compared gate.Comparison
	require.NoError(t, json.Unmarshal([]byte(out), &compared))
	assert.Len(t, compared.Changes, len(broken))
	for _, c := range compared.Changes {
		if c.Case != "panics/one" { // a client that panics is a finding, on both sides
			assert.Equal(t, gate.Environment, c.Kind, c.Case)
		}
	}

	out, _ = says(t, results.ExitFailed, "controls", "-json")
	var controls results.Controls
	require.NoError(t, json.Unmarshal([]byte(out), &controls))
	assert.Len(t, controls, len(broken))
	for _, c := range controls {
		assert.NotEqual(t, results.AsListed, c.Outcome, c.Case)
	}
}

func TestEveryCommandEndsWithWhatKeptTheCasesFromBeingListed(t *testing.T) {
	tier.Harness(t)
	cases(t)
	const main = "package cases\n\nimport \"testing\"\n\nfunc TestMain(m *testing.M) { panic(\"ORDERS_REGION is not set\") }\n"
	require.NoError(t, os.WriteFile("main_test.go", []byte(main), 0o600))
	client := []string{"-client", clientModule}
	for _, args := range [][]string{
		{"list"}, {"run", "-case", "one"}, {"run", "-client", clientModule + "=v1.1.0"}, {"run"}, {"compare", "-base", "old.mod"},
		{"plan", "-shards", "2"}, {"controls"}, {"prefetch", "-runtime", "process", "-broker", "kafka=3.9.2", "-all"},
		append([]string{"bisect", "-case", "one", "-good", "v1.2.0", "-bad", "v1.1.0"}, client...),
	} {
		out, words := says(t, results.ExitEnvironment, args...)
		assert.Contains(t, out+words, "ORDERS_REGION is not set", args)
		assert.NotContains(t, out, "allow", args)
	}
}

// A client or a service may print without a trailing newline, right before its verdict is reported.
func TestVerdictIsReadBehindOutputWithoutAnEndOfLine(t *testing.T) {
	tier.Harness(t)
	cases(t)
	text, err := os.ReadFile("x_test.go")
	require.NoError(t, err)
	noisy := strings.Replace(string(text), `t.Attr("verdict", "recovered")`, `os.Stdout.WriteString("progress 100%"); t.Attr("verdict", "recovered")`, 1)
	require.NotEqual(t, string(text), noisy)
	require.NoError(t, os.WriteFile("x_test.go", []byte(noisy), 0o600))
	for _, flags := range [][]string{nil, {"-v"}, {"-test.v"}, {"-v=true", "-args", "x"}} {
		out, _ := says(t, results.ExitOK, append([]string{"run", "-json", "-case", "one", "--"}, flags...)...)
		require.Contains(t, out, `"verdict": "recovered"`, flags)
	}
}

// Flags for go test must not choose other tests, or another client.
func TestFlagsOfGoTestCannotHideARegression(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	cases(t)
	compare := []string{"compare", "-base", "go.mod", "-head", "old.mod"}
	out, _ := says(t, results.ExitEnvironment, append(compare, "--", "-modfile=go.mod")...)
	require.Contains(t, out, "not with the requested v1.1.0")
	t.Setenv("GOFLAGS", "-modcacherw -run=None -skip=TestCase")
	says(t, results.ExitFailed, compare...)
	_, words := says(t, exitUsage, append(compare, "-markdown", "go.mod")...)
	require.Contains(t, words, "go.mod is a source file of a Go module")
}
