package suite

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStoredGoFlagsCountUnlessTheEnvironmentHasSome(t *testing.T) {
	s := &Suite{Dir: t.TempDir()}
	require.NoError(t, os.WriteFile(filepath.Join(s.Dir, "go.mod"), []byte("module x\n"), 0o600))
	t.Setenv("GOENV", filepath.Join(t.TempDir(), "env"))
	t.Setenv("GOFLAGS", "")
	_, err := s.goCommand(t.Context(), "env", "-w", "GOFLAGS=-mod=vendor -tags=a")
	require.NoError(t, err)
	require.Equal(t, []string{"GOFLAGS=-mod=readonly -tags=a"}, s.ownVendor())
	t.Setenv("GOFLAGS", "-tags=b")
	require.Empty(t, s.ownVendor())
}
