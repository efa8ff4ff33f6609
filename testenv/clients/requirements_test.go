package clients

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

func direct(t *testing.T, file string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	gomod, err := modfile.Parse(file, text, nil)
	require.NoError(t, err)
	versions := map[string]string{}
	for _, r := range gomod.Require {
		if !r.Indirect {
			versions[r.Mod.Path] = r.Mod.Version
		}
	}
	return versions
}

func TestDependabotUpdatesThisModuleTogetherWithTheRoot(t *testing.T) {
	here := direct(t, "go.mod")
	for module, version := range direct(t, "../../go.mod") {
		assert.NotEmpty(t, here[module], "import a package of %s in testenv/clients/requirements.go, and run go mod tidy there", module)
		if _, isClient := library.Of(module); isClient {
			assert.Equal(t, version, here[module], "the gate compares %s in the root module only", module)
		}
	}
}
