package main

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

const retryModule, unusedModule = "example.com/retry", "example.com/unused"

// busSource is the service's code. It loses messages if it is broken, or with v1.1.0 of either module.
const busSource = `package bus

import ("example.com/client"; "example.com/retry")

const broken = false

func Loses() bool { return broken || client.Version == "v1.1.0" || retry.Version == "v1.1.0" }
`

// ordersSource is a package PKG with a case of two tests. The second one fails if LOSES is true.
const ordersSource = `package PKG

import ("os"; "testing"; "example.com/client"; "example.com/svc/bus")

var _ = bus.Loses

func TestOrders(t *testing.T) {
	t.Run("small", func(t *testing.T) { run(t, false) })
	t.Run("large", func(t *testing.T) { run(t, LOSES) })
}

func run(t *testing.T, loses bool) {
	t.Attr("case", "PKG/orders")
	t.Attr("client", "example.com/client")
	t.Attr("client_version", client.Version)
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
	if loses {
		t.Attr("verdict", "not recovered")
		t.Attr("reason", "lost")
		t.Fatal("lost")
	}
	t.Attr("verdict", "recovered")
}
`

const serviceModule, testsModule = "example.com/svc", "example.com/svc/tests"

// orders is like ordersSource in a directory of a module.
func orders(module, dir, function string, loses bool) []scriptedTest {
	name := dir + "/orders"
	return []scriptedTest{
		scriptedCase(module, dir, function+"/small", name, false), scriptedCase(module, dir, function+"/large", name, loses),
	}
}

// onlyB lists the case that needs the bus to work, in the tests module.
func onlyB(side) []scriptedTest { return orders(testsModule, "b", "TestOrders", false) }

// ownService is a repository with the cases a/orders, which always passes, and b/orders, which needs the bus to work.
type ownService struct {
	t   *testing.T
	git func(args ...string) string
}

// newOwnService creates the repository, and changes to the directory of its tests. That is a module of its own unless
// testsDir is ".". The repository and the temporary files are behind a symbolic link, as on macOS.
func newOwnService(t *testing.T, testsDir string) ownService {
	t.Helper()
	cases(t)
	for _, version := range []string{"v1.0.0", "v1.1.0", "v1.2.0"} {
		publish(t, retryModule, version, "", map[string]string{"retry.go": "package retry\n\nconst Version = \"" + version + "\"\n"})
		publish(t, unusedModule, version, "", map[string]string{"unused.go": "package unused\n"})
	}
	t.Setenv("TMPDIR", behindLink(t))
	t.Chdir(behindLink(t))
	requires := "\ngo 1.27\n\nrequire example.com/client v1.0.0\nrequire example.com/retry v1.0.0\nrequire example.com/unused v1.0.0\n"
	writeFiles(t, map[string]string{
		"go.mod": "module example.com/svc\n" + requires, "bus/bus.go": busSource,
		"other/other.go":          "package other\n\nimport _ \"example.com/unused\"\n",
		testsDir + "/a/x_test.go": strings.NewReplacer("PKG", "a", "LOSES", "false").Replace(ordersSource),
		testsDir + "/b/x_test.go": strings.NewReplacer("PKG", "b", "LOSES", "bus.Loses()").Replace(ordersSource),
	})
	s := ownService{t: t}
	if testsDir != "." {
		// Like brokerfault, the tests require a newer release than the service has.
		writeFiles(t, map[string]string{testsDir + "/go.mod": "module example.com/svc/tests\n\ngo 1.27\n\n" +
			"require example.com/retry v1.2.0\nrequire example.com/svc v0.0.0\nreplace example.com/svc => ..\n"})
		s.goCommand("-C", testsDir, "mod", "tidy")
	}
	s.goCommand("mod", "tidy")
	s.git = repositoryIn(t, workingDirectory(t))
	t.Chdir(testsDir)
	return s
}

// behindLink returns the path of a new directory that leads through a symbolic link.
func behindLink(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.MkdirAll(dir+"/private/var/T", 0o700))
	require.NoError(t, os.Symlink("private/var", dir+"/var"))
	return dir + "/var/T"
}

func (s ownService) goCommand(args ...string) {
	s.t.Helper()
	out, err := exec.CommandContext(s.t.Context(), "go", args...).CombinedOutput()
	require.NoError(s.t, err, "%s", out)
}

func (s ownService) reset() {
	s.git("reset", "-q", "--hard")
	s.git("clean", "-qfd")
}

// replace returns a step that edits a file.
func (s ownService) replace(file string, oldNew ...string) func() {
	return func() {
		text, err := os.ReadFile(file)
		require.NoError(s.t, err)
		writeFiles(s.t, map[string]string{file: strings.NewReplacer(oldNew...).Replace(string(text))})
	}
}

