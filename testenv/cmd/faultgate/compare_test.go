package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/trackrecord"
)

// healsAtTwo is a case that recovers with v1.2.0 and newer, as it declares. Older versions lose data.
const healsAtTwo = `package cases

import (
	"os"
	"testing"

	"example.com/client"
)

func TestCase(t *testing.T) {
	t.Attr("case", "cases/one")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Attr("claim", "it comes back")
		t.Attr("known_bad_at", ` + "`" + `[{"client":"v1.1.0","evidence":"dead"}]` + "`" + `)
		t.Attr("known_good_at", ` + "`" + `[{"client":"v1.2.0"}]` + "`" + `)
		t.Skip("only lists")
	}
	t.Attr("budget_ms", "30000")
	if client.Version < "v1.2.0" {
		t.Attr("verdict", "not recovered")
		t.Attr("at_fault", "client")
		t.Attr("reason", "dead")
		t.Attr("failed_checks", ` + "`" + `[{"check":"stored","symptom":"loss","reason":"dead"}]` + "`" + `)
		t.Fatal("dead")
	}
	t.Attr("recovery_ms", "100")
	t.Attr("verdict", "recovered")
}
`

// healing is like healsAtTwo with a stall.
func healing(s side) []scriptedTest {
	return []scriptedTest{scriptedCase("example.com/pulsarcases", "", "TestCase", "cases/one", s.has(clientModule, "v1.1.0"))}
}

// cases creates a module with healsAtTwo and four releases of its client.
func cases(t *testing.T) {
	t.Helper()
	proxy(t, "v1.0.0", "v1.1.0", "v1.2.0", "v1.3.0")
	module(t, healsAtTwo)
	t.Setenv("GOFLAGS", "-modcacherw")
	for file, version := range map[string]string{"go.mod": "v1.2.0", "old.mod": "v1.1.0"} {
		text := "module example.com/pulsarcases\n\ngo 1.27\n\nrequire example.com/client " + version + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
}

func TestWholeComparisonBlocksWhatRegressesAndAllowsWhatHeals(t *testing.T) {
	cases(t)
	// A service is often built with its vendor folder, which the module of the cases does not have.
	t.Setenv("GOFLAGS", "-modcacherw -mod=vendor")
	for _, tt := range []struct {
		base, head string
		code       int
		kind       gate.Kind
		junit      string
	}{
		{"go.mod", "old.mod", results.ExitFailed, gate.Regressed, `tests="1" failures="1"`},
		{"old.mod", "go.mod", results.ExitOK, gate.Fixed, `tests="1"`},
	} {
		var out, progress bytes.Buffer
		code := Main([]string{"compare", "-json", "-markdown", "out.md", "-html", "out.html", "-junit", "out.xml", "-base", tt.base, "-head", tt.head}, &out, &progress)
		require.Equal(t, tt.code, code, progress.String()+out.String())
		var c compared
		require.NoError(t, json.Unmarshal(out.Bytes(), &c))
		require.Len(t, c.Changes, 1)
		assert.Equal(t, tt.kind, c.Changes[0].Kind)
		written, err := os.ReadFile("out.md")
		require.NoError(t, err)
		assert.Contains(t, string(written), "| "+string(tt.kind)+" | cases/one |")
		page, err := os.ReadFile("out.html")
		require.NoError(t, err)
		assert.Contains(t, string(page), "<title>"+c.Decision+": ")
		assert.Contains(t, string(page), "1 "+string(tt.kind))
		junit, err := os.ReadFile("out.xml")
		require.NoError(t, err)
		assert.Regexp(t, `<testsuites [^>]*`+tt.junit+`>`, string(junit))
		assert.Contains(t, string(junit), `<testcase name="cases/one" classname="example.com/pulsarcases"`)
	}
}

func TestQuickCompareRunsTheBaseOnlyForWhatFails(t *testing.T) {
	cases(t)
	out, words := says(t, results.ExitOK, "compare", "-quick", "-base", "old.mod")
	require.Contains(t, out, "│ holds  │ cases/one │")
	require.Contains(t, out, "│ did not run │")
	require.NotContains(t, words, "v1.1.0\n", "the old version is not even built")

	runOnce(t)
	out, words = says(t, results.ExitFailed, "compare", "-quick", "-base", "go.mod", "-head", "old.mod")
	require.Contains(t, out, "1 regressed")
	require.Contains(t, words, "building and running the tests with "+clientModule+" v1.2.0")
	require.NotContains(t, words, "go: downgraded", "only a copy of go.mod has changed")
}

func TestCompareOfTheSameVersionsRunsNothingAndAllows(t *testing.T) {
	cases(t)
	var out, progress bytes.Buffer
	require.Equal(t, results.ExitOK, Main([]string{"compare", "-base", "go.mod", "-junit", "out.xml"}, &out, &progress), progress.String())
	assert.Contains(t, out.String(), "allow")
	assert.FileExists(t, "out.xml", "a CI system that looks for it finds no test case in it")
	assert.NotContains(t, progress.String(), "TestCase")
}

// A module may require a newer release than it is built with: another dependency can raise the requirement while a
// replace directive pins the older release.
func TestCompareTakesTheReleaseThatAReplaceHolds(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	cases(t)
	const held = "module x\n\ngo 1.27\n\nrequire example.com/client v1.2.0\n\nreplace example.com/client => example.com/client v1.1.0\n"
	require.NoError(t, os.WriteFile("held.mod", []byte(held), 0o600))
	out, _ := says(t, results.ExitOK, "compare", "-json", "-base", "held.mod")
	var c gate.Comparison
	require.NoError(t, json.Unmarshal([]byte(out), &c))
	require.Equal(t, gate.Fixed, c.Changes[0].Kind)

	// The cases' module may also pin a release.
	text, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile("go.mod", append(text, "\nreplace example.com/client v1.2.0 => example.com/client v1.0.0\n"...), 0o600))
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	out, _ = says(t, results.ExitOK, "run", "-json", "-client", clientModule+"=v1.3.0")
	require.Contains(t, out, `"client_version": "v1.3.0"`)
	_, words := says(t, results.ExitEnvironment, "run", "-client", clientModule+"=v1.9.0")
	require.Contains(t, words, "v1.9.0")
	require.NotContains(t, words, "does not build")
}

