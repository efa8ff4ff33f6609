package gobuild

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
)

const (
	client = "example.com/client"
	addOn  = "example.com/addon"
	fork   = "example.com/fork"
)

// publishClient creates a proxy with releases of the client, of a fork and of an add-on. The client has the package
// newer from v1.1.0, and each release of the add-on requires the same release of the client.
func publishClient(t *testing.T) *hermetic.Proxy {
	t.Helper()
	proxy := hermetic.NewProxy(t)
	for _, version := range []string{"v1.0.0", "v1.1.0", "v1.2.0"} {
		source := hermetic.Files{"a.go": "package client"}
		if version != "v1.0.0" {
			source["newer/a.go"] = "package newer"
		}
		proxy.Publish(client, version, "", source)
		proxy.Publish(addOn, version, "require "+client+" "+version, hermetic.Files{"a.go": "package addon"})
	}
	proxy.Publish(fork, "v1.5.0", "", hermetic.Files{"a.go": "package client"})
	return proxy
}

// newModule creates a module whose only package has the imports. It has no test file, because that would make the go
// command compile the standard library.
func newModule(t *testing.T, directives string, imports ...string) Module {
	t.Helper()
	dir := hermetic.RealTempDir(t)
	source := "package cases\n"
	for _, path := range imports {
		source += `import _ "` + path + "\"\n"
	}
	hermetic.Files{"go.mod": hermetic.GoMod("example.com/cases", directives), "a.go": source}.Write(t, dir)
	return Module{Dir: dir, Packages: []string{"./..."}}
}

// versionsWith returns the version of each module that m's packages are built from with these clients.
func versionsWith(t *testing.T, m Module, clients ...ModuleVersion) map[string]string {
	t.Helper()
	selected, done, err := m.WithShipped(t.Context(), clients)
	require.NoError(t, err)
	defer done()
	build, err := m.loadBuild(t.Context(), selected.Env)
	require.NoError(t, err)
	require.Empty(t, build.failed())
	return build.versions()
}

func release(module, version string) ModuleVersion {
	return ModuleVersion{Module: module, Version: version}
}

func read(t *testing.T, dir, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, name))
	require.NoError(t, err)
	return string(text)
}
