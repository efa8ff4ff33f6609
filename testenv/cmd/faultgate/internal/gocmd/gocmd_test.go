package gocmd

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredGoFlagsCountUnlessTheEnvironmentHasSome(t *testing.T) {
	r := Runner{Dir: t.TempDir()}
	require.NoError(t, os.WriteFile(filepath.Join(r.Dir, "go.mod"), []byte("module x\n"), 0o600))
	t.Setenv("GOENV", filepath.Join(t.TempDir(), "env"))
	t.Setenv("GOFLAGS", "")
	_, err := r.Run(t.Context(), "env", "-w", "GOFLAGS=-mod=vendor -tags=a")
	require.NoError(t, err)
	require.Equal(t, []string{"GOFLAGS=-mod=readonly -tags=a"}, r.OwnVendor())
	t.Setenv("GOFLAGS", "-tags=b")
	require.Empty(t, r.OwnVendor())
}
