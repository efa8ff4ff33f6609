package check

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEveryIDInTheSourceIsRegistered(t *testing.T) {
	var components []string
	for _, c := range All() {
		component, _, _ := strings.Cut(c.ID, "/")
		components = append(components, component)
	}
	literal := regexp.MustCompile(`"((?:` + strings.Join(components, "|") + `)/[a-z-]+)"`)
	source := os.DirFS("../..")
	require.NoError(t, fs.WalkDir(source, ".", func(file string, _ fs.DirEntry, err error) error {
		hasAliases := file == "servicetest/accepted.go"
		if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") || hasAliases {
			return err
		}
		text, err := fs.ReadFile(source, file)
		for _, m := range literal.FindAllSubmatch(text, -1) {
			_, isRegistered := Find(string(m[1]))
			assert.True(t, isRegistered, "%s has the ID %s", file, m[1])
		}
		return err
	}))
}