func TestCompareAllowsNothingThatItCannotResolveOrCompare(t *testing.T) {
	cases(t)
	for file, text := range map[string]string{
		"unknown.mod": "module x\n\ngo 1.27\n\nrequire example.com/client v1.99.9\n",
		"without.mod": "module x\n\ngo 1.27\n",
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	require.NoError(t, os.WriteFile("out.md", []byte("### allow"), 0o600))
	var out, words bytes.Buffer
	require.Equal(t, results.ExitEnvironment, Main([]string{"compare", "-base", "go.mod", "-head", "unknown.mod", "-json", "-markdown", "out.md", "-junit", "out.xml"}, &out, &words), out.String())
	const reason = "resolve example.com/client v1.99.9 in unknown.mod"
	require.Contains(t, words.String(), reason)
	var result compared
	require.NoError(t, json.Unmarshal(out.Bytes(), &result))
	require.Equal(t, "undecided", result.Decision)
	require.Contains(t, result.Other[0].Output, reason)
	for file, want := range map[string]string{"out.md": "### undecided: go.mod → unknown.mod", "out.xml": reason} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Contains(t, string(text), want)
	}
	out.Reset()
	require.Equal(t, results.ExitNothingRan, Main([]string{"compare", "-base", "go.mod", "-head", "without.mod"}, &out, &words), out.String())
	require.Contains(t, words.String(), "have none of the clients under test in common: example.com/client")
	require.NotContains(t, out.String(), "allow")
}

func TestBisectFindsTheReleaseThatHeals(t *testing.T) {
	tier.Harness(t)
	cases(t)
	var out, progress bytes.Buffer
	code := Main([]string{"bisect", "-json", "-case", "one", "-client", clientModule, "-bad", "v1.0.0", "-good", "v1.3.0",
		"-versions", "v1.1.0,v1.2.0"}, &out, &progress)
	require.Equal(t, results.ExitOK, code, progress.String()+out.String())
	var f found
	require.NoError(t, json.Unmarshal(out.Bytes(), &f))
	assert.Equal(t, found{"cases/one", clientModule, "", "v1.2.0", "v1.1.0", true, []string{"v1.0.0", "v1.1.0", "v1.2.0", "v1.3.0"}, nil}, f)
}

func TestBisectGoesAroundWhatItCannotRun(t *testing.T) {
	tier.Harness(t)
	cases(t)
	var out, progress bytes.Buffer
	code := Main([]string{"bisect", "-case", "one", "-client", clientModule, "-bad", "v1.0.0", "-good", "v1.3.0",
		"-versions", "v1.1.0,v1.1.1,v1.1.2"}, &out, &progress)
	require.Equal(t, results.ExitOK, code, progress.String()+out.String())
	assert.Contains(t, out.String(), "v1.3.0 is the first release that fixes it, of v1.0.0, v1.1.0, v1.1.1, v1.1.2, v1.3.0; v1.1.0 still fails")
	assert.Contains(t, out.String(), "these releases could not be tested: v1.1.1, v1.1.2")
}

