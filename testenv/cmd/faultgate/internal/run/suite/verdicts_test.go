package suite

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/hermetic"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/gitcmd"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestOnlyRunsWithAllChecksAreKeptForReuse(t *testing.T) {
	released := Runner{Suite: Suite{Dir: filepath.Join(t.TempDir(), "cases@v1.0.0")}}
	for partial, files := range map[results.Partial]int{"": 1, results.Shortened: 0} {
		cache, report := t.TempDir(), results.NewReport()
		report.Cells = []results.Cell{{Case: "orders/one", Verdict: evidence.NotRecovered, Partial: partial}}
		require.NoError(t, keep(cache, released, Set{}, report))
		kept, err := os.ReadDir(cache)
		require.NoError(t, err)
		require.Len(t, kept, files, partial)
	}
}

func TestVerdictsAreReusedWhileNothingHasChanged(t *testing.T) {
	r := newUnruly(t)
	for _, args := range [][]string{{"init"}, {"add", "."}, {"commit", "-m", "Add the cases"}} {
		_, err := gitcmd.Output(gitcmd.Command(t.Context(), r.Suite.Dir, nil, args...))
		require.NoError(t, err)
	}
	cache := filepath.Join(t.TempDir(), "verdicts")
	run := func(env ...string) string {
		var words strings.Builder
		r.Suite.Stderr = &words
		require.Equal(t, results.ExitOK, r.WithEnv(env...).RunCached(t.Context(), Set{}, cache).ExitCode())
		return words.String()
	}
	const ran = "running the tests"
	require.Contains(t, run(), ran)
	require.NotContains(t, run(), ran)
	require.NotContains(t, run("BROKERFAULT_CACHE="+t.TempDir()), ran, "another machine has the cache elsewhere")
	require.Contains(t, run("BROKERFAULT_PROFILE=full"), ran, "a setting has changed")
	const moved = "the tag of acme/kafka:7 may be moved to another image: name the image by its digest"
	require.Contains(t, run("BROKERFAULT_KAFKA=acme/kafka:7"), moved)

	hermetic.Files{"more_test.go": "package unruly\n"}.Write(t, r.Suite.Dir)
	changed := run()
	require.Contains(t, changed, ran, "a case may have changed")
	require.Contains(t, changed, "changes that are not committed")
}
