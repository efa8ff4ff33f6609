package gobuild

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/internal/hermetic"
)

func TestOlderClientTakesItsAddOnAlongInAWorkspace(t *testing.T) {
	publishClient(t)
	m := newModule(t, "require (\n"+client+" v1.1.0\n"+addOn+" v1.1.0\n)", client, addOn, "example.com/lib")
	const work = "go 1.27\n\nuse (\n\t.\n\t./lib\n)\n"
	hermetic.Files{
		"go.work":    work,
		"lib/go.mod": hermetic.GoMod("example.com/lib", "require "+client+" v1.2.0"),
		"lib/a.go":   "package lib",
	}.Write(t, m.Dir)
	t.Setenv("GOWORK", "")

	versions := versionsWith(t, m, release(client, "v1.0.0"))
	assert.Equal(t, "v1.0.0", versions[client])
	assert.Equal(t, "v1.0.0", versions[addOn])
	assert.Equal(t, filepath.Join(m.Dir, "lib"), versions["example.com/lib"])
	assert.Equal(t, work, read(t, m.Dir, "go.work"))
}
