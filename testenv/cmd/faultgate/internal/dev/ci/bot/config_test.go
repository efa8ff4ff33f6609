package main

import (
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

const repository = "../../../../../../.."

func TestEachClientHasAGroupOfItsOwn(t *testing.T) {
	c, err := readConfig(repository + "/.github/dependabot.yml")
	require.NoError(t, err)
	others, ofGo := c.groupOf("github.com/spf13/cobra"), c.groupOf("golang.org/x/mod")
	require.NotEmpty(t, others)
	require.NotEmpty(t, ofGo)
	require.NotEqual(t, others, ofGo)
	taken := map[string]bool{others: true, ofGo: true}
	for _, lib := range library.All {
		group := c.groupOf(lib.Module)
		assert.NotEmpty(t, group, "%s is in the groups %v", lib.Module, c.groupsOf(lib.Module))
		assert.False(t, taken[group], "%s shares the group %s", lib.Module, group)
		taken[group] = true
	}
	assert.Equal(t, c.groupOf("github.com/twmb/franz-go"), c.groupOf("github.com/twmb/franz-go/pkg/kmsg"))
}

func TestEachModuleWithARequirementIsUpdated(t *testing.T) {
	c, err := readConfig(repository + "/.github/dependabot.yml")
	require.NoError(t, err)
	var dirs []string
	files := os.DirFS(repository)
	require.NoError(t, fs.WalkDir(files, ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && file != "." && file != ".ci" && strings.HasPrefix(entry.Name(), "."):
			return fs.SkipDir
		case entry.Name() != "go.mod":
			return nil
		}
		text, err := fs.ReadFile(files, file)
		if strings.Contains(string(text), "\nrequire ") {
			dirs = append(dirs, path.Join("/", path.Dir(file)))
		}
		return err
	}))
	assert.ElementsMatch(t, dirs, c.Directories)
}
