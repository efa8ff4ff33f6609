package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// ordinarySource has tests without a case. Like many tests, the first cannot run twice in one process.
const ordinarySource = `package PKG

import ("flag"; "testing"; "example.com/svc/bus")

func TestStores(t *testing.T) {
	flag.Bool("registered", false, "")
	// first
	if bus.Loses() {
		t.Fatal("an order was lost")
	}
	// last
}

func TestRows(t *testing.T) {
	t.Run("small", func(t *testing.T) { /* small */ })
	t.Run("large", func(t *testing.T) { /* large */ })
}
`

// newServiceWithOrdinaryTests is like newOwnService, with the passing case a/orders, and ordinary tests in a directory.
func newServiceWithOrdinaryTests(t *testing.T, dir string) ownService {
	t.Helper()
	s := newOwnService(t, "brokertests")
	s.git("rm", "-qr", "brokertests/b")
	writeFiles(t, map[string]string{dir + "/y_test.go": strings.Replace(ordinarySource, "PKG", dir, 1)})
	s.commitAll()
	return s
}

// addDriver publishes a module whose path shows that it is a broker's client, and makes the service require it.
func (s ownService) addDriver() {
	for _, version := range []string{"v1.0.0", "v1.1.0", "v1.2.0", "v1.3.0"} {
		publish(s.t, driverModule, version, "", map[string]string{"driver.go": "package driver\n\nconst Version = \"" + version + "\"\n"})
	}
	s.goCommand("-C", "..", "get", driverModule+"@v1.0.0")
}

func TestOwnGateJudgesAnOrdinaryTestLikeACase(t *testing.T) {
	s := newServiceWithOrdinaryTests(t, "a")
	s.git("tag", "start")
	const allow, block, undecided = results.ExitOK, results.ExitFailed, results.ExitEnvironment
	type steps = []func()
	editCode := s.replace("../bus/bus.go", "package bus", "package bus // edited")
	breakCode := s.replace("../bus/bus.go", "broken = false", "broken = true")
	edit := func(oldNew ...string) func() { return s.replace("a/y_test.go", oldNew...) }
	failsOnce := `if os.Getenv("BROKERFAULT_LIST") == "" && os.Mkdir("` + t.TempDir() + `/once", 0o700) == nil { t.Error() }`
	noBroker := `if os.Getenv("BROKERFAULT_LIST") == "1" { t.Skip() }; t.Attr("verdict", "environment"); t.Fatal("no Java")`
	for _, tt := range []struct {
		name       string
		base, head steps
		code       int
		// says is the result of a test.
		says string
	}{
		{"harmless", nil, steps{editCode}, allow, "holds a/TestStores"},
		{"turned red", nil, steps{breakCode}, block, "regressed a/TestStores"},
		{"turned red by a bump", nil, steps{s.edit("..", "-require=example.com/retry@v1.1.0")}, block, "regressed a/TestStores"},
		{"panics", nil, steps{editCode, edit("// last", `panic("boom")`)}, block, "regressed a/TestStores"},
		{"red on both sides", steps{breakCode}, steps{editCode}, allow, "failing on both sides a/TestStores"},
		{"red in another line", steps{edit("// last", "t.Fatal()")}, steps{breakCode}, undecided, "environment a/TestStores"},
		{"another red row", steps{edit("/* small */", "t.Error()")}, steps{edit("/* large */", "t.Error()")},
			block, "regressed a/TestRows"},
		{"no broker", steps{edit("// first", noBroker, `"flag"`, `"flag"; "os"`)}, steps{editCode}, undecided, "environment a/TestStores"},
		{"new and red", nil, steps{edit("TestRows(t *testing.T) {", "TestNew(t *testing.T) { t.Fail()")},
			undecided, "failing without a base a/TestNew"},
		{"flaky", nil, steps{editCode, edit("// last", failsOnce, `"flag"`, `"flag"; "os"`)}, allow, "seen once a/TestStores"},
		{"removed", nil, steps{breakCode, edit("TestStores", "stores")}, undecided, "removed a/TestStores"},
		{"removed alone", nil, steps{edit("TestStores", "stores")}, allow, "removed a/TestStores"},
		{"skipped", nil, steps{breakCode, edit("// first", "t.Skip()")}, undecided, "skipped a/TestStores"},
		{"a row skipped", nil, steps{editCode, edit("/* large */", "t.Skip()")}, undecided, "check skipped a/TestRows"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s.git("reset", "-q", "--hard", "start")
			for _, side := range []steps{tt.base, tt.head} {
				for _, step := range side {
					step()
				}
				s.commitAll()
			}
			result := decision(t, tt.code, "-own", "-within=10m", "-base", "HEAD~")
			said := seq.Map(result.Changes, func(ch gate.Change) string { return string(ch.Label()) + " " + ch.Case })
			for _, o := range result.LeftOut {
				said = append(said, string(o.Why)+" "+o.Case)
			}
			assert.Contains(t, said, tt.says)
		})
	}
}

