package results

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTooManyResultsAreRejected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run.json")
	require.NoError(t, os.WriteFile(path, []byte(`{"cells":[],"failures":[{}`+strings.Repeat(",{}", 250_000-1)+"]}"), 0o600))
	_, err := Read(path)
	require.NoError(t, err)
	_, err = Merge([]string{path, path})
	require.ErrorContains(t, err, "limit of 250000")
}

func TestFileSizeLimitIsTheReleasedOne(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run.json")
	require.NoError(t, os.WriteFile(path, nil, 0o600))
	require.NoError(t, os.Truncate(path, 256<<20+1))
	_, err := Read(path)
	require.ErrorContains(t, err, "more than 256 MB")
}

func TestTooManyNestedObjectsAreRejected(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run.json")
	require.NoError(t, os.WriteFile(path, []byte(`{"cells":[],"other":[{}`+strings.Repeat(",{}", 2_500_000)+"]}"), 0o600))
	_, err := Read(path)
	require.ErrorContains(t, err, "JSON objects")
	require.NoError(t, os.WriteFile(path, []byte(`{"cells":[],"other":"\"`+strings.Repeat("{", 2_500_001)+`"}`), 0o600))
	_, err = Read(path)
	require.NoError(t, err)
}
