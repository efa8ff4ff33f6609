package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// inWorkspace puts the module of cases(t) into a workspace with a library that no proxy has,
// requires the client in this version and is what the case gets it from. It enters the module.
func inWorkspace(t *testing.T, version string) (root string) {
	t.Helper()
	cases(t)
	module, err := os.Getwd()
	require.NoError(t, err)
	root = t.TempDir()
	require.NoError(t, os.Rename(module, filepath.Join(root, "cases")))
	require.NoError(t, os.Mkdir(filepath.Join(root, "lib"), 0o755))
	for name, text := range map[string]string{
		"go.work":         "go 1.26\n\nuse (\n\t./cases\n\t./lib\n)\n",
		"lib/go.mod":      "module example.com/lib\n\ngo 1.26\n\nrequire example.com/client " + version + "\n",
		"lib/lib.go":      "package lib\n\nimport \"example.com/client\"\n\nconst Version = client.Version\n",
		"cases/go.mod":    "module example.com/pulsarcases\n\ngo 1.26\n\nrequire example.com/client v1.0.0\n",
		"cases/x_test.go": strings.ReplaceAll(strings.Replace(healsAtTwo, `"example.com/client"`, `"example.com/lib"`, 1), "client.Version", "lib.Version"),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
	}
	t.Setenv("GOWORK", "")
	t.Chdir(filepath.Join(root, "cases"))
	return root
}

func TestClientOfAWorkspaceCanBeAnyRelease(t *testing.T) {
	tier.Harness(t)
	root := inWorkspace(t, "v1.2.0")
	require.NoError(t, exec.CommandContext(t.Context(), "go", "test", "-run=^$", ".").Run()) // writes go.work.sum
	before := filesOf(t, root)
	out, _ := says(t, results.ExitOK, "run", "-own", "-json")
	require.Contains(t, out, `"client_version": "v1.2.0"`, "the library's requirement counts")
	out, _ = says(t, results.ExitFailed, "run", "-own", "-json", "-client", clientModule+"=v1.1.0,v1.3.0")
	require.Contains(t, out, `"client_version": "v1.1.0"`)
	require.Contains(t, out, `"client_version": "v1.3.0"`)
	_, words := says(t, results.ExitEnvironment, "run", "-own", "-client", clientModule+"=v9.9.9")
	require.Contains(t, words, "v9.9.9")

	out, _ = says(t, results.ExitOK, "controls", "-own")
	require.Contains(t, out, "client v1.1.0 │ failing ")
	out, _ = says(t, results.ExitOK, "bisect", "-own", "-case", "one", "-client", clientModule, "-bad", "v1.0.0", "-good", "v1.3.0")
	require.Contains(t, out, "v1.2.0 is the first release that fixes it")
	out, _ = says(t, results.ExitOK, "plan", "-own", "-shards", "1", "-client", clientModule+"=v1.1.0")
	require.Contains(t, out, clientModule+"=v1.1.0")
	require.Contains(t, out, `"args":"-own -packages `, "run finds the cases with them")
	runs := fakeTools(t)
	_, _ = fetched(t, results.ExitOK, "-own", "-client", clientModule+"=v1.1.0", "-broker", "pulsar=3.0.2")
	require.Equal(t, 1, runs())
	require.Equal(t, before, filesOf(t, root), "the checkout is only read")
}

// tellsWhatGoesWithIt has the version of the companion as its reason.
const tellsWhatGoesWithIt = `package cases

import (
	"os/exec"
	"strings"
	"testing"

	"example.com/lib"
)

func TestCase(t *testing.T) {
	t.Attr("case", "cases/one")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", lib.Version)
	out, err := exec.Command("go", "list", "-m", "-f", "{{with .Replace}}{{.Version}}{{end}}", "example.com/companion").Output()
	if err != nil {
		t.Fatal(err)
	}
	t.Attr("reason", strings.TrimSpace(string(out)))
	t.Attr("verdict", "recovered")
}
`

