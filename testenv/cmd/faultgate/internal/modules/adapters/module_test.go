package adapters

import (
	"bytes"
	"maps"
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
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
		files, err := Files(module, os.DirFS(testenvDir+"/.."))
		require.NoError(t, err)
		all := bytes.Join(slices.Collect(maps.Values(files)), nil)
		for _, other := range nestedPaths() {
			assert.Equal(t, other == module, bytes.Contains(files["go.mod"], []byte(other+" v")), "%s requires %s", module, other)
			assert.Equal(t, other == module, bytes.Contains(all, []byte(`"`+other+`"`)), "%s names %s", module, other)
		}
		assert.False(t, bytes.Contains(all, []byte("func TestFranzGo")), module)
	}
}

func TestVersionIsThatOfTheCheckoutOrElseTheRecommendedOne(t *testing.T) {
	const sarama = "github.com/IBM/sarama"
	db, err := findings.Load()
	require.NoError(t, err)
	source := fstest.MapFS{"go.sum": {Data: []byte("of the root")}}
	published, err := Files(sarama, source)
	require.NoError(t, err)
	assert.Contains(t, string(published["go.mod"]), sarama+" "+db.Client(sarama).Recommended+"\n")
	assert.Equal(t, "of the root", string(published["go.sum"]))

	source["testenv/clients/go.mod"] = &fstest.MapFile{Data: []byte("module clients\nrequire " + sarama + " v1.999.0\n")}
	source["testenv/clients/go.sum"] = &fstest.MapFile{Data: []byte("of the clients")}
	checkout, err := Files(sarama, source)
	require.NoError(t, err)
	assert.Contains(t, string(checkout["go.mod"]), sarama+" v1.999.0\n")
	assert.Equal(t, "of the clients", string(checkout["go.sum"]))
}

func TestCasesAreThoseOfTheCheckoutOrElseTheEmbeddedOnes(t *testing.T) {
	for _, module := range nestedPaths() {
		lib, _ := library.Of(module)
		source := fstest.MapFS{"go.sum": {}}
		published, err := Files(module, source)
		require.NoError(t, err)
		assert.Contains(t, slices.Collect(maps.Keys(published)), lib.Package+"/main_test.go")

		for _, name := range []string{"new_test.go", "grid_test.go"} {
			source["testenv/clients/"+lib.Package+"/"+name] = &fstest.MapFile{Data: []byte("package p\nimport \"" + lib.Module + "\"\n")}
		}
		checkout, err := Files(module, source)
		require.NoError(t, err)
		assert.ElementsMatch(t, []string{"go.mod", "go.sum", lib.Package + "/new_test.go"}, slices.Collect(maps.Keys(checkout)))
		assert.Contains(t, string(checkout[lib.Package+"/new_test.go"]), `"`+module+`"`)
	}
}

func TestLibraryOutsideTheNestedModuleIsRejected(t *testing.T) {
	for _, module := range []string{"", "example.com/client", "github.com/twmb/franz-go"} {
		_, err := Files(module, fstest.MapFS{})
		require.ErrorContains(t, err, "has no cases")
	}
}