func TestOwnGateAccountsForEveryCaseOfTheBase(t *testing.T) {
	s := newOwnService(t, ".")
	const allow, block, undecided = results.ExitOK, results.ExitFailed, results.ExitEnvironment
	type steps = []func()
	bump := func(module string) func() { return func() { s.goCommand("get", module+"@v1.1.0") } }
	editCode := s.replace("bus/bus.go", "broken = false", "broken = true")
	editTest := s.replace("b/x_test.go", "package b", "package b // edited")
	remove := func() { s.git("rm", "-qr", "b") }

	passing, failing := orders(serviceModule, "b", "TestOrders", false), orders(serviceModule, "b", "TestOrders", true)
	unnamed := []scriptedTest{{module: serviceModule, dir: "b", name: "TestOrders", result: "skip"}}
	renamed := orders(serviceModule, "b", "TestPayments", true)
	accepted := slices.Clone(renamed)
	accepted[1].result = "skip"
	moved := slices.Clone(renamed)
	moved[0].dir = "c"
	moved[1].dir = "c"
	for _, test := range []struct {
		name  string
		steps steps
		// head has the tests of b/orders on the head.
		head  []scriptedTest
		flags string
		code  int
		why   gate.Gap
	}{
		{"broken and skipped unnamed", steps{editCode, editTest}, unnamed, "", undecided, gate.Removed},
		{"bumped and skipped unnamed", steps{bump(clientModule), editTest}, unnamed, "-within=10m", undecided, gate.Removed},
		{"bumped and deleted", steps{bump(clientModule), remove}, nil, "", undecided, gate.Removed},
		{"renamed and skipped", steps{editCode, editTest}, seq.Map(renamed, scriptedTest.skipped), "-quick", undecided, gate.Skipped},
		{"renamed and accepted", steps{editCode, editTest}, accepted, "", block, ""},
		{"one test deleted", steps{editCode, editTest}, passing[:1], "-quick", undecided, gate.Removed},
		{"moved", steps{editCode, func() { s.git("mv", "b", "c") }}, moved, "-within=10m", block, ""},
		{"a module of the service", steps{bump(retryModule)}, failing, "", block, ""},
		{"deleted alone", steps{remove}, nil, "", allow, gate.Removed},
		{"deleted beside any bump", steps{remove, bump(unusedModule)}, nil, "", undecided, gate.Removed},
		{"deleted and ignored", steps{editCode, remove}, nil, "-ignore=b/orders", allow, gate.Removed},
		{"not selected", steps{editCode}, failing, "-case=a/orders$|c", allow, gate.NotSelected},
		{"skipped by its version", steps{bump(clientModule)}, unnamed, "", undecided, gate.Removed},
	} {
		t.Run(test.name, func(t *testing.T) {
			s.reset()
			for _, step := range test.steps {
				step()
			}
			scripted(t, func(side side) []scriptedTest {
				a := orders(serviceModule, "a", "TestOrders", false)
				if side.isBase && !side.has(clientModule, "v1.1.0") {
					return append(a, passing...)
				}
				return append(a, test.head...)
			})
			result := decision(t, test.code, strings.Fields("-own -base HEAD "+test.flags)...)
			if test.why != "" {
				require.NotEmpty(t, result.LeftOut)
				assert.Equal(t, "b/orders", result.LeftOut[0].Case)
				assert.Equal(t, test.why, result.LeftOut[0].Why)
			}
		})
	}
}

func TestRemovedCaseIsInEveryFormat(t *testing.T) {
	s := newOwnService(t, ".")
	s.git("rm", "-qr", "b")
	scripted(t, func(side side) []scriptedTest {
		a := orders(serviceModule, "a", "TestOrders", false)
		if side.isBase {
			return append(a, orders(serviceModule, "b", "TestOrders", false)...)
		}
		return a
	})
	s.replace("bus/bus.go", "broken = false", "broken = true")()
	dir := t.TempDir()
	out, _ := says(t, results.ExitEnvironment, "compare", "-own", "-base", "HEAD", "-within", "10m",
		"-markdown", dir+"/out.md", "-html", dir+"/out.html", "-junit", dir+"/out.xml")
	assert.Regexp(t, `removed +│ b/orders`, out)
	assert.Regexp(t, `\ntested within 10m: [^;]*\nremoved: b/orders: `, out)
	assert.True(t, strings.HasSuffix(out, "\nundecided: 2 holds; left out: 1 removed (b/orders)\n"), out)
	assert.Contains(t, out, "-ignore b/orders")
	for _, file := range []string{"out.md", "out.html", "out.xml"} {
		text, err := os.ReadFile(dir + "/" + file)
		require.NoError(t, err)
		assert.Contains(t, string(text), "removed: b/orders: the head has deleted it", file)
	}
}

