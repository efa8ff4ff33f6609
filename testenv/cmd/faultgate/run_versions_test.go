package main

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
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
)

// inWorkspace moves the module of cases(t) into a workspace and changes to the module. The case gets the client
// through an unpublished library in the workspace, which requires the given client version.
func inWorkspace(t *testing.T, version string) (root string) {
	t.Helper()
	cases(t)
	module, err := os.Getwd()
	require.NoError(t, err)
	root = t.TempDir()
	require.NoError(t, os.Rename(module, filepath.Join(root, "cases")))
	require.NoError(t, os.Mkdir(filepath.Join(root, "lib"), 0o755))
	for name, text := range map[string]string{
		"go.work":      "go 1.27\n\nuse (\n\t./cases\n\t./lib\n)\n",
		"lib/go.mod":   "module example.com/lib\n\ngo 1.27\n\nrequire example.com/client " + version + "\n",
		"lib/lib.go":   "package lib\n\nimport \"example.com/client\"\n\nconst Version = client.Version\n",
		"cases/go.mod": "module example.com/pulsarcases\n\ngo 1.27\n\nrequire example.com/client v1.0.0\n",
		"cases/x_test.go": strings.ReplaceAll(strings.Replace(healsAtTwo, `"example.com/client"`, `"example.com/lib"`, 1), "client.Version",
			"lib.Version"),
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

// tellsWhatGoesWithIt reports the companion module's version as its reason.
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
		filepath.Join(root, "cases", "go.mod"): "module example.com/pulsarcases\n\ngo 1.27\n\nrequire (\n\texample.com/client " +
			"v1.2.0\n\texample.com/companion v1.2.0\n)\n",
		filepath.Join(root, "cases", "x_test.go"): tellsWhatGoesWithIt,
	} {
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
	out, _ := says(t, results.ExitOK, "run", "-own", "-json", "-client", clientModule+"=v1.1.0")
	require.Contains(t, out, `"client_version": "v1.1.0"`)
	require.Contains(t, out, `"reason": "v1.0.0"`)
}

// filesOf returns the contents of the files under dir.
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
	for name, text := range map[string]string{"go.work": "go 1.27\n\nuse ./other\n",
		"other/go.mod": "module example.com/other\n\ngo 1.27\n"} {
		path := filepath.Join(elsewhere, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	}
	t.Setenv("GOWORK", filepath.Join(elsewhere, "go.work"))
	out, _ := says(t, results.ExitOK, "run", "-json")
	require.Contains(t, out, `"client_version": "v1.2.0"`)

	// Simulate a module cache under the root of a workspace.
	here, err := os.Getwd()
	require.NoError(t, err)
	require.NoError(t, os.Rename(here, filepath.Join(elsewhere, "cache")))
	t.Chdir(filepath.Join(elsewhere, "cache"))
	t.Setenv("GOWORK", "")
	out, _ = says(t, results.ExitOK, "run", "-json")
	require.Contains(t, out, `"client_version": "v1.2.0"`)
}

func TestCompareJudgesWhatTheWorkspaceIsBuiltWith(t *testing.T) {
	runOnce(t)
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

// repositoryIn commits everything in dir to branch main, and returns a function that runs git there.
func repositoryIn(t *testing.T, dir string) (git func(args ...string) string) {
	t.Helper()
	git = func(args ...string) string {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", dir}, args...)...).CombinedOutput()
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
	scripted(t, healing)
	requires := func(version string) {
		t.Helper()
		text := "module example.com/pulsarcases\n\ngo 1.27\n\nrequire example.com/client " + version + "\n"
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

const clientModule = "example.com/client"

// proxy creates a file-based module proxy with these versions of example.com/client, oldest
// first. All but the first have a package named "newer".
func proxy(t *testing.T, versions ...string) {
	t.Helper()
	t.Setenv("GOPROXY", "file://"+filepath.ToSlash(t.TempDir()))
	t.Setenv("GONOSUMDB", "example.com")
	t.Setenv("GOMODCACHE", t.TempDir())
	for i, v := range versions {
		files := map[string]string{"client.go": "package client\n\nconst Version = \"" + v + "\"\n"}
		if i > 0 {
			files["newer/newer.go"] = "package newer\n"
		}
		publish(t, clientModule, v, "", files)
	}
}

// publish adds a release of a module to the proxy of proxy(t).
func publish(t *testing.T, module, version, requires string, files map[string]string) {
	t.Helper()
	at := filepath.Join(strings.TrimPrefix(os.Getenv("GOPROXY"), "file://"), module, "@v")
	require.NoError(t, os.MkdirAll(at, 0o755))
	files["go.mod"] = "module " + module + "\n\ngo 1.27\n" + requires
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, text := range files {
		f, err := z.Create(module + "@" + version + "/" + name)
		require.NoError(t, err)
		_, err = f.Write([]byte(text))
		require.NoError(t, err)
	}
	require.NoError(t, z.Close())
	for ext, text := range map[string]string{
		".info": `{"Version":"` + version + `"}`, ".mod": files["go.mod"], ".zip": b.String(),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(at, version+ext), []byte(text), 0o600))
	}
	list, err := os.OpenFile(filepath.Join(at, "list"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(t, err)
	_, err = list.WriteString(version + "\n")
	require.NoError(t, errors.Join(err, list.Close()))
}

const tellsItsClient = `package cases

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"example.com/client"
)

func TestCase(t *testing.T) {
	t.Attr("case", "cases/one")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Version}}", "example.com/client").Output()
	if err != nil {
		t.Fatal(err, os.Getenv("GOFLAGS"))
	}
	t.Attr("reason", strings.TrimSpace(string(out)))
	t.Attr("verdict", "recovered")
}
`

func TestRunTakesAnotherClientAndLeavesTheCheckoutAsItIs(t *testing.T) {
	tier.Harness(t)
	proxy(t, "v1.0.0", "v1.1.0")
	module(t, tellsItsClient)
	t.Setenv("GOFLAGS", "-modcacherw")
	const gomod = "module example.com/pulsarcases\n\ngo 1.27\n\nrequire example.com/client v1.1.0\n"
	require.NoError(t, os.WriteFile("go.mod", []byte(gomod), 0o600))

	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	sum, err := os.ReadFile("go.sum")
	require.NoError(t, err)

	var out, progress bytes.Buffer
	code := Main([]string{"run", "-json", "-client", clientModule + "=v1.0.0"}, &out, &progress)
	require.Equal(t, results.ExitOK, code, progress.String()+out.String())
	var r results.Report
	require.NoError(t, json.Unmarshal(out.Bytes(), &r))
	require.Len(t, r.Cells, 1)
	assert.Equal(t, "v1.0.0", r.Cells[0].ClientVersion)
	assert.Equal(t, "v1.0.0", r.Cells[0].Reason, "the go command that a test runs sees the same version")
	after, err := os.ReadFile("go.mod")
	require.NoError(t, err)
	assert.Equal(t, gomod, string(after))
	left, err := os.ReadFile("go.sum")
	require.NoError(t, err)
	assert.Equal(t, string(sum), string(left))

	assert.Equal(t, results.ExitEnvironment, Main([]string{"run", "-client", clientModule + "=v9.9.9"}, &out, &progress))
	assert.Contains(t, progress.String(), "v9.9.9")
}

func TestReleaseThatLacksAPackageIsNotRunAsANewerOne(t *testing.T) {
	proxy(t, "v1.0.0", "v1.1.0")
	module(t, strings.Replace(tellsItsClient, `"example.com/client"`, "\"example.com/client\"\n\t_ \"example.com/client/newer\"", 1))
	t.Setenv("GOFLAGS", "-modcacherw")
	const gomod = "module example.com/pulsarcases\n\ngo 1.27\n\nrequire example.com/client v1.1.0\n"
	require.NoError(t, os.WriteFile("go.mod", []byte(gomod), 0o600))
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())

	var out, progress bytes.Buffer
	require.Equal(t, results.ExitEnvironment, Main([]string{"run", "-client", clientModule + "=v1.0.0"}, &out, &progress), out.String())
	assert.Contains(t, progress.String()+out.String(), "v1.0.0 was requested, but the go command selected v1.1.0")
	assert.NotContains(t, out.String(), "recovered")
}

func writeFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o755))
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	}
}