func TestModuleWithOnlyOrdinaryTestsHasTheirVerdict(t *testing.T) {
	s := newServiceWithOrdinaryTests(t, "unit")
	s.git("rm", "-qr", "brokertests/a")
	s.addDriver()
	s.commitAll()
	out, _ := says(t, results.ExitOK, "run", "-own")
	assert.True(t, strings.HasSuffix(out, "\n2 passed\n"), out)

	// No test has used a broker, so none says anything about the client.
	s.goCommand("-C", "..", "get", driverModule+"@v1.2.0")
	require.Len(t, decision(t, results.ExitEnvironment, "-own", "-quick", "-base", "HEAD").Untested, 1)

	s.reset()
	s.replace("../bus/bus.go", "broken = false", "broken = true")()
	out, _ = says(t, results.ExitFailed, "run", "-own", "-case", "TestStores")
	assert.Contains(t, out, "unit/TestStores: assertion failed: y_test.go:9")
	assert.Contains(t, out, "an order was lost")
	out, _ = says(t, results.ExitFailed, "compare", "-own", "-base", "HEAD")
	assert.Contains(t, out, "an order was lost")
}

func TestOwnGateRunsTheTestsOfEveryPackage(t *testing.T) {
	s := newServiceWithOrdinaryTests(t, "unit")
	const example = "package unit\n\nimport \"fmt\"\n\nfunc Example() {\n\tfmt.Print(1)\n\t// Output: 1\n}\n\nfunc Example_notRun() {}\n"
	writeFiles(t, map[string]string{"unit/example_test.go": example})
	s.replace("a/x_test.go", `t.Run("small"`, `t.Run("beside", func(*testing.T) {}); t.Run("small"`)()
	s.commitAll()
	s.replace("../bus/bus.go", "package bus", "package bus // edited")()
	result := decision(t, results.ExitOK, "-own", "-quick", "-base", "HEAD", "--", "-skip=Rows")
	names := seq.Set(seq.Map(result.Changes, func(ch gate.Change) string { return ch.Case }))
	assert.Equal(t, []string{"a/TestOrders/beside", "a/orders", "unit/Example", "unit/TestStores"}, names)
	assert.Empty(t, result.LeftOut)
}

// programSource is a service that cannot be imported. It prints the versions of its modules, and whether it is broken.
const programSource = `package main

import ("fmt"; driver "example.com/kafka-driver"; "example.com/retry"; "example.com/svc/cmd/sink/internal/state")

func main() { fmt.Print(driver.Version, " ", retry.Version, " ", state.Broken) }
`