// requireNoteInEveryFormat runs a comparison of the user's cases that has to be allowed.
func requireNoteInEveryFormat(t *testing.T, note string) {
	t.Helper()
	dir := t.TempDir()
	out, words := says(t, results.ExitOK, "compare", "-own", "-base", "HEAD", "-json",
		"-markdown", dir+"/out.md", "-html", dir+"/out.html", "-junit", dir+"/out.xml")
	assert.Contains(t, out, note)
	assert.Equal(t, 1, strings.Count(words, note), words)
	for _, file := range []string{"out.md", "out.html", "out.xml"} {
		text, err := os.ReadFile(dir + "/" + file)
		require.NoError(t, err)
		assert.Contains(t, string(text), note, file)
	}
}

func TestModuleThatIsNotTestedAsShippedIsInEveryFormat(t *testing.T) {
	runOnce(t)
	s := newOwnService(t, "brokertests")
	publish(t, retryModule, "v1.3.0", "", map[string]string{"retry.go": "package retry\n\nconst Version, Added = \"v1.3.0\", 1\n"})
	writeFiles(t, map[string]string{"a/y_test.go": "package a\n\nimport \"example.com/retry\"\n\nconst _ = retry.Added\n"})
	s.goCommand("get", retryModule+"@v1.3.0")
	s.commitAll()
	s.replace("../bus/bus.go", "package bus", "package bus // edited")()
	requireNoteInEveryFormat(t, "not tested as shipped: example.com/retry is v1.3.0 in the tests")
}

func TestRemovalOfEverySelectedCaseIsNotReportedAsATypo(t *testing.T) {
	s := newOwnService(t, ".")
	s.git("rm", "-qr", "b")
	_, words := says(t, results.ExitEnvironment, "compare", "-own", "-base", "HEAD", "-case", "b/orders")
	assert.Contains(t, words, "removed: b/orders: the head has deleted it")
	assert.NotContains(t, words, "matches none")

	_, words = says(t, results.ExitNothingRan, "compare", "-own", "-base", "HEAD", "-case", "b/odrers")
	assert.Contains(t, words, "matches none")

	s.git("rm", "-qr", "a")
	_, words = says(t, results.ExitEnvironment, "compare", "-own", "-base", "HEAD")
	assert.Contains(t, words, "removed: a/orders, b/orders: ")
}

func TestOwnTestsRunForEveryChangeOfAModule(t *testing.T) {
	runOnce(t)
	listedAs(t, onlyB)
	s := newOwnService(t, "brokertests")
	writeFiles(t, map[string]string{"../README.md": "edited"})
	out, words := says(t, results.ExitOK, "compare", "-own", "-base", "HEAD")
	assert.Contains(t, out, "allow: nothing but documents has changed")
	assert.NotContains(t, words, "running the tests")

	s.goCommand("-C", "..", "get", unusedModule+"@v1.1.0")
	out, _ = says(t, results.ExitOK, "compare", "-own", "-base", "HEAD")
	assert.Contains(t, out, "allow: unused v1.0.0 → v1.1.0\n")

	s.reset()
	s.goCommand("-C", "..", "get", retryModule+"@v1.1.0")
	out, _ = says(t, results.ExitFailed, "compare", "-own", "-base", "HEAD")
	assert.Contains(t, out, "block: retry v1.0.0 → v1.1.0\n")

	s.reset()
	publish(t, retryModule, "v1.3.0", "", map[string]string{"retry.go": "package retry\n\nconst Release = \"v1.3.0\"\n"})
	s.goCommand("-C", "..", "get", retryModule+"@v1.3.0")
	s.replace("../bus/bus.go", "retry.Version", "retry.Release")()
	out, _ = says(t, results.ExitOK, "compare", "-own", "-base", "HEAD")
	assert.Contains(t, out, "allow: bus.go, retry v1.0.0 → v1.3.0\n", "each side compiles with its own code")

	s.reset()
	s.replace("go.mod", "retry v1.2.0", "retry v1.1.0")()
	s.goCommand("mod", "tidy")
	out, _ = says(t, results.ExitOK, "compare", "-own", "-base", "HEAD")
	assert.Contains(t, out, "allow: go.mod, go.sum\n", "the tests run, but not with a release that only the tests module has")
}

func TestRevisionAsTheHeadIsComparedByItsCode(t *testing.T) {
	runOnce(t)
	s := newOwnService(t, ".")
	s.replace("bus/bus.go", "broken = false", "broken = true")()
	s.commitAll()
	s.git("tag", "broken")
	s.git("reset", "-q", "--hard", "HEAD~")
	says(t, results.ExitFailed, "compare", "-own", "-base", "HEAD", "-head", "broken", "-packages", "./b")
}
