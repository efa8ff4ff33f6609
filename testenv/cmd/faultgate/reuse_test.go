package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestVerdictsOfTheBaseAreReusedWhileNothingHasChanged(t *testing.T) {
	tier.Harness(t)
	cases(t)
	t.Setenv("BROKERFAULT_CACHE", t.TempDir())
	git := func(args ...string) {
		out, err := exec.CommandContext(t.Context(), "git", append([]string{"-c", "user.name=a", "-c", "user.email=a@example.com"}, args...)...).CombinedOutput()
		require.NoError(t, err, string(out))
	}
	git("init", "-q")
	git("add", ".")
	git("commit", "-qm", "cases")
	compare := func(more ...string) string {
		var out, progress bytes.Buffer
		code := Main(append([]string{"compare", "-base", "old.mod", "-head", "go.mod"}, more...), &out, &progress)
		require.Equal(t, results.ExitOK, code, progress.String()+out.String())
		require.Contains(t, out.String(), "1 fixed")
		return progress.String()
	}
	const reused, ofBase = "(--reuse)", "with example.com/client v1.1.0"
	require.Contains(t, compare("-reuse"), ofBase)
	again := compare("-reuse")
	require.Contains(t, again, reused)
	require.NotContains(t, again, ofBase)
	require.Contains(t, compare(), ofBase, "it is off by default")
	moved := filepath.Join(t.TempDir(), "cache")
	require.NoError(t, os.Rename(os.Getenv("BROKERFAULT_CACHE"), moved))
	t.Setenv("BROKERFAULT_CACHE", moved)
	require.Contains(t, compare("-reuse"), reused, "another machine has the cache elsewhere")
	require.Contains(t, compare("-reuse", "-profile", "full"), ofBase, "a setting has changed")

	t.Setenv("BROKERFAULT_KAFKA", "acme/kafka:7")
	require.Contains(t, compare("-reuse"), "the tag of acme/kafka:7 may be moved to another image: name the image by its digest")
	t.Setenv("BROKERFAULT_KAFKA", "")

	require.NoError(t, os.WriteFile("more_test.go", []byte("package cases\n"), 0o600))
	changed := compare("-reuse")
	require.Contains(t, changed, ofBase, "a case may have changed")
	require.Contains(t, changed, "changes that are not committed")
}
