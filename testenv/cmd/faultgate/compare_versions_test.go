package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// The tests require a newer client than the service has, as testenv does.
func TestModuleOfTestsComparesTheVersionsOfItsService(t *testing.T) {
	runOnce(t)
	cases(t)
	git := func(args ...string) {
		out, err := exec.CommandContext(t.Context(), "git", args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	service := func(version string) {
		text := "module example.com/orders\n\ngo 1.27\n\nrequire example.com/client " + version + "\n"
		require.NoError(t, os.WriteFile("go.mod", []byte(text), 0o600))
	}
	test, err := os.ReadFile("x_test.go")
	require.NoError(t, err)
	elsewhere := t.TempDir() // in no repository
	require.NoError(t, os.WriteFile(filepath.Join(elsewhere, "go.mod"), []byte("module example.com/elsewhere\n"), 0o600))
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("orders.go", []byte("package orders\n\nimport _ \"example.com/client\"\n"), 0o600))
	require.NoError(t, os.Mkdir("brokertests", 0o755))
	require.NoError(t, os.WriteFile(filepath.Join("brokertests", "x_test.go"), test, 0o600))
	require.NoError(t,
		os.WriteFile(filepath.Join("brokertests", "orders_test.go"), []byte("package cases\n\nimport _ \"example.com/orders\"\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join("brokertests", "go.mod"), []byte("module example.com/orders/brokertests\n\ngo 1.27\n\n"+
		"require example.com/client v1.2.0\nrequire example.com/orders v0.0.0\n"+
		"replace example.com/elsewhere => \""+elsewhere+"\"\nreplace "+
		"example.com/missing => ../missing\nreplace example.com/orders => ..\n"), 0o600))
	service("v1.2.0")
	t.Chdir("brokertests")
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	git("init", "-q", "-b", "main", "..")
	git("add", "-A", "..")
	git("commit", "-q", "-m", "v1.2.0")

	t.Chdir("..")
	service("v1.1.0")
	t.Chdir("brokertests")
	out, words := says(t, results.ExitFailed, "compare", "-own", "-base", "HEAD")
	require.Contains(t, out, "block: client v1.2.0 → v1.1.0")
	require.Regexp(t, "those of the service in .*"+regexp.QuoteMeta(filepath.Dir(workingDirectory(t))), words)

	out, _ = says(t, results.ExitFailed, "run", "-own", "-json")
	require.Contains(t, out, `"client_version": "v1.1.0"`)
	says(t, results.ExitOK, "run", "-own", "-client", "example.com/client=v1.2.0")

	// The service is upgraded beyond the tests' go.mod, which is not tidy any more.
	t.Chdir("..")
	service("v1.3.0")
	t.Chdir("brokertests")
	require.Equal(t, clientModule+" v1.3.0", decision(t, results.ExitOK, "-own", "-base", "HEAD").Head)
	t.Chdir("..")
	service("v1.1.0")
	t.Chdir("brokertests")

	// A program is built with the versions in its own go.mod.
	require.NoError(t, os.Mkdir("cmd", 0o755))
	require.NoError(t, os.WriteFile(filepath.Join("cmd", "main.go"), []byte("package main\n\nfunc main() {}\n"), 0o600))
	out, _ = says(t, results.ExitOK, "compare", "-own", "-base", "HEAD")
	require.Contains(t, out, "allow: main.go\n")
}

func workingDirectory(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	require.NoError(t, err)
	return dir
}

// The branch that adds the tests module changes no client, unless it also changes the service's go.mod.
func TestNewModuleOfTestsTakesTheVersionsOfTheBaseFromItsService(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	cases(t)
	publish(t, driverModule, "v1.0.0", "", map[string]string{"driver.go": "package driver\n"})
	t.Chdir(t.TempDir())
	service := func(version string) string {
		return "module example.com/orders\n\ngo 1.27\n\nrequire example.com/client " + version + "\nrequire " + driverModule + " v1.0.0\n"
	}
	writeFiles(t, map[string]string{
		"go.mod":    service("v1.2.0"),
		"orders.go": "package orders\n\nimport _ \"example.com/client\"\nimport _ \"" + driverModule + "\"\n",
	})
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	git := repositoryIn(t, ".")

	require.NoError(t, os.Mkdir("brokertests", 0o755))
	t.Chdir("brokertests")
	writeFiles(t, map[string]string{
		"go.mod": "module example.com/orders/brokertests\n\ngo 1.27\n\nrequire example.com/orders v0.0.0\nreplace " +
			"example.com/orders => ..\n",
		"x_test.go":      healsAtTwo,
		"orders_test.go": "package cases\n\nimport _ \"example.com/orders\"\n",
	})
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	git("add", "-A")

	// No test covers the driver, but the driver is unchanged, so the gate can still decide.
	out, _ := says(t, results.ExitOK, "compare", "-own", "-base", "HEAD")
	require.Contains(t, out, "allow: your code\n")

	writeFiles(t, map[string]string{"../go.mod": service("v1.1.0")})
	out, _ = says(t, results.ExitEnvironment, "compare", "-own", "-base", "HEAD")
	require.Contains(t, out, "undecided: client v1.2.0 → v1.1.0, your code\n")
	require.Contains(t, out, "cases/one: failing without a base: lost")
	require.Contains(t, out, "it must pass, because there is nothing to compare it with")
}

func TestUpgradeOfAnotherModuleIsAnsweredWithoutABuild(t *testing.T) {
	runOnce(t)
	cases(t)
	const other, companion, added = "example.com/kafka-other", "example.com/client/kafka-admin", "example.com/pulsar-added"
	publish(t, added, "v1.0.0", "", map[string]string{"added.go": "package added\n"})
	for file, version := range map[string]string{"before.mod": "v1.0.0", "after.mod": "v1.1.0"} {
		publish(t, other, version, "", map[string]string{"other.go": "package other\n"})
		publish(t, companion, version, "", map[string]string{"admin.go": "package admin\n"})
		text := "module example.com/pulsarcases\n\ngo 1.27\n\nrequire example.com/client v1.2.0\nrequire " + other + " " + version +
			"\nrequire " + companion + " " + version + "\n"
		if file == "after.mod" {
			text += "\nrequire " + added + " v1.0.0 // indirect\n"
		}
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	out, words := says(t, results.ExitEnvironment, "compare", "-base", "before.mod", "-head", "after.mod", "-markdown", "out.md", "-html",
		"out.html", "-junit", "out.xml")
	files := filesOf(t, ".")
	for _, result := range []string{out, files["out.md"], files["out.html"], files["out.xml"]} {
		require.Contains(t, result, other)
		require.Contains(t, result, added)
		require.NotContains(t, result, "allow:")
	}
	require.NotContains(t, words, "building the tests")

	const ignore = "-ignore=example.com/kafka-*," + added
	out, words = says(t, results.ExitOK, "compare", "-base", "before.mod", "-head", "after.mod", ignore, "-markdown", "out.md", "-html",
		"out.html")
	require.Contains(t, out, "allow: both have the same versions of the clients under test: example.com/client v1.2.0")
	files = filesOf(t, ".")
	for _, result := range []string{words, files["out.md"], files["out.html"]} {
		require.Contains(t, result, other+" is not compared (v1.0.0, v1.1.0)")
		require.Contains(t, result, added+" is not compared (none, v1.0.0)")
		require.Contains(t, result, companion+" is not compared")
	}
	for _, result := range []string{out, files["out.html"]} {
		require.Contains(t, result, "-ignore "+added+": the untested change of "+added+" none to v1.0.0")
	}
	require.NotContains(t, words, "building the tests")

	for file, version := range map[string]string{"before.mod": "v1.0.0", "after.mod": "v1.1.0"} {
		require.NoError(t, os.WriteFile("only-"+file, []byte("module x\n\ngo 1.27\n\nrequire "+other+" "+version+"\n"), 0o600))
	}
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "only-before.mod", "-head", "only-after.mod").Untested, 1,
		"where nothing else is compared")
	require.Len(t, decision(t, results.ExitOK, "-base", "only-before.mod", "-head", "only-after.mod", ignore).Notes, 1)
	only := []string{"compare", "-base", "only-before.mod", "-head", "only-after.mod", "-ignore"}
	says(t, results.ExitOK, append(only, other+"@v1.1.0")...)
	out, _ = says(t, results.ExitEnvironment, append(only, other+"@v1.0.0")...)
	require.Contains(t, out, "accept the change with -ignore "+other+"@v1.1.0")
	require.Contains(t, out, "-ignore "+other+"@v1.0.0: nothing")
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "old.mod", "-head", "before.mod").Untested, 1,
		"beside a client that passes")
	_, words = says(t, results.ExitNothingRan, "compare", "-base", "before.mod", "-head", "after.mod", ignore, "-case", "cases/nosuch")
	require.Contains(t, words, "building the tests", "only the cases tell whether one has that name")
}

