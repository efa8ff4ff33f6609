package buildcache

import (
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var module = map[string]string{
	"go.mod":                 "module m\ngo 1.26\nrequire client v1.0.0\nreplace client => ./client\n",
	"client/go.mod":          "module client\n",
	"client/client.go":       "package client\n",
	"cases/doc.go":           "package cases\n",
	"cases/a_test.go":        "package cases\nimport _ \"m/harness\"\n",
	"cases/external_test.go": "package cases_test\nimport _ \"embed\"\n//go:embed own.txt\nvar s string\n",
	"cases/own.txt":          "a",
	"cases/testdata/a.txt":   "a",
	"harness/harness.go":     "package harness\nimport (_ \"client\"; \"embed\")\n//go:embed *.json\nvar f embed.FS\n",
	"harness/a_test.go":      "package harness\n",
	"harness/data.json":      "1",
	"harness/generated.json": "1",
	"other/a_test.go":        "package other\n",
}

// keyWith returns the key of the tests of cases in a new copy of the module, in which some files differ.
func keyWith(t *testing.T, changed map[string]string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	files := maps.Clone(module)
	maps.Copy(files, changed)
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	in, err := Load(t.Context(), dir, []string{filepath.Join(dir, "harness/generated.json")})
	require.NoError(t, err)
	key, err := in.TestKey("m/cases")
	require.NoError(t, err)
	return key
}

func TestKeyChangesExactlyWithTheInputsOfTheTestBinary(t *testing.T) {
	t.Setenv("GOFLAGS", "-buildvcs=false")
	t.Setenv("GOWORK", "off")
	before := keyWith(t, nil)
	for file, text := range map[string]string{
		"go.mod":                 module["go.mod"] + "godebug panicnil=1\n",
		"client/client.go":       "package client // edited\n",
		"cases/a_test.go":        module["cases/a_test.go"] + "// edited\n",
		"cases/new_test.go":      "package cases\n",
		"cases/external_test.go": module["cases/external_test.go"] + "// edited\n",
		"cases/own.txt":          "b",
		"cases/testdata/a.txt":   "b",
		"harness/data.json":      "2",
	} {
		assert.NotEqual(t, before, keyWith(t, map[string]string{file: text}), file)
	}
	assert.Equal(t, before, keyWith(t, map[string]string{
		"harness/a_test.go": "package harness // edited\n", "harness/generated.json": "2", "other/a_test.go": "package other // edited\n",
	}))
	t.Setenv("GOFLAGS", "-buildvcs=false -tags=harness")
	assert.NotEqual(t, before, keyWith(t, nil), "a build tag")
}

func TestKeyHasTheVersionOfADependencyAndOfItsReplacement(t *testing.T) {
	keys := map[string]bool{}
	for _, m := range []listedModule{
		{Path: "client", Version: "v1.0.0"},
		{Path: "client", Version: "v1.1.0"},
		{Path: "client", Version: "v1.0.0", Replace: &listedModule{Path: "client", Version: "v0.9.0"}},
		{Path: "client", Version: "v1.0.0", Replace: &listedModule{Path: "fork", Version: "v0.9.0"}},
	} {
		in := Inputs{packages: map[string]listedPackage{"client": {ImportPath: "client", Module: &m}}}
		key, err := in.Key("client")
		require.NoError(t, err)
		keys[key] = true
	}
	assert.Len(t, keys, 4)
}