func TestBisectBelievesNeitherEnd(t *testing.T) {
	tier.Harness(t)
	cases(t)
	var out, progress bytes.Buffer
	code := Main([]string{"bisect", "-case", "one", "-client", clientModule, "-bad", "v1.3.0", "-good", "v1.2.0",
		"-versions", "v1.2.0"}, &out, &progress)
	require.Equal(t, results.ExitEnvironment, code)
	assert.Contains(t, progress.String(), "v1.3.0 was given as bad, but the case recovers with it")
}

func TestControlsRunWhatIsListed(t *testing.T) {
	cases(t)
	var out, progress bytes.Buffer
	t.Setenv("GITHUB_STEP_SUMMARY", "summary.md")
	require.Equal(t, results.ExitOK, Main([]string{"controls", "-json", "-markdown", "out.md", "-html", "out.html", "-junit", "out.xml"}, &out, &progress), progress.String())
	var all results.Controls
	require.NoError(t, json.Unmarshal(out.Bytes(), &all))
	require.Len(t, all, 2)
	for _, c := range all {
		assert.Equal(t, results.AsListed, c.Outcome, c)
	}
	for file, want := range map[string]string{
		"out.md": "| as listed | cases/one | client v1.1.0 | failing |", "summary.md": "### 2 of 2 combinations are as listed",
		"out.html": "<title>2 of 2 combinations are as listed: ", "out.xml": `<testcase name="client v1.1.0 is listed as failing" classname="cases/one"`,
	} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.Contains(t, string(text), want, file)
	}
	progress.Reset()
	require.Equal(t, exitUsage, Main([]string{"controls", "-junit", "none/out.xml"}, &out, &progress))
	assert.Contains(t, progress.String(), "--junit: open none/out.xml")
}

func TestControlsNoteWhatTheySawRed(t *testing.T) {
	cases(t)
	require.NoError(t, os.WriteFile("record.json", []byte(`[{"case":"cases/other","date":"2026-01-31","commit":"abc"}]`), 0o600))
	var out, progress bytes.Buffer
	require.Equal(t, results.ExitOK, Main([]string{"controls", "-record", "record.json"}, &out, &progress), progress.String())
	record, err := trackrecord.Read("record.json")
	require.NoError(t, err)
	require.Len(t, record, 2)
	assert.Equal(t, "cases/other", record[1].Case)
	assert.Equal(t, trackrecord.Sighting{
		Case: "cases/one", Client: clientModule, ClientVersion: "v1.1.0",
		Date: time.Now().UTC().Format(time.DateOnly), Commit: record[0].Commit, Symptom: "dead",
	}, record[0])
	assert.NotEmpty(t, record[0].Commit)

	require.NoError(t, os.WriteFile("record.json", []byte("no record"), 0o600))
	progress.Reset()
	require.Equal(t, exitUsage, Main([]string{"controls", "-record", "record.json"}, &out, &progress))
	assert.Contains(t, progress.String(), "read the track record record.json")
	assert.NotContains(t, progress.String(), "TestCase", "nothing ran for it")
}

func TestListNamesTheCases(t *testing.T) {
	cases(t)
	var out, progress bytes.Buffer
	require.Equal(t, results.ExitOK, Main([]string{"list", "-markdown"}, &out, &progress), progress.String())
	assert.Contains(t, out.String(), "| cases/one | it comes back | client v1.1.0 | client v1.2.0 |")
	assert.Equal(t, results.ExitNothingRan, Main([]string{"list", "-case", "nothing"}, &out, &progress))
	assert.Equal(t, exitUsage, Main([]string{"run", "-client", "example.com/other=v1.0.0"}, &out, &progress))
	assert.Contains(t, progress.String(), "no case here is about example.com/other")
}

func TestRunTakesSeveralVersions(t *testing.T) {
	tier.Harness(t)
	cases(t)
	var out, progress bytes.Buffer
	code := Main([]string{"run", "-json", "-case", "one", "-client", clientModule + "=v1.1.0,v1.2.0,v9.9.9"}, &out, &progress)
	require.Equal(t, results.ExitFailed, code, progress.String())
	var r results.Report
	require.NoError(t, json.Unmarshal(out.Bytes(), &r))
	require.Len(t, r.Cells, 2)
	assert.EqualValues(t, "not recovered", r.Cells[0].Verdict)
	assert.EqualValues(t, "recovered", r.Cells[1].Verdict)
	require.Len(t, r.Environment, 1)
	assert.Contains(t, r.Environment[0].Output, "v9.9.9")
}

