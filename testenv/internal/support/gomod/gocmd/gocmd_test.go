package gocmd

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
)

func TestOldestGoIsTheGoLineOfTheModule(t *testing.T) {
	gomod, err := os.ReadFile("../../../../../go.mod")
	require.NoError(t, err)
	assert.Contains(t, string(gomod), "\ngo "+OldestGo+"\n")
}

func TestGoGetsItsDirectoryAndVariablesAndReportsItsErrors(t *testing.T) {
	dir := hermetic.RealTempDir(t)
	const script = "#!/bin/sh\ncase $* in *fail*) echo ' it failed ' >&2; exit 3;; esac\necho \"$* $KEPT $SET $(pwd -P)\"\n"
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go"), []byte(script), 0o700))
	t.Setenv("PATH", dir)
	t.Setenv("KEPT", "kept")
	t.Setenv("SET", "old")
	out, err := Output(Command(t.Context(), dir, []string{"SET=new"}, "list", "-m"))
	require.NoError(t, err)
	assert.Equal(t, "list -m kept new "+dir, out)

	_, err = Output(Command(t.Context(), dir, nil, "list", "fail"))
	require.EqualError(t, err, "go list: exit status 3: it failed")
}
