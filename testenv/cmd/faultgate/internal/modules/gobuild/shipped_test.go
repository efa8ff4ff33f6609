package gobuild

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

const (
	codec   = "example.com/codec"
	metrics = "example.com/metrics"

	usesOldMetrics = `import "example.com/metrics"; const _ = metrics.Old`
)

var shippedClient = release(client, "v1.0.0")

// testsOfService returns a tests module, and the text that its notes go to. service and harness are the code of the
// service and of a module that stands for brokerfault, after their package clauses.
//
// The modules codec and metrics have the constant Old in v1.0.0, which the service ships, and New in v1.1.0, which
// brokerfault requires. The client imports codec.
func testsOfService(t *testing.T, service, harness string) (Module, *strings.Builder) {
	t.Helper()
	proxy := hermetic.NewProxy(t)
	for module, name := range map[string]string{codec: "codec", metrics: "metrics"} {
		proxy.Publish(module, "v1.0.0", "", hermetic.Files{"a.go": "package " + name + "; const Old = 1"})
		proxy.Publish(module, "v1.1.0", "", hermetic.Files{"a.go": "package " + name + "; const New = 1"})
	}
	proxy.Publish(client, "v1.0.0", "require "+codec+" v1.0.0", hermetic.Files{"a.go": `package client; import _ "example.com/codec"`})
	proxy.Publish("example.com/orders", "v1.0.0", "require "+metrics+" v1.0.0", hermetic.Files{"a.go": "package orders; " + service})
	proxy.Publish(pins.Harness, "v0.1.0", "require (\n"+codec+" v1.1.0\n"+metrics+" v1.1.0\n)",
		hermetic.Files{"testenv/a.go": "package testenv; " + harness})

	m := newModule(t, "require (\n"+client+" v1.0.0\nexample.com/orders v1.0.0\n"+pins.Harness+" v0.1.0\n)",
		client, "example.com/orders", pins.Harness+"/testenv")
	versions := func(context.Context, []string, ...ModuleVersion) (map[string]string, map[string]error, error) {
		return map[string]string{client: "v1.0.0", codec: "v1.0.0", metrics: "v1.0.0"}, nil, nil
	}
	notes := &strings.Builder{}
	m.Shipped = NewShipped(versions, m.Packages, notes)
	return m, notes
}

func TestOnlyTheClientsDependenciesFollowTheService(t *testing.T) {
	m, _ := testsOfService(t, `import _ "example.com/metrics"`, "")
	versions := versionsWith(t, m, shippedClient)
	assert.Equal(t, "v1.0.0", versions[codec])
	assert.Equal(t, "v1.1.0", versions[metrics])
	assert.Empty(t, m.Shipped.Exceptions())
}

func TestAnotherModuleFollowsTheServiceIfItsCodeNeedsThat(t *testing.T) {
	m, _ := testsOfService(t, usesOldMetrics, "")
	assert.Equal(t, "v1.0.0", versionsWith(t, m, shippedClient)[metrics])
}

func TestBuildSaysWhenItDiffersFromPlainGoTest(t *testing.T) {
	const line = "compile separately: go test has example.com/codec v1.1.0, and the service v1.0.0\n"
	for pinned, differs := range map[string]bool{"v1.0.0": false, "v1.1.0": true} {
		m, notes := testsOfService(t, "", "")
		_, err := m.Run(t.Context(), "mod", "edit", "-require="+codec+"@v1.1.0")
		require.NoError(t, err)
		tests, err := pins.Load(m.Dir)
		require.NoError(t, err)
		require.NoError(t, tests.PinDependencies([]pins.Dependency{{Module: codec, Source: pins.Source{Version: pinned}}}))
		versionsWith(t, m, shippedClient)
		assert.Equal(t, differs, strings.Contains(notes.String(), line), notes.String())
	}
}

func TestDependencyThatBreaksTheHarnessIsRaisedAndNamed(t *testing.T) {
	m, notes := testsOfService(t, "", `import "example.com/codec"; const _ = codec.New`)
	assert.Equal(t, "v1.1.0", versionsWith(t, m, shippedClient)[codec])
	assert.Contains(t, m.Shipped.Exceptions(),
		"not tested as shipped: example.com/codec is v1.1.0 in the tests, which do not build with v1.0.0")
	assert.NotContains(t, notes.String(), "not tested as shipped")
}

func TestRequirementsThatExcludeEachOtherCannotBePinned(t *testing.T) {
	m, _ := testsOfService(t, usesOldMetrics, `import "example.com/metrics"; const _ = metrics.New`)
	_, err := m.DependenciesToPin(t.Context(), []ModuleVersion{shippedClient})
	require.EqualError(t, err, "the service requires example.com/metrics v1.0.0, and brokerfault requires v1.1.0; "+
		"the tests compile with neither.\nUpgrade it in the service: go get example.com/metrics@v1.1.0")
}

func TestDependencyOfAProgramIsTestedAsShipped(t *testing.T) {
	const program = `func TestProgram() { env.RunProgram(testenv.ProgramSpec{Package: "example.com/orders"}) }` + "\n"
	for source, isNamed := range map[string]bool{
		program + "func TestMain() {}; func open() {}":                             false,
		"func TestService() { servicetest.Test(t, service) }":                      false,
		program + "func TestClaims() { kafkatest.Test(t, client) }":                true,
		"func TestBoth() { env.RunProgram(spec); env.RunService(consume) }":        true,
		`func TestOwn() { env.RunProgram(testenv.ProgramSpec{Package: "./cmd"}) }`: true,
	} {
		m, notes := testsOfService(t, "", `import "example.com/codec"; const _ = codec.New`)
		// The tag keeps the go command from compiling the file, and with it the standard library.
		hermetic.Files{"a_test.go": "//go:build never\n\npackage cases\n" + source}.Write(t, m.Dir)
		_, err := m.DependenciesToPin(t.Context(), []ModuleVersion{shippedClient})
		require.NoError(t, err)
		assert.Equal(t, isNamed, strings.Contains(notes.String(), "not tested as shipped"), source)
	}
}