// clientSource returns the source of a patched client that behaves like the given release.
func clientSource(like string) string {
	return "package client\n\nconst Version = \"" + like + " patched\"\n"
}

func TestForksAndDirectoriesAreTested(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	cases(t)
	publish(t, "example.com/fork", "v1.9.0", "", map[string]string{"client.go": clientSource("v1.1.0")})
	const replaces = "module x\n\ngo 1.27\n\nrequire example.com/client v1.2.0\n\nreplace example.com/client => "
	writeFiles(t, map[string]string{
		"my client/go.mod": "module " + clientModule + "\n", "my client/client.go": clientSource("v1.1.0"),
		"fork.mod": replaces + "example.com/fork v1.9.0\n", "dir.mod": replaces + "\"./my client\"\n",
	})
	dir := filepath.Join(workingDirectory(t), "my client")
	require.Equal(t, gate.Fixed, decision(t, results.ExitOK, "-base", "fork.mod").Changes[0].Kind)
	require.Equal(t, dir, decision(t, results.ExitFailed, "-base", "go.mod", "-head", "dir.mod").Changes[0].Head.ClientVersion)
	for _, source := range []string{"./my client", "example.com/fork@v1.9.0"} {
		out, _ := says(t, results.ExitFailed, "run", "-json", "-client", clientModule+"="+source)
		require.Contains(t, out, `"verdict": "not recovered"`)
	}
	for _, source := range []string{"./missing", "example.com/fork@", "@v1.0.0"} {
		_, words := says(t, exitUsage, "run", "-client", clientModule+"="+source)
		require.NotContains(t, words, "build")
	}
}