// programCase builds the program itself, and reports its client as Env.RunProgram does.
const programCase = `package tests

import ("os"; "os/exec"; "strings"; "testing")

func TestSink(t *testing.T) {
	t.Attr("case", "tests/sink")
	t.Attr("client", "sink")
	if os.Getenv("BROKERFAULT_LIST") == "1" {
		t.Skip("only lists")
	}
	out, err := exec.Command("go", "run", "-C", "..", "./cmd/sink").CombinedOutput()
	if err != nil {
		t.Attr("verdict", "environment")
		t.Attr("reason", strings.ReplaceAll(string(out), "\n", " "))
		t.FailNow()
	}
	t.Attr("built_on", "example.com/kafka-driver "+strings.Fields(string(out))[0])
	t.Attr("reason", string(out))
	if strings.Contains(string(out), "v1.1.0") || strings.Contains(string(out), "true") {
		t.Attr("verdict", "not recovered")
		t.FailNow()
	}
	t.Attr("verdict", "recovered")
}
`

func TestProgramIsBuiltFromTheSourcesAndVersionsOfEachSide(t *testing.T) {
	s := newOwnService(t, "brokertests")
	s.git("rm", "-qr", "brokertests/a", "brokertests/b")
	writeFiles(t, map[string]string{
		"go.mod": "module example.com/svc/tests\n\ngo 1.27\n", "x_test.go": programCase, "../cmd/sink/main.go": programSource,
		"../cmd/sink/internal/state/state.go": "package state\n\nconst Broken = generated\n",
		"../cmd/sink/internal/state/gen.go":   "package state\n\nconst generated = false\n", "../.gitignore": "gen.go\n",
	})
	s.addDriver()
	s.commitAll()
	bump := func(module string) func() { return func() { s.goCommand("-C", "..", "get", module+"@v1.1.0") } }
	requireSides := func(t *testing.T, base, head string) {
		t.Helper()
		ch := decision(t, results.ExitFailed, "-own", "-base", "HEAD").Changes[0]
		assert.Equal(t, []string{base, head}, []string{ch.Base.Reason, ch.Head.Reason})
	}
	for head, change := range map[string]func(){"v1.1.0 v1.0.0 false": bump(driverModule), "v1.0.0 v1.1.0 false": bump(retryModule)} {
		t.Run(head, func(t *testing.T) {
			s.reset()
			change()
			requireSides(t, "v1.0.0 v1.0.0 false", head)
		})
	}
	t.Run("a harmless upgrade of the client", func(t *testing.T) {
		s.reset()
		s.goCommand("-C", "..", "get", driverModule+"@v1.2.0")
		out, _ := says(t, results.ExitOK, "compare", "-own", "-quick", "-base", "HEAD")
		assert.Contains(t, out, "allow: kafka-driver v1.0.0 → v1.2.0\n")
	})
	s.reset()
	s.git("add", "-f", "cmd/sink/internal/state/gen.go")
	s.commitAll()
	s.replace("../cmd/sink/internal/state/state.go", "generated", "true")()
	t.Run("code", func(t *testing.T) { requireSides(t, "v1.0.0 v1.0.0 false", "v1.0.0 v1.0.0 true") })
	t.Run("a revision with other versions", func(t *testing.T) {
		before, err := os.ReadFile("../go.mod")
		require.NoError(t, err)
		out, _ := says(t, results.ExitOK, "run", "-own", "-json", "-at", "HEAD", "-client", driverModule+"=v1.3.0",
			"-dependency", retryModule+"=v1.2.0")
		var r results.Report
		require.NoError(t, json.Unmarshal([]byte(out), &r))
		assert.Equal(t, "v1.3.0 v1.2.0 false", r.Cells[0].Reason)
		after, err := os.ReadFile("../go.mod")
		require.NoError(t, err)
		assert.Equal(t, before, after)
	})
	t.Run("bisect", func(t *testing.T) {
		s.reset()
		out, _ := says(t, results.ExitOK, "bisect", "-own", "-case", "sink", "-client", driverModule, "-bad", "v1.1.0", "-good", "v1.3.0")
		assert.Contains(t, out, "v1.2.0 is the first release that fixes it")
	})
}