func TestUnreadableModFileIsReportedBeforeAnythingIsBuilt(t *testing.T) {
	cases(t)
	require.NoError(t, os.WriteFile("missing.mod", []byte("module x\n\ngo 1.27\n\nrequire example.com/client v1.99.0\n"), 0o600))
	_, words := says(t, results.ExitEnvironment, "compare", "-base", "go.mod", "-head", "missing.mod")
	require.Contains(t, words, "v1.99.0")
	require.NotContains(t, words, "building the tests")
}

func TestForkThatStaysIsAllowed(t *testing.T) {
	cases(t)
	publish(t, "example.com/fork", "v1.0.0", "", map[string]string{"client.go": "package client\n"})
	publish(t, "example.com/fork", "v1.1.0", "", map[string]string{"client.go": "package client\n"})
	for file, version := range map[string]string{"old.mod": "v1.0.0", "same.mod": "v1.0.0", "new.mod": "v1.1.0"} {
		text := "module example.com/pulsarcases\n\ngo 1.27\n\nrequire example.com/client v1.2.0\n\nreplace example.com/client => " +
			"example.com/fork " + version + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	out, words := says(t, results.ExitOK, "compare", "-base", "old.mod", "-head", "same.mod")
	require.Contains(t, out, "allow: both have the same versions of the clients under test: example.com/client example.com/fork@v1.0.0")
	require.NotContains(t, words, "building the tests")
	result := decision(t, results.ExitEnvironment, "-base", "old.mod", "-head", "new.mod")
	require.Contains(t, result.Untested[0].Reason, "undefined: client.Version", "a fork that changes is built")
}

// If the source did not name a client, its upgrade would be allowed without a run.
func TestSourceNamesTheClientsOfAllCases(t *testing.T) {
	// The client of a case that begins with testenv.Begin is listed as its own package, which has no upgrades.
	clients := slices.DeleteFunc(builtinCases(t).Clients(), pins.IsBrokerfault)
	s := suite.Suite{Dir: root, Packages: []string{"./..."}}
	inSource, parts := s.ClientsInSource(t.Context())
	require.Equal(t, clients, inSource)
	require.Equal(t, []string{"github.com/twmb/franz-go/pkg/kmsg"}, parts["github.com/twmb/franz-go"])
}

// For each client, only the packages named after its broker are built.
func TestCasesOfALibraryAreInPackagesNamedAfterItsBroker(t *testing.T) {
	for _, e := range builtinCases(t) {
		for _, client := range slices.DeleteFunc(results.Catalogue{e}.Clients(), pins.IsBrokerfault) {
			lib, known := library.Of(client)
			require.True(t, known, e.Case)
			require.Regexp(t, "^"+lib.Broker, path.Base(e.Package), e.Case)
		}
	}
}

// The cases' module has newer versions than either side, as the harness has.
func TestModulesThatTheClientImportsAreComparedOrNamed(t *testing.T) {
	runOnce(t)
	proxy(t)
	const codec, hash, unrelated = "example.com/codec", "example.com/hash", "example.com/unrelated"
	for _, v := range []string{"v1.1.0", "v1.2.0", "v1.3.0"} {
		publish(t, codec, v, "", map[string]string{"codec.go": "package codec\n\nconst Version = \"" + v + "\"\n"})
		publish(t, hash, v, "", map[string]string{"hash.go": "package hash\n\nconst Since" + strings.ReplaceAll(v, ".", "") + " = 1\n"})
		publish(t, unrelated, v, "", map[string]string{"unrelated.go": "package unrelated\n"})
	}
	publish(t, clientModule, "v1.0.0", "\nrequire "+codec+" v1.1.0\nrequire "+hash+" v1.1.0\n", map[string]string{
		"client.go": "package client\n\nimport (\"" + codec + "\"; _ \"" + hash +
			"\")\n\nconst Version, Codec = \"v1.0.0\", codec.Version\n",
	})
	module(t, strings.NewReplacer("client.Version <", "client.Codec <", "\n)\n",
		"\n\t\""+hash+"\"\n)\n\nconst _ = hash.Sincev130\n").Replace(healsAtTwo))
	t.Setenv("GOFLAGS", "-modcacherw")
	gomod := func(file, codecVersion, hashVersion string) string {
		text := "module example.com/pulsarcases\n\ngo 1.27\n\nrequire example.com/client v1.0.0\nrequire " + codec + " " + codecVersion +
			"\nrequire " + hash + " " + hashVersion + "\nrequire " + unrelated + " " + codecVersion + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		return file
	}
	gomod("go.mod", "v1.3.0", "v1.3.0")
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
	base := gomod("base.mod", "v1.2.0", "v1.1.0")

	result := decision(t, results.ExitFailed, "-base", base, "-head", gomod("head.mod", "v1.1.0", "v1.2.0"))
	require.Equal(t, clientModule+" v1.0.0, "+codec+" v1.1.0", result.Head)
	require.Len(t, result.Untested, 1)
	require.Equal(t, hash+" v1.1.0 to v1.2.0", result.Untested[0].String())
	require.Contains(t, result.Untested[0].Reason, "example.com/client imports it: the head: compile the tests: ")
	require.NotContains(t, strings.Join(result.Notes, "\n"), unrelated)

	result = decision(t, results.ExitEnvironment, "-base", base, "-head", "head.mod", "-ignore", codec)
	require.Contains(t, result.Untested[0].Reason, "-ignore "+hash+"@v1.2.0")

	result = decision(t, results.ExitOK, "-base", base, "-head", "head.mod", "-ignore", codec+","+hash+"@v1.2.0")
	require.Empty(t, result.Changes)
	require.Contains(t, result.Notes, "not tested: "+codec+" v1.2.0 to v1.1.0, which example.com/client imports: --ignore names it")

	says(t, results.ExitFailed, "run", "-dependency", codec+"=v1.1.0")
	says(t, exitUsage, "run", "-dependency", codec)
}

func TestRetractionThatCannotBeLookedUpIsNoted(t *testing.T) {
	cases(t)
	scripted(t, healing)
	const unknown = "it is not known whether example.com/client v1.2.0 is retracted"
	_, words := says(t, results.ExitOK, "compare", "-base", "old.mod")
	require.NotContains(t, words, unknown)
	t.Setenv("GOPROXY", "off")
	_, words = says(t, results.ExitOK, "compare", "-base", "old.mod")
	require.Contains(t, words, unknown)
}

func TestChangesThatTheSelectedVersionsHideAreNotAllowed(t *testing.T) {
	tier.Harness(t)
	cases(t)
	scripted(t, healing)
	dir := t.TempDir()
	const gomod = "module example.com/orders\n\ngo 1.27\n\nrequire example.com/client "
	vendored := dir + "/vendor/example.com/client/"
	writeFiles(t, map[string]string{dir + "/go.mod": gomod + "v1.2.0\n", dir + "/other/go.mod": gomod + "v1.2.0\n",
		vendored + "client.go": "package client\n"})
	git := repositoryIn(t, dir)

	writeFiles(t, map[string]string{vendored + "newer/newer.go": "package newer\n", dir + "/other/go.mod": gomod + "v1.1.0\n"})
	git("add", "-A")
	result := decision(t, results.ExitOK, "-base", "main", "-head", dir)
	require.Contains(t, strings.Join(result.Notes, "\n"), "other/go.mod")

	writeFiles(t, map[string]string{vendored + "client.go": "package client // patched\n"})
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "main", "-head", dir).Untested, 1)

	git("reset", "-q", "--hard")
	t.Setenv("GOWORK", "")
	writeFiles(t, map[string]string{dir + "/go.mod": gomod + "v1.1.0\n",
		dir + "/go.work": "go 1.27\n\nuse .\n\nreplace example.com/client => example.com/client v1.2.0\n"})
	require.Len(t, decision(t, results.ExitEnvironment, "-base", "main", "-head", dir).Untested, 1)
}