// A new major version has a different import path, so it is a different module.
func TestCompareSaysWhatBecameOfAClientThatMoved(t *testing.T) {
	tier.Harness(t)
	cases(t)
	scripted(t, healing)
	served := filepath.Join(strings.TrimPrefix(os.Getenv("GOPROXY"), "file://"), "example.com/client/v2/@v")
	require.NoError(t, os.MkdirAll(served, 0o755))
	for file, text := range map[string]string{
		served + "/list": "v2.0.0\n", served + "/v2.0.0.info": `{"Version":"v2.0.0"}`,
		served + "/v2.0.0.mod": "module example.com/client/v2\n\ngo 1.27\n",
		"moved.mod":            "module x\n\ngo 1.27\n\nrequire example.com/client/v2 v2.0.0\n", "gone.mod": "module x\n\ngo 1.27\n",
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	result := decision(t, results.ExitEnvironment, "-base", "go.mod", "-head", "moved.mod")
	require.Len(t, result.Untested, 1)
	u := result.Untested[0]
	assert.Equal(t, []string{clientModule + "/v2", clientModule + " v1.2.0", "v2.0.0"}, []string{u.Module, u.Base, u.Head})
	_, words := says(t, results.ExitNothingRan, "compare", "-base", "go.mod", "-head", "gone.mod")
	assert.Contains(t, words, "example.com/client is not compared (v1.2.0, none)")
}

// decision runs compare, checks its exit code, and returns its result.
func decision(t *testing.T, code int, args ...string) compared {
	t.Helper()
	out, _ := says(t, code, append([]string{"compare", "-json"}, args...)...)
	var result compared
	require.NoError(t, json.Unmarshal([]byte(out), &result))
	return result
}

func TestAddedClientIsTestedOnTheHead(t *testing.T) {
	tier.Harness(t)
	cases(t)
	scripted(t, healing)
	writeFiles(t, map[string]string{"without.mod": "module x\n\ngo 1.27\n"})
	require.Equal(t, gate.Holds, decision(t, results.ExitOK, "-base", "without.mod").Changes[0].Kind)
	require.Equal(t, gate.Environment, decision(t, results.ExitEnvironment, "-base", "without.mod", "-head", "old.mod").Changes[0].Kind)
}

func TestCaseThatDiffersIsRepeatedOnBothSides(t *testing.T) {
	tier.Harness(t)
	cases(t)
	scripted(t, healing)
	change := decision(t, results.ExitFailed, "-base", "go.mod", "-head", "old.mod").Changes[0]
	require.Greater(t, change.HeadRuns.All, 1)
	require.Equal(t, change.HeadRuns.All, change.BaseRuns.All)
}

func TestChangedClientWhoseCasesAllSkipIsNotAllowed(t *testing.T) {
	tier.Harness(t)
	cases(t)
	scripted(t, func(s side) []scriptedTest { return []scriptedTest{healing(s)[0].skipped()} })
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "old.mod").Untested, 1)
}

func TestWithinBlocksAConfirmedRegression(t *testing.T) {
	cases(t)
	scripted(t, healing)
	result := decision(t, results.ExitFailed, "-within", "10m", "-base", "go.mod", "-head", "old.mod")
	require.Equal(t, []int{3, 3}, []int{result.Changes[0].BaseRuns.All, result.Changes[0].HeadRuns.All})
}

func TestWithinEndsATestThatHangs(t *testing.T) {
	cases(t)
	hangs := strings.NewReplacer(`"os"`, `"os"; "os/signal"; "time"`, `t.Attr("budget_ms", "30000")`,
		`signal.Ignore(os.Interrupt); time.Sleep(time.Hour)`)
	writeFiles(t, map[string]string{"x_test.go": hangs.Replace(healsAtTwo)})
	out, _ := says(t, results.ExitEnvironment, "compare", "-within", "3s", "-base", "old.mod")
	require.Contains(t, out, "3s was too short: a decision needs about --within 6m")
	require.NotContains(t, out, "interrupted")
}

