package main

import (
	"encoding/json"
	"encoding/xml"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// ordinarySource has tests without a case. Like many tests, the first cannot run twice in one process.
const ordinarySource = `package unit

import ("flag"; "testing"; "example.com/svc/bus")

func TestStores(t *testing.T) {
	flag.Bool("registered", false, "")
	if bus.Loses() {
		t.Fatal("an order was lost")
	}
}

func TestRows(t *testing.T) {
	t.Run("small", func(t *testing.T) {})
	t.Run("large", func(t *testing.T) {})
}
`

// newServiceWithOrdinaryTests is like newOwnService, with the passing case a/orders, and ordinary tests in the directory unit.
func newServiceWithOrdinaryTests(t *testing.T) ownService {
	t.Helper()
	s := newOwnService(t, "brokertests")
	s.git("rm", "-qr", "brokertests/b")
	writeFiles(t, map[string]string{"unit/y_test.go": ordinarySource})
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
	const allow, block, undecided = results.ExitOK, results.ExitFailed, results.ExitEnvironment
	editCode := func(p *comparison.Plan) { p.Head.Code = "branch" }
	editTest := func(p *comparison.Plan) { p.OnlyTests = true }
	bump := func(p *comparison.Plan) {
		p.Head.Dependencies = []suite.ModuleVersion{{Module: retryModule, Version: "v1.1.0"}}
	}
	// differences has the tests that do not just pass, by their names. The result "absent" removes a test.
	type differences = map[string]scriptedTest
	stores := func(st scriptedTest) differences { return differences{"TestStores": st} }
	red, absent := scriptedTest{result: "fail", errorAt: "y_test.go:8"}, scriptedTest{result: "absent"}
	redRow := func(row string) differences { return differences{"TestRows": {result: "fail"}, "TestRows/" + row: red} }
	exits := stores(scriptedTest{result: "exit"})
	noBroker := stores(scriptedTest{result: "fail", attrs: []string{"verdict", "environment"}})
	for _, tt := range []struct {
		name       string
		change     func(*comparison.Plan)
		base, head differences
		code       int
		// says is the result of a test.
		says string
	}{
		{"harmless", editCode, nil, nil, allow, "holds a/TestStores"},
		{"turned red", editCode, nil, stores(red), block, "regressed a/TestStores"},
		{"turned red by a bump", bump, nil, stores(red), block, "regressed a/TestStores"},
		{"exits", editCode, nil, exits, block, "regressed a/TestStores"},
		{"exits on both sides", editCode, exits, exits, allow, "failing on both sides a/TestStores"},
		{"exits on the base", editCode, exits, nil, allow, "holds a/TestStores"},
		{"exits where the base is red", editCode, stores(red), exits, undecided, "inconclusive a/TestStores"},
		{"red on both sides", editCode, stores(red), stores(red), allow, "failing on both sides a/TestStores"},
		{"red in another line", editCode, stores(scriptedTest{result: "fail", errorAt: "y_test.go:10"}), stores(red),
			undecided, "inconclusive a/TestStores"},
		{"another red row", editTest, redRow("small"), redRow("large"), block, "regressed a/TestRows"},
		{"no broker", editCode, noBroker, noBroker, undecided, "inconclusive a/TestStores"},
		{"new and red", editTest, stores(absent), stores(red), undecided, "failing without a base a/TestStores"},
		{"flaky", editCode, nil, stores(red), allow, "seen once a/TestStores"},
		{"removed", editCode, nil, stores(absent), undecided, "removed a/TestStores"},
		{"removed alone", editTest, nil, stores(absent), allow, "removed a/TestStores"},
		{"skipped", editCode, nil, stores(scriptedTest{result: "skip"}), undecided, "skipped a/TestStores"},
		{"a row skipped", editCode, nil, differences{"TestRows/large": {result: "skip"}}, undecided, "check skipped a/TestRows"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			runsOnHead := 0
			result := script(func(side side) []scriptedTest {
				different := tt.head
				if side.isBase {
					different = tt.base
				}
				if !side.isBase && side.runs == "a/TestStores" {
					runsOnHead++
				}
				if tt.name == "flaky" && runsOnHead > 1 {
					different = nil
				}
				tests := orders(testsModule, "a", "TestOrders", false)
				for _, name := range []string{"TestStores", "TestRows", "TestRows/small", "TestRows/large"} {
					st := different[name]
					st.module = testsModule
					st.dir = "a"
					st.name = name
					tests = append(tests, st)
				}
				return seq.Filter(tests, func(st scriptedTest) bool { return st.result != absent.result })
			}).decide(t, tt.change)
			assert.Equal(t, tt.code, result.ExitCode(), result.Closing())
			assert.Contains(t, resultsOf(result), tt.says)
		})
	}
}

