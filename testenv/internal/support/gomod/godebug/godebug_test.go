package godebug

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTableHasTheSettingsThatGoHasRemoved(t *testing.T) {
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	require.NoError(t, err)
	table, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "src", "internal", "godebugs", "table.go"))
	require.NoError(t, err)
	var keys []string
	for _, match := range regexp.MustCompile(`Name: "(\w+)", Removed:`).FindAllStringSubmatch(string(table), -1) {
		keys = append(keys, match[1])
	}
	assert.ElementsMatch(t, keys, slices.Collect(maps.Keys(removed)))
}