func TestInvalidWithinIsRejected(t *testing.T) {
	for _, flags := range [][]string{{"0"}, {"-5m"}, {"25h"}, {"5"}, {"5m", "-reuse"}} {
		_, words := says(t, exitUsage, append([]string{"compare", "-base", "main", "-within"}, flags...)...)
		require.Contains(t, words, "within")
	}
}

func TestRetractedHeadBlocksEvenIfItDoesNotBuild(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	cases(t)
	latest := filepath.Join(strings.TrimPrefix(os.Getenv("GOPROXY"), "file://"), clientModule, "@v", "v1.3.0.mod")
	require.NoError(t, os.WriteFile(latest, []byte("module "+clientModule+"\n\ngo 1.27\n\nretract v1.2.0 // it corrupts offsets\n"), 0o600))
	const reason = "example.com/client v1.2.0: it corrupts offsets"
	out, words := says(t, results.ExitFailed, "compare", "-base", "old.mod")
	require.Contains(t, out, reason)
	require.Contains(t, out, "1 fixed")
	require.Regexp(t, "(?s)"+reason+".*building and running", words)
	_, words = says(t, results.ExitFailed, "compare", "-fail-fast", "-base", "old.mod")
	require.NotContains(t, words, "building and running")
	t.Run("offline", func(t *testing.T) {
		t.Setenv("GOPROXY", "off")
		out, _ := says(t, results.ExitFailed, "compare", "-fail-fast", "-base", "old.mod")
		require.Contains(t, out, reason)
	})
	writeFiles(t, map[string]string{"x_test.go": healsAtTwo + "\nvar _ = client.Missing\n"})
	require.Len(t, decision(t, results.ExitFailed, "-base", "old.mod").Retracted, 1)
}

// racesAtOne is a feature that has a data race with v1.1.0, and a trait that differs in each version.
const racesAtOne = `package cases

import (
	"os"
	"sync"
	"testing"

	"example.com/client"
)

var next int

func balance() {
	if client.Version == "v1.1.0" {
		next++
	}
}

func TestCase(t *testing.T) {
	t.Attr("case", "cases/feature-concurrent-callers/client")
	t.Attr("claim_id", "feature-concurrent-callers")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
	var callers sync.WaitGroup
	callers.Go(balance)
	callers.Go(balance)
	callers.Wait()
	t.Attr("trait", "{\"name\":\"client ID\",\"value\":\""+client.Version+"\"}")
	t.Attr("verdict", "recovered")
}
`

func TestWholeComparisonBlocksARaceThatOnlyTheHeadHasIfThereIsACCompiler(t *testing.T) {
	tier.Harness(t)
	cases(t)
	writeFiles(t, map[string]string{"x_test.go": racesAtOne})
	upgrade := []string{"compare", "-within", "1h", "-base", "go.mod", "-head", "old.mod"}
	t.Setenv("GORACE", "halt_on_error=1 log_path="+t.TempDir()+"/race")
	if new(suite.Suite).CanRace(t.Context()) {
		out, _ := says(t, results.ExitFailed, upgrade...)
		require.Regexp(t, `(?s)regressed: data race: .*pulsarcases.balance \(x_test.go:15\) and .*balance \(x_test.go:15\)`, out)
	}
	t.Setenv("CC", "no-such-compiler")
	runOnce(t)
	out, words := says(t, results.ExitOK, upgrade...)
	require.Contains(t, words, "the race detector did not run: it needs a C compiler")
	require.Contains(t, out, "what changes for you:\n  - client ID: v1.1.0, was v1.2.0\n")
}

func TestWholeComparisonReusesTheVerdictsOfTheBaseOnRequest(t *testing.T) {
	cases(t)
	t.Setenv("BROKERFAULT_CACHE", t.TempDir())
	repositoryIn(t, ".")
	compare := func(more ...string) string {
		out, words := says(t, results.ExitOK, append([]string{"compare", "-base", "old.mod", "-head", "go.mod"}, more...)...)
		require.Contains(t, out, "1 fixed")
		return words
	}
	const ofBase = "with example.com/client v1.1.0"
	listedAs(t, healing)
	require.Contains(t, compare("-reuse"), ofBase)
	again := compare("-reuse")
	require.Contains(t, again, "(--reuse)")
	require.NotContains(t, again, ofBase)

	executeWith(func(_ context.Context, p *comparison.Plan, s *comparison.Side, cases results.Catalogue) *results.Report {
		assert.Empty(t, p.Base.Cache, "it is off by default")
		return script(healing).run(side{Set: s.Set}, cases[0])
	})
	compare()
}
