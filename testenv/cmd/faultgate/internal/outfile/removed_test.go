package outfile

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSuccessorOfARemovedFileKeepsItsLinkAndPermissions(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("report", []byte("old"), 0o600))
	require.NoError(t, os.Chmod("report", 0o660))
	require.NoError(t, os.Symlink("report", "link"))
	var earlier Removed
	for _, path := range []string{"link", "missing", "."} {
		require.NoError(t, earlier.Remove(path))
	}
	assert.NoFileExists(t, "report")

	require.NoError(t, earlier.Stream("link", Text("new")))
	text, err := os.ReadFile("link")
	require.NoError(t, err)
	assert.Equal(t, "new", string(text))
	info, err := os.Lstat("report")
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o660), info.Mode())
}
