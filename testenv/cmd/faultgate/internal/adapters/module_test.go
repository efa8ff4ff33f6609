package adapters

import (
	"bytes"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// nestedPaths returns the module paths that Files accepts.
func nestedPaths() []string {
	var paths []string
	for _, lib := range library.All {
		if lib.Package != "" {
			paths = append(paths, lib.Paths()...)
		}
	}
	return paths
}

func TestModuleHasOnlyTheRequestedLibrary(t *testing.T) {
	for _, module := range nestedPaths() {
		files, err := Files(module)
		require.NoError(t, err)
		all := bytes.Join(slices.Collect(maps.Values(files)), nil)
		for _, other := range nestedPaths() {
			assert.Equal(t, other == module, bytes.Contains(files["go.mod"], []byte(other+" v")), "%s requires %s", module, other)
			assert.Equal(t, other == module, bytes.Contains(all, []byte(`"`+other+`"`)), "%s names %s", module, other)
		}
		assert.False(t, bytes.Contains(all, []byte("func TestFranzGo")), module)
	}
}

func TestLibraryOutsideTheNestedModuleIsRejected(t *testing.T) {
	for _, module := range []string{"", "example.com/client", "github.com/twmb/franz-go"} {
		_, err := Files(module)
		require.ErrorContains(t, err, "has no cases")
	}
}