// resultsOf returns "RESULT TEST" for each test that a comparison has run or left out.
func resultsOf(result *gate.Comparison) []string {
	said := seq.Map(result.Changes, func(ch gate.Change) string { return string(ch.Label()) + " " + ch.Case })
	for _, o := range result.LeftOut {
		said = append(said, string(o.Why)+" "+o.Case)
	}
	return said
}

// unrulySource has tests that end their process if the bus loses messages, and tests with awkward output.
const unrulySource = `package unit

import ("fmt"; "log"; "strings"; "testing"; "example.com/svc/bus")

func TestLoad(*testing.T) {
	if bus.Loses() {
		log.Fatal("no config\x00\xff")
	}
}

func TestLoud(*testing.T) { fmt.Print(strings.Repeat("x", 1<<20)) }
`

func TestWholeComparisonIsNotStoppedByOneOfTheOwnTests(t *testing.T) {
	s := newOwnService(t, ".")
	s.git("rm", "-qr", "b")
	const initializer = "package a\n\nimport (\"log\"; \"testing\"; \"example.com/svc/bus\")\n\n" +
		"func init() { if bus.Loses() { log.Fatal(\"no license\") } }\n\nfunc TestPlain(*testing.T) {}\n"
	const compiles, doesNot = "package p\n\nimport \"testing\"\n\nfunc TestP(*testing.T) {}\n", "\nvar _ = missing\n"
	writeFiles(t, map[string]string{
		"unit/x_test.go": unrulySource, "unit/y_test.go": ordinarySource,
		"a/init_test.go": initializer, "broken/x_test.go": compiles,
	})
	s.commitAll()
	s.replace("bus/bus.go", "broken = false", "broken = true")()
	writeFiles(t, map[string]string{"broken/x_test.go": compiles + doesNot})
	dir := t.TempDir()
	result := decision(t, results.ExitFailed, "-own", "-quick", "-base", "HEAD", "-html", dir+"/out.html", "-junit", dir+"/out.xml")
	assert.Subset(t, resultsOf(result.Comparison), []string{
		"regressed unit/TestLoad", "regressed unit/TestStores", "regressed a/TestPlain", "holds unit/TestLoud", "holds unit/TestRows",
	})
	// The other regressions have ended the repeats of the case.
	orders := seq.Find(result.Changes, func(ch gate.Change) bool { return ch.Case == "a/orders" })
	assert.True(t, orders.Base.Holds() && orders.Head.Fails(), "%+v", orders)
	assert.Empty(t, result.Other)
	assert.Len(t, result.Uncompiled, 1)
	for _, want := range []string{"an order was lost", "no config", "no license"} {
		assert.Contains(t, filesOf(t, dir)[dir+"/out.html"], want)
	}
	assert.NoError(t, xml.Unmarshal([]byte(filesOf(t, dir)[dir+"/out.xml"]), new(struct{})))
}

func TestModuleWithOnlyOrdinaryTestsHasTheirVerdict(t *testing.T) {
	runOnce(t)
	s := newServiceWithOrdinaryTests(t)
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
	assert.Contains(t, out, "unit/TestStores: assertion failed: y_test.go:8")
	assert.Contains(t, out, "an order was lost")
	out, _ = says(t, results.ExitFailed, "compare", "-own", "-base", "HEAD")
	assert.Contains(t, out, "an order was lost")
}

func TestOwnGateRunsTheTestsOfEveryPackage(t *testing.T) {
	runOnce(t)
	s := newServiceWithOrdinaryTests(t)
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
	runOnce(t)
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