// An older client may not compile with a module that was made for a newer one.
func TestCompanionOfAnOlderClientIsOlderInAWorkspaceToo(t *testing.T) {
	tier.Harness(t)
	root := inWorkspace(t, "v1.2.0")
	for _, v := range []string{"v1.0.0", "v1.2.0"} {
		publish(t, "example.com/companion", v, "\nrequire example.com/client "+v+"\n", map[string]string{})
	}
	for name, text := range map[string]string{
		filepath.Join(root, "cases", "go.mod"):    "module example.com/pulsarcases\n\ngo 1.26\n\nrequire (\n\texample.com/client v1.2.0\n\texample.com/companion v1.2.0\n)\n",
		filepath.Join(root, "cases", "x_test.go"): tellsWhatGoesWithIt,
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	out, _ := says(t, results.ExitOK, "run", "-own", "-json", "-client", clientModule+"=v1.1.0")
	require.Contains(t, out, `"client_version": "v1.1.0"`)
	require.Contains(t, out, `"reason": "v1.0.0"`)
}

// filesOf are the texts of the files below a directory.
func filesOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		all[path] = string(text)
		return err
	}))
	return all
}

func TestWorkspaceThatLeavesTheSuiteOutIsLeftOut(t *testing.T) {
	tier.Harness(t)
	cases(t)
	elsewhere := t.TempDir()
	for name, text := range map[string]string{"go.work": "go 1.26\n\nuse ./other\n", "other/go.mod": "module example.com/other\n\ngo 1.26\n"} {
		path := filepath.Join(elsewhere, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	t.Setenv("GOWORK", filepath.Join(elsewhere, "go.work"))
	out, _ := says(t, results.ExitOK, "run", "-json")
	require.Contains(t, out, `"client_version": "v1.2.0"`)

	// As a module cache below the root of a workspace.
	here, err := os.Getwd()
	require.NoError(t, err)
	require.NoError(t, os.Rename(here, filepath.Join(elsewhere, "cache")))
	t.Chdir(filepath.Join(elsewhere, "cache"))
	t.Setenv("GOWORK", "")
	out, _ = says(t, results.ExitOK, "run", "-json")
	require.Contains(t, out, `"client_version": "v1.2.0"`)
}

func TestCompareJudgesWhatTheWorkspaceIsBuiltWith(t *testing.T) {
	tier.Harness(t)
	root := inWorkspace(t, "v1.2.0")
	git := repositoryIn(t, root)
	left := git("rev-parse", "HEAD")
	git("switch", "-q", "-c", "bump")
	lib := filepath.Join(root, "lib", "go.mod")
	text, err := os.ReadFile(lib)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(lib, []byte(strings.Replace(string(text), "v1.2.0", "v1.1.0", 1)), 0o600))

	// Only the library's go.mod differs.
	out, words := says(t, results.ExitFailed, "compare", "-own", "-json", "-markdown", "../out.md", "-base", "main")
	var c gate.Comparison
	require.NoError(t, json.Unmarshal([]byte(out), &c))
	require.Equal(t, gate.Regressed, c.Changes[0].Kind)
	require.Contains(t, out, `"base_commit": "`+left+`"`)
	require.Contains(t, out, `"base_branch": "main"`)
	origin := "the base is commit " + left + ", at which the change left main"
	require.Contains(t, words, origin)
	markdown, err := os.ReadFile("../out.md")
	require.NoError(t, err)
	require.Contains(t, string(markdown), origin)
}

// repositoryIn commits all that is in a directory to a branch main, and returns git there.
func repositoryIn(t *testing.T, dir string) (git func(args ...string) string) {
	t.Helper()
	git = func(args ...string) string {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", dir, "-c", "user.name=a", "-c", "user.email=a@example.com"}, args...)...).CombinedOutput()
		require.NoError(t, err, string(out))
		return strings.TrimSpace(string(out))
	}
	git("init", "-q", "-b", "main")
	git("add", "-A")
	git("commit", "-q", "-m", "begin")
	return git
}

func TestCompareLeavesOutWhatCameToTheBranchSince(t *testing.T) {
	tier.Harness(t)
	cases(t)
	requires := func(version string) {
		t.Helper()
		text := "module example.com/pulsarcases\n\ngo 1.26\n\nrequire example.com/client " + version + "\n"
		require.NoError(t, os.WriteFile("go.mod", []byte(text), 0o600))
		require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	}
	requires("v1.1.0")
	git := repositoryIn(t, ".")
	git("branch", "feature")
	requires("v1.2.0")
	git("commit", "-q", "-a", "-m", "v1.2.0")
	newest := git("rev-parse", "HEAD")
	git("switch", "-q", "feature")
	out, _ := says(t, results.ExitOK, "compare", "-base", "main")
	require.Contains(t, out, "allow: both have the same versions of the clients under test: example.com/client v1.1.0")
	_, _ = says(t, results.ExitFailed, "compare", "-base", newest)
}
