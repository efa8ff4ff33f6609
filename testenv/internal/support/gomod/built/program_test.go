package built

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

func TestProgramNamesTheClientsThatItIsBuiltWith(t *testing.T) {
	tier.Harness(t)
	const client, part, other = "github.com/twmb/franz-go", "github.com/twmb/franz-go/pkg/kmsg", "example.com/logger"
	proxy := hermetic.NewProxy(t)
	for _, module := range []string{client, part, other} {
		proxy.Publish(module, "v1.0.0", "", hermetic.Files{"a.go": "package a"})
		proxy.Publish(module, "v1.1.0", "", hermetic.Files{"a.go": "package a"})
	}
	dir := t.TempDir()
	const requires = "require " + client + " v1.1.0\nrequire " + part + " v1.1.0\nrequire " + other + " v1.1.0\n"
	hermetic.Files{
		"go.mod":  hermetic.GoMod("example.com/billing", requires+"replace "+client+" => "+client+" v1.0.0"),
		"main.go": `package main; import (_ "` + client + `"; _ "` + part + `"; _ "` + other + `"); func main() {}`,
	}.Write(t, dir)
	_, err := gocmd.Runner{Dir: dir}.Run(t.Context(), "build", "-mod=mod", "-buildvcs=false", "-o", "billing", ".")
	require.NoError(t, err)

	want := []pins.Dependency{{Module: client, Source: pins.Source{Version: "v1.0.0"}}}
	assert.Equal(t, want, ClientsOfProgram(filepath.Join(dir, "billing")))
	assert.Empty(t, ClientsOfProgram(filepath.Join(dir, "main.go")))
}