func TestChangeInTheRepositoryOfAClientIsTested(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	cases(t)
	dir := t.TempDir()
	writeFiles(t, map[string]string{
		dir + "/go.mod": "module " + clientModule + "\n\ngo 1.27\n", dir + "/client.go": clientSource("v1.2.0"),
		dir + "/.gitattributes": "* export-ignore\n",
	})
	git := repositoryIn(t, dir)
	require.Empty(t, decision(t, results.ExitOK, "-base", "main", "-head", dir).Changes)
	writeFiles(t, map[string]string{dir + "/client.go": clientSource("v1.1.0")})
	result := decision(t, results.ExitFailed, "-base", "main", "-head", dir)
	require.Contains(t, result.Changes[0].Base.ClientVersion, git("rev-parse", "--short=12", "main"))
	require.Equal(t, "M client.go", git("status", "--porcelain"))
}

func TestDirectoryWhoseBaseIsUnknownIsNotAllowed(t *testing.T) {
	tier.Harness(t)
	cases(t)
	scripted(t, healing)
	client, dir := t.TempDir(), t.TempDir()
	writeFiles(t, map[string]string{
		client + "/go.mod": "module " + clientModule + "\n",
		dir + "/go.mod": "module x\n\ngo 1.27\n\nrequire example.com/client v1.2.0\n\n" +
			"replace example.com/client => \"" + client + "\"\n",
	})
	repositoryIn(t, dir)
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "main", "-head", dir).Untested, 1)
}

func TestChangeOfAWrapperIsTested(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	for name, of := range map[string]struct{ wrapper, requires string }{
		"a module beside the tests": {"example.com/orders", "require example.com/orders v0.0.0\nreplace example.com/orders => ./wrapper"},
		"a package of the module":   {"example.com/pulsarcases/wrapper", ""},
	} {
		t.Run(name, func(t *testing.T) {
			wraps(t, of.wrapper, of.wrapper, of.requires)
			git := repositoryIn(t, ".")
			git("switch", "-q", "-c", "change")
			writeFiles(t, map[string]string{"README.md": "text"})
			git("add", "-A")
			require.Empty(t, decision(t, results.ExitOK, "-own", "-base", "main").Changes, "no test uses a document")

			writeFiles(t, map[string]string{"wrapper/wrapper.go": "package wrapper\n\nimport _ \"" + driverModule +
				"\"\n\nconst Version = \"v1.1.0\"\n"})
			require.Equal(t, gate.Regressed, decision(t, results.ExitFailed, "-own", "-base", "main").Changes[0].Kind)

			git("commit", "-qam", "bug")
			git("switch", "-q", "main")
			require.Equal(t, gate.Regressed, decision(t, results.ExitFailed, "-own", "-base", "main", "-head", "change").Changes[0].Kind)

			writeFiles(t, map[string]string{"y_test.go": strings.NewReplacer("TestCase", "TestNew", "cases/one",
				"cases/two").Replace(filesOf(t, ".")["x_test.go"])})
			result := decision(t, results.ExitOK, "-own", "-base", "main")
			require.Equal(t, []gate.Kind{gate.Unchanged, gate.Holds}, []gate.Kind{result.Changes[0].Kind, result.Changes[1].Kind},
				"the base lacks the new case")
		})
	}
}

