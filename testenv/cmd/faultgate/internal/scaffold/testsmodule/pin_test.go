package testsmodule

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// pinnedTests is a tests module that has pinned the version of kafka-go that the service begins with. It has no test file,
// because that would make the go command compile the standard library.
var pinnedTests = hermetic.Files{
	testsGoMod: hermetic.GoMod("example.com/orders/brokertests",
		"require "+pins.Harness+" v0.1.0\nreplace "+kafkaGo+" => "+kafkaGo+" v0.4.1"),
	"brokertests/a.go": `package brokertests; import (_ "` + kafkaGo + `"; _ "` + pins.Harness + `/testenv")`,
}

func TestPinFollowsAnUpgradeOfTheServiceAndThenChangesNothing(t *testing.T) {
	enterService(t, pinnedTests)
	hermetic.Files{"go.mod": serviceGoMod("v0.4.2")}.Write(t, ".")

	e, stdout, _ := newEditor()
	require.NoError(t, e.Pin(t.Context(), "brokertests", ""))
	assert.Contains(t, stdout.String(), "  - replace "+kafkaGo+" => "+kafkaGo+" v0.4.1\n")
	assert.Contains(t, stdout.String(), "  + replace "+kafkaGo+" => "+kafkaGo+" v0.4.2\n")
	assert.Contains(t, read(t, testsGoMod), codec+" => "+codec+" v1.0.0 // faultgate pin")
	assert.Equal(t, serviceGoMod("v0.4.2"), read(t, "go.mod"))

	stdout.Reset()
	require.NoError(t, e.Pin(t.Context(), "brokertests", ""))
	assert.Contains(t, stdout.String(), "go.mod is up to date.")
}

func TestFailedPinRestoresTheModule(t *testing.T) {
	enterService(t, pinnedTests)
	hermetic.Files{"go.mod": serviceGoMod("v0.4.99")}.Write(t, ".")

	e, _, _ := newEditor()
	err := e.Pin(t.Context(), "brokertests", "v0.2.0")
	require.ErrorAs(t, err, new(results.EnvironmentError))
	require.ErrorContains(t, err, "v0.4.99")
	assert.Equal(t, pinnedTests[testsGoMod], read(t, testsGoMod))
	assert.NoFileExists(t, "brokertests/go.sum")
}

func TestPinRejectsTheServiceItself(t *testing.T) {
	enterService(t, pinnedTests)
	e, _, _ := newEditor()
	require.ErrorContains(t, e.Pin(t.Context(), ".", ""), "example.com/orders is not the tests module of a service")
}

func TestPinFollowsTheGodebugDefaultsOfTheService(t *testing.T) {
	enterService(t, pinnedTests)
	hermetic.Files{testsGoMod: pinnedTests[testsGoMod] + "\ngodebug execerrdot=0\n"}.Write(t, ".")
	const mark = " // faultgate pin: as in the service\n"
	hermetic.Files{"go.mod": serviceGoMod("v0.4.1") + "\ngodebug (\ndefault=go1.21\npanicnil=1\n)\n"}.Write(t, ".")
	e, stdout, _ := newEditor()
	require.NoError(t, e.Pin(t.Context(), "brokertests", ""))
	assert.Contains(t, stdout.String(), "  + godebug default=go1.21\n")
	assert.Contains(t, read(t, testsGoMod), "default=go1.21"+mark)
	assert.Contains(t, read(t, testsGoMod), "panicnil=1"+mark)

	hermetic.Files{"go.mod": serviceGoMod("v0.4.1")}.Write(t, ".")
	require.NoError(t, e.Pin(t.Context(), "brokertests", ""))
	assert.NotContains(t, read(t, testsGoMod), mark)
	assert.Contains(t, read(t, testsGoMod), "execerrdot=0", "the user's own setting stays")
}

func TestPinLeavesOutAndNamesTheGodebugSettingsThatGoHasRemoved(t *testing.T) {
	enterService(t, pinnedTests)
	gomod := strings.Replace(serviceGoMod("v0.4.1"), "go 1.27", "go 1.26.0", 1)
	hermetic.Files{"go.mod": gomod + "\ngodebug (\ntlsrsakex=1\npanicnil=1\n)\n"}.Write(t, ".")
	e, _, stderr := newEditor()
	require.NoError(t, e.Pin(t.Context(), "brokertests", ""))
	assert.Contains(t, stderr.String(), "not tested as shipped: godebug tlsrsakex=1")
	assert.Contains(t, read(t, testsGoMod), "panicnil=1")
	assert.NotContains(t, read(t, testsGoMod), "tlsrsakex")
}
