package testsmodule

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
)

func TestNewTestStaysAndPinsTheClientIfItsModuleCannotBeCompleted(t *testing.T) {
	enterService(t, hermetic.Files{testsGoMod: pinnedTests[testsGoMod]})
	hermetic.Files{"go.mod": serviceGoMod("v0.4.2")}.Write(t, ".")
	t.Setenv("GOPROXY", "off")

	e, stdout, stderr := newEditor()
	require.NoError(t, e.NewClientTest(t.Context(), scaffold.ClientTest{Dir: ".", Client: "kafka-go"}))
	assert.Contains(t, read(t, "brokertests/kafkago_test.go"), "func TestKafkaGo(")
	assert.Contains(t, read(t, testsGoMod), kafkaGo+" => "+kafkaGo+" v0.4.2")
	assert.Contains(t, stderr.String(), "the test is written, but go.mod is not complete")
	assert.Contains(t, stdout.String(),
		"  cd ./brokertests\n  go get -t .\n  faultgate pin\n  go test -count=1 -timeout 30m -v -run '^TestKafkaGo$' .\n")
}

// olderGo stands for a go command that has to switch toolchains: it works only in a module whose go line makes it switch.
const olderGo = `#!/bin/sh
if grep -q /brokertests go.mod 2>/dev/null && ! grep -q '^go 1.27' go.mod; then
	echo 'go: brokerfault requires go >= 1.27.0' >&2
	exit 1
fi
PATH=${PATH#*:} exec go "$@"
`

func TestGoLineOfTheTestsModuleMakesAnOlderGoSwitchItsToolchain(t *testing.T) {
	enterService(t, pinnedTests)
	hermetic.Files{
		"go.mod":   strings.Replace(serviceGoMod("v0.4.1"), "go 1.27", "go 1.26.0", 1),
		testsGoMod: strings.Replace(pinnedTests[testsGoMod], "go 1.27", "go 1.21", 1),
	}.Write(t, ".")
	bin := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(bin, "go"), []byte(olderGo), 0o700))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	e, _, _ := newEditor()
	require.NoError(t, e.Pin(t.Context(), "brokertests", ""))
}

func TestNewLeavesNoTestsModuleAfterAnError(t *testing.T) {
	enterService(t, nil)
	e, _, _ := newEditor()
	require.ErrorContains(t, e.NewClientTest(t.Context(), scaffold.ClientTest{Dir: ".", Client: "sarma"}), `no test for the client "sarma"`)
	assert.NoDirExists(t, "brokertests")
}

func TestNewKeepsADirectoryThatHasTheNameOfTheTestsModule(t *testing.T) {
	enterService(t, hermetic.Files{"brokertests/notes.txt": "mine"})
	e, _, _ := newEditor()
	require.ErrorContains(t, e.NewClientTest(t.Context(), scaffold.ClientTest{Dir: ".", Client: "kafka-go"}), "exists and is not a module")
	assert.Equal(t, "mine", read(t, "brokertests/notes.txt"))
}

func TestNewWritesIntoANamedPackageOfTheServiceAndWarns(t *testing.T) {
	enterService(t, nil)
	t.Setenv("GOPROXY", "off")
	e, _, stderr := newEditor()
	e.HasPackage = true
	require.NoError(t, e.NewClientTest(t.Context(), scaffold.ClientTest{Dir: "faults", Client: "kafka-go"}))
	assert.FileExists(t, "faults/kafkago_test.go")
	assert.NoDirExists(t, "brokertests")
	assert.Contains(t, stderr.String(), "warning: example.com/orders contains production code")
	assert.Equal(t, serviceGoMod("v0.4.1"), read(t, "go.mod"))
}

func TestOnlyAPackageWithoutTestsGetsTheLimitOfCases(t *testing.T) {
	const advice = "call testenv.RunTogether() in TestMain"
	for name, tt := range map[string]struct {
		other               string
		getsMain, isAdvised bool
	}{
		"no tests":           {getsMain: true},
		"other tests":        {other: "func TestOrders(*testing.T) {}", isAdvised: true},
		"TestMain":           {other: "func TestMain(m *testing.M) { m.Run() }", isAdvised: true},
		"a limit of its own": {other: "func TestMain(m *testing.M) { testenv.SetParallel(3); m.Run() }"},
	} {
		t.Run(name, func(t *testing.T) {
			enterService(t, hermetic.Files{testsGoMod: pinnedTests[testsGoMod]})
			if tt.other != "" {
				hermetic.Files{"brokertests/other_test.go": "package brokertests\n" + tt.other}.Write(t, ".")
			}
			t.Setenv("GOPROXY", "off")
			e, _, stderr := newEditor()
			test := scaffold.ClientTest{Dir: ".", Client: "kafka-go", Name: "loss", Kind: scaffold.Producer}
			require.NoError(t, e.NewClientTest(t.Context(), test))
			main, _ := os.ReadFile("brokertests/main_test.go")
			assert.Equal(t, tt.getsMain, strings.Contains(string(main), "testenv.RunTogether()"))
			assert.Equal(t, tt.isAdvised, strings.Contains(stderr.String(), advice), stderr.String())
		})
	}
}