// A module "harness" stands for brokerfault, and raises each dependency of the client to v1.2.0. The case fails with
// v1.0.0 of the codec.
func TestOwnTestsHaveTheClientsDependenciesOfTheService(t *testing.T) {
	tier.Harness(t)
	proxy(t)
	t.Setenv("GOFLAGS", "-modcacherw")
	requiring := func(version string, names ...string) (gomod string) {
		for _, name := range names {
			gomod += "\nrequire example.com/" + name + " " + version + "\n"
		}
		return gomod
	}
	release := func(name, version, gomod, code string) {
		publish(t, "example.com/"+name, version, gomod, map[string]string{"a.go": "package " + name + "\n" + code})
	}
	release("codec", "v1.0.0", "", `const Works = false`)
	release("codec", "v1.1.0", "", `const Works = true`)
	release("codec", "v1.2.0", "", `const Works = true`)
	// The harness needs hash.New and text/width from v1.2.0. The old sum module does not build with the new hash.
	release("hash", "v1.0.0", "", `const Old = 1`)
	release("hash", "v1.2.0", "", `const New = 1`)
	release("sum", "v1.0.0", requiring("v1.0.0", "hash"), `import "example.com/hash"; const _ = hash.Old`)
	release("sum", "v1.2.0", "", "")
	release("text", "v1.0.0", "", "")
	publish(t, "example.com/text", "v1.2.0", "", map[string]string{"a.go": "package text", "width/a.go": "package width"})
	release("harness", "v1.0.0", requiring("v1.2.0", "codec", "hash", "sum", "text"),
		`import (_ "example.com/codec"; "example.com/hash"; _ "example.com/text/width"); const _ = hash.New`)
	for _, version := range []string{"v1.0.0", "v1.1.0"} {
		release("client", version, requiring(version, "codec")+requiring("v1.0.0", "hash", "sum", "text"),
			`import ("example.com/codec"; _ "example.com/hash"; _ "example.com/sum"; _ "example.com/text")
			const Version, Works = "`+version+`", codec.Works`)
	}
	service := newRemote(t)
	service.commit("orders.go", `package orders; import "example.com/client"; func KeepsRecords() bool { return client.Works }`)
	service.commit("go.mod", "module example.com/orders\n\ngo 1.27\n"+requiring("v1.0.0", "client"))
	service.goCommand("mod", "tidy")
	service.commit("brokertests/orders_test.go", ordersCase)
	service.commit("brokertests/harness/a_test.go", `package harness; import _ "example.com/harness"`)
	service.commit("brokertests/go.mod", "module example.com/orders/brokertests\n\ngo 1.27\n"+requiring("v1.0.0", "harness"))
	tests := remote{t, filepath.Join(service.dir, "brokertests")}
	t.Chdir(tests.dir)
	namesTheRest := func(stderr string) {
		t.Helper()
		for _, name := range []string{"hash", "sum", "text"} {
			assert.Contains(t, stderr, "example.com/"+name+" is v1.2.0 in the tests, which do not build with v1.0.0")
		}
		assert.Equal(t, 3, strings.Count(stderr, "not tested as shipped"), stderr)
	}

	_, stderr := says(t, results.ExitOK, "pin")
	namesTheRest(stderr)
	assert.Contains(t, tests.goCommand("list", "-m", "example.com/codec"), "=> example.com/codec v1.0.0")
	tests.goCommand("list", "-test", "-export", "./...")
	_, stderr = says(t, results.ExitFailed, "run", "-own")
	namesTheRest(stderr)
	says(t, results.ExitOK, "run", "-own", "-client", clientModule+"=v1.1.0")
	_, stderr = says(t, results.ExitOK, "run", "-own", "-dependency", "example.com/codec=v1.1.0")
	assert.NotContains(t, stderr, "not tested as shipped", "a passing run repeats nothing that needs no action")

	service.goCommand("get", "example.com/codec@v1.2.0")
	says(t, results.ExitOK, "run", "-own") // The pin is out of date.
	out, _ := says(t, results.ExitOK, "pin")
	assert.Contains(t, out, "  - replace example.com/codec =>")
	assert.NotContains(t, out, "+ replace example.com/codec")
	assert.NotContains(t, tests.goCommand("list", "-m", "example.com/codec"), "=> example.com/codec")

	// An unrelated compile error must not change the selected versions.
	require.NoError(t, os.Mkdir("draft", 0o755))
	require.NoError(t, os.WriteFile("draft/a.go", []byte(`package draft; import "example.com/codec"; const _ = codec.Typo`), 0o600))
	_, stderr = says(t, results.ExitFailed, "run", "-own", "-at", "HEAD", "-case", "orders")
	namesTheRest(stderr)
}
