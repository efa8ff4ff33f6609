package gocmd

import (
	"net/http"
	"net/http/httptest"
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

func TestErrorNamesTheModuleThatAProxyRejects(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "This version is not available.", http.StatusForbidden)
	}))
	defer proxy.Close()
	r := Runner{Dir: t.TempDir()}
	require.NoError(t, os.WriteFile(filepath.Join(r.Dir, "go.mod"), []byte("module x\nrequire example.com/blocked v1.2.3\n"), 0o600))
	_, err := r.RunWith(t.Context(), []string{"GOPROXY=" + proxy.URL, "GOSUMDB=off", "GOMODCACHE=" + t.TempDir()}, "mod", "download")
	require.ErrorContains(t, err, "example.com/blocked@v1.2.3: reading ")
	require.ErrorContains(t, err, "This version is not available.")

	require.Equal(t, "go: a\n\tb", WithoutProgress("go: downloading example.com/a v1.0.0\ngo: a\n\tb\n"))
}
