package gate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTooManyResultsAreRejected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run.json")
	require.NoError(t, os.WriteFile(path, []byte(`{"cells":[],"failures":[{}`+strings.Repeat(",{}", maxResults-1)+"]}"), 0o600))
	_, err := Read(path)
	require.NoError(t, err)
	_, err = Merge([]string{path, path})
	require.ErrorContains(t, err, "limit of 50000")
}