// franz-go depends on pkg/kmsg, which is released separately.
func TestUpgradeOfAPartOfTheClientIsJudged(t *testing.T) {
	runOnce(t)
	const part = clientModule + "/protocol"
	proxy(t)
	for _, v := range []string{"v1.1.0", "v1.2.0"} {
		publish(t, part, v, "", map[string]string{"protocol.go": "package protocol\n\nconst Version = \"" + v + "\"\n"})
	}
	publish(t, clientModule, "v1.0.0", "\nrequire "+part+" v1.1.0\n",
		map[string]string{"client.go": "package client\n\nimport \"" + part +
			"\"\n\nconst Release, Version = \"v1.0.0\", protocol.Version\n"})
	module(t, strings.Replace(healsAtTwo, `"client_version", client.Version`, `"client_version", client.Release`, 1))
	t.Setenv("GOFLAGS", "-modcacherw")
	for file, version := range map[string]string{"go.mod": "v1.2.0", "old.mod": "v1.1.0"} {
		text := "module example.com/pulsarcases\n\ngo 1.27\n\nrequire " + clientModule + " v1.0.0\nrequire " + part + " " + version +
			" // indirect\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())

	out, _ := says(t, results.ExitFailed, "compare", "-base", "go.mod", "-head", "old.mod")
	require.Contains(t, out, "block: "+path.Base(part)+" v1.2.0 → v1.1.0\n")
	_, words := says(t, results.ExitOK, "compare", "-base", "go.mod", "-head", "go.mod")
	require.NotContains(t, words, "building the tests")

	text, err := os.ReadFile("old.mod")
	require.NoError(t, err)
	publish(t, "example.com/fork", "v1.2.0", "", map[string]string{"protocol.go": "package protocol\n\nconst Version = \"v1.1.0\"\n"})
	require.NoError(t, os.WriteFile("fork.mod", append(text, "\nreplace "+part+" => example.com/fork v1.2.0\n"...), 0o600))
	require.Contains(t, decision(t, results.ExitFailed, "-base", "go.mod", "-head", "fork.mod").Head, part+" example.com/fork@v1.2.0")

	// Where the client differs as well, each side has its own release of the part.
	publish(t, clientModule, "v1.0.1", "\nrequire "+part+" v1.1.0\n",
		map[string]string{"client.go": "package client\n\nimport \"" + part +
			"\"\n\nconst Release, Version = \"v1.0.1\", protocol.Version\n"})
	require.NoError(t,
		os.WriteFile("both.mod", []byte(strings.Replace(string(text), clientModule+" v1.0.0", clientModule+" v1.0.1", 1)), 0o600))
	out, _ = says(t, results.ExitFailed, "compare", "-base", "go.mod", "-head", "both.mod")
	require.Contains(t, out, "block: client v1.0.0 → v1.0.1, "+path.Base(part)+" v1.2.0 → v1.1.0\n")
}

// driverModule is a client that a wrapper is built on.
const driverModule = "example.com/kafka-driver"

// wraps creates a module whose case names client and tests wrapper, which go.mod may have to require. The case recovers
// with v1.2.0 of the underlying driver. go.mod requires v1.2.0, and old.mod requires v1.1.0.
func wraps(t *testing.T, client, wrapper, requires string) {
	t.Helper()
	proxy(t, "v1.2.0")
	for _, v := range []string{"v1.1.0", "v1.2.0"} {
		publish(t, driverModule, v, "", map[string]string{"driver.go": "package driver\n\nconst Version = \"" + v + "\"\n"})
	}
	text := "package wrapper\n\nimport driver \"" + driverModule + "\"\n\nconst Version = driver.Version\n"
	publish(t, "example.com/wrapper", "v1.0.0", "\nrequire "+driverModule+" v1.1.0\n", map[string]string{"wrapper.go": text})
	test := strings.NewReplacer(`"example.com/client"`+"\n)", `client "`+wrapper+"\"\n)", `"client", "example.com/client"`,
		`"client", "`+client+`"`,
		`"client_version", client.Version`, `"client_version", "v1.0.0"`).Replace(healsAtTwo)
	module(t, test)
	t.Setenv("GOFLAGS", "-modcacherw")
	require.NoError(t, os.Mkdir("wrapper", 0o755))
	require.NoError(t, os.WriteFile(filepath.Join("wrapper", "wrapper.go"), []byte(text), 0o600))
	if strings.Contains(requires, "=> ./wrapper") {
		text := "module " + wrapper + "\n\ngo 1.27\n\nrequire " + driverModule + " v1.1.0\n"
		require.NoError(t, os.WriteFile(filepath.Join("wrapper", "go.mod"), []byte(text), 0o600))
	}
	for file, version := range map[string]string{"go.mod": "v1.2.0", "old.mod": "v1.1.0"} {
		text := "module example.com/pulsarcases\n\ngo 1.27\n\nrequire " + driverModule + " " + version + "\n" + requires + "\n"
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	}
	require.NoError(t, exec.CommandContext(t.Context(), "go", "mod", "tidy").Run())
}

func TestUpgradeOfTheClientBelowAWrapperIsJudged(t *testing.T) {
	runOnce(t)
	tier.Harness(t)
	for name, of := range map[string]struct{ client, wrapper, requires string }{
		"a library": {"example.com/wrapper", "example.com/wrapper", "require example.com/wrapper v1.0.0"},
		"a module beside the tests": {"example.com/orders", "example.com/orders",
			"require example.com/orders v0.0.0\nreplace example.com/orders => ./wrapper"},
		"a package of the module": {"example.com/pulsarcases/wrapper", "example.com/pulsarcases/wrapper", ""},
		"the module itself":       {"example.com/pulsarcases", "example.com/pulsarcases/wrapper", ""},
	} {
		t.Run(name, func(t *testing.T) {
			wraps(t, of.client, of.wrapper, of.requires)
			out, _ := says(t, results.ExitFailed, "compare", "-base", "go.mod", "-head", "old.mod")
			require.Contains(t, out, "block: "+path.Base(driverModule)+" v1.2.0 → v1.1.0")
			out, _ = says(t, results.ExitOK, "compare", "-base", "old.mod", "-head", "go.mod")
			require.Contains(t, out, "allow: "+path.Base(driverModule)+" v1.1.0 → v1.2.0")
			out, _ = says(t, results.ExitOK, "compare", "-base", "go.mod", "-head", "go.mod")
			require.Contains(t, out, "allow: both have the same versions")
			require.Contains(t, out, driverModule+" v1.2.0")
		})
	}
}

const featurePackage = "example.com/pulsarcases/feature"

// These client releases have or lack the constant Feature.
const lacks, lacksToo, has = "v1.4.0", "v1.5.0", "v1.6.0"

// casesWithFeature calls cases and adds a second package, which compiles only with some releases. Each release has a
// file VERSION.mod.
func casesWithFeature(t *testing.T) {
	t.Helper()
	cases(t)
	for _, version := range []string{lacks, lacksToo, has} {
		source := "package client\n\nconst Version = \"" + version + "\"\n"
		if version == has {
			source += "\nconst Feature = true\n"
		}
		publish(t, clientModule, version, "", map[string]string{"client.go": source})
		writeFiles(t, map[string]string{version + ".mod": "module x\n\ngo 1.27\n\nrequire " + clientModule + " " + version + "\n"})
	}
	source := strings.ReplaceAll(healsAtTwo, "cases/one", "feature/two") + "\nvar _ = client.Feature\n"
	writeFiles(t, map[string]string{"feature/x_test.go": source})
	listWith(t, has)
}

// listWith sets the release in the go.mod of the cases.
func listWith(t *testing.T, version string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "get", clientModule+"@"+version).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func TestCompareIsUndecidedIfNoSelectedCaseCompiles(t *testing.T) {
	casesWithFeature(t)
	result := decision(t, results.ExitEnvironment, "-base", lacks+".mod", "-head", lacksToo+".mod", "-case", "two")
	assert.Empty(t, result.Changes)
	require.Len(t, result.Uncompiled, 1)
	assert.Equal(t, featurePackage, result.Uncompiled[0].Package)
	assert.Regexp(t, "it does not compile on either side: .*undefined: client.Feature", result.Uncompiled[0].Reason())
}

func TestOwnTestsThatDoNotCompileNeverPass(t *testing.T) {
	casesWithFeature(t)
	git := repositoryIn(t, ".")
	listWith(t, lacks)
	for _, args := range [][]string{
		{"compare", "-own", "-base", "go.mod"}, {"compare", "-own", "-base", "main", "-case", "two"},
		{"compare", "-own", "-base", "main", "-packages", "./feature"}, {"run", "-own", "-case", "two"}, {"sweep", "-own"},
		{"list", "-own"}, {"controls", "-own"},
	} {
		_, words := says(t, results.ExitEnvironment, args...)
		assert.Contains(t, words, featurePackage+" does not compile", args)
	}

	git("commit", "-qam", "break the tests")
	ownService{t: t}.replace("feature/x_test.go", "client.Feature", "0")()
	repaired := decision(t, results.ExitOK, "-own", "-base", "main", "-quick", "--", "-count=3")
	assert.Len(t, repaired.Changes, 2)
	assert.Contains(t, repaired.Closing(), "not tested on the base: "+featurePackage)
}

func TestRunNamesAPackageThatDoesNotCompileAndRunsTheOthers(t *testing.T) {
	casesWithFeature(t)
	check := func(args ...string) {
		t.Helper()
		out, _ := says(t, results.ExitEnvironment, append([]string{"run", "-json"}, args...)...)
		var r results.Report
		require.NoError(t, json.Unmarshal([]byte(out), &r))
		assert.True(t, slices.ContainsFunc(r.Cells, func(c results.Cell) bool { return c.Case == "cases/one" && c.Holds() }), args)
		require.Len(t, r.Environment, 1, args)
		assert.Equal(t, featurePackage, r.Environment[0].Package)
		assert.Regexp(t, "(?s)^not tested: the package does not compile with .*undefined: client.Feature", r.Environment[0].Output)
	}
	check("-client", clientModule+"="+lacks)
	check("-own", "-client", clientModule+"="+has+","+lacks)
	listWith(t, lacks)
	check("-own")
	check("-own", "-case", "one")
}
