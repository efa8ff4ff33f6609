package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

func TestOwnGateKeepsTheTestsModuleAndItsService(t *testing.T) {
	s := newOwnService(t, "brokertests")
	t.Chdir("..")
	const allow, undecided = results.ExitOK, results.ExitEnvironment
	const vanished, stale = "the tests module example.com/svc/tests in ", "the tests are built from "
	breakCode := s.replace("bus/bus.go", "broken = false", "broken = true")
	editCode := s.replace("bus/bus.go", "package bus", "package bus // edited")
	bump := func() { s.goCommand("get", retryModule+"@v1.1.0") }
	write := func(file, text string) func() { return func() { writeFiles(t, map[string]string{file: text}) } }
	git := func(args ...string) func() { return func() { s.git(args...) } }
	commit := func() {
		s.git("add", ".")
		s.git("commit", "-qm", "change the base")
	}
	// addModule adds a tests module without the case that needs the bus to work.
	addModule := func() {
		require.NoError(t, os.CopyFS("e2e", os.DirFS("brokertests")))
		require.NoError(t, os.RemoveAll("e2e/b"))
		s.replace("e2e/go.mod", "svc/tests", "svc/e2e")()
	}
	removeModule := git("rm", "-qr", "brokertests")
	useCopy := func(dir string) func() {
		return func() {
			gomod, err := os.ReadFile("go.mod")
			require.NoError(t, err)
			copied := filepath.Join("brokertests", dir)
			writeFiles(t, map[string]string{copied + "/go.mod": string(gomod), copied + "/bus/bus.go": busSource})
			s.replace("brokertests/go.mod", "=> ..", "=> "+dir)()
		}
	}
	useRelease := func() {
		publish(t, "example.com/svc", "v1.0.0", "", map[string]string{"bus/bus.go": "package bus\n\nfunc Loses() bool { return false }\n"})
		s.replace("brokertests/go.mod", "=> ..", "=> example.com/svc v1.0.0")()
		s.goCommand("-C", "brokertests", "mod", "tidy")
	}
	addProgram := write("brokertests/tool/main.go", "package main\n\nfunc main() {}\n")
	addOtherModule := func() {
		write("tools/go.mod", "module example.com/svc/tools\n\ngo 1.27\n")()
		write("tools/x_test.go", "package tools\n")()
	}
	s.git("tag", "start")
	for _, test := range []struct {
		name  string
		steps []func()
		dir   string
		code  int
		says  string
	}{
		{"broken and moved", []func(){breakCode, addModule, removeModule}, "e2e", undecided, vanished},
		{"bumped and moved", []func(){bump, addModule, removeModule}, "e2e", undecided, vanished},
		{"only its go.mod is left", []func(){breakCode, addModule, git("rm", "-qr", "*_test.go")}, "e2e", undecided, vanished},
		{"the second one deleted", []func(){addModule, commit, breakCode, removeModule}, "e2e", undecided, vanished},
		{"moved alone", []func(){addModule, removeModule, write(".github/ci.yml", "e2e"), git("add", ".")}, "e2e", allow, ""},
		{"a new one", []func(){editCode, addModule, s.replace("brokertests/a/x_test.go", "small", "tiny")}, "e2e", allow, ""},
		{"one without cases deleted", []func(){addOtherModule, commit, editCode, git("rm", "-qr", "tools")}, "brokertests", allow, ""},
		{"a copy among the tests", []func(){breakCode, useCopy("./old")}, "brokertests", undecided, stale},
		{"a copy beside the tests", []func(){breakCode, useCopy("../old")}, "brokertests", undecided, stale},
		{"a copy and a program", []func(){breakCode, useCopy("./old"), addProgram}, "brokertests", undecided, stale},
		{"a copy on both sides", []func(){useCopy("../old"), commit, breakCode}, "brokertests", undecided, stale},
		{"a release", []func(){breakCode, useRelease}, "brokertests", undecided, stale},
	} {
		t.Run(test.name, func(t *testing.T) {
			s.git("reset", "-q", "--hard", "start")
			s.reset()
			for _, step := range test.steps {
				step()
			}
			t.Chdir(test.dir)
			module := "example.com/svc/" + strings.TrimPrefix(test.dir, "broker")
			scripted(t, func(side) []scriptedTest { return orders(module, "a", "TestOrders", false) })
			_, words := says(t, test.code, "compare", "-own", "-quick", "-base", "HEAD")
			assert.Contains(t, words, test.says)
		})
	}
}
