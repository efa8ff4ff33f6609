package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

func TestWithinBlocksAConfirmedRegressionAndEndsATestThatHangs(t *testing.T) {
	tier.Harness(t)
	cases(t)
	result := decision(t, results.ExitFailed, "-within", "10m", "-base", "go.mod", "-head", "old.mod")
	require.Equal(t, []int{3, 3}, []int{result.Changes[0].BaseRuns.All, result.Changes[0].HeadRuns.All})

	hangs := strings.NewReplacer(`"os"`, `"os"; "os/signal"; "time"`, `t.Attr("budget_ms", "30000")`, `signal.Ignore(os.Interrupt); time.Sleep(time.Hour)`)
	writeFiles(t, map[string]string{"x_test.go": hangs.Replace(healsAtTwo)})
	out, _ := says(t, results.ExitEnvironment, "compare", "-within", "3s", "-base", "old.mod")
	require.Contains(t, out, "3s was too short: a decision needs about --within 6m")
	require.NotContains(t, out, "interrupted")
}

func TestInvalidWithinIsRejected(t *testing.T) {
	for _, flags := range [][]string{{"0"}, {"-5m"}, {"25h"}, {"5"}, {"5m", "-reuse"}} {
		_, words := says(t, exitUsage, append([]string{"compare", "-base", "main", "-within"}, flags...)...)
		require.Contains(t, words, "within")
	}
}

func TestRetractedHeadBlocksEvenIfItDoesNotBuild(t *testing.T) {
	tier.Harness(t)
	cases(t)
	latest := filepath.Join(strings.TrimPrefix(os.Getenv("GOPROXY"), "file://"), clientModule, "@v", "v1.3.0.mod")
	require.NoError(t, os.WriteFile(latest, []byte("module "+clientModule+"\n\ngo 1.26\n\nretract v1.2.0 // it corrupts offsets\n"), 0o600))
	const reason = "example.com/client v1.2.0: it corrupts offsets"
	out, words := says(t, results.ExitFailed, "compare", "-base", "old.mod")
	require.Contains(t, out, reason)
	require.Contains(t, out, "1 fixed")
	require.Regexp(t, "(?s)"+reason+".*build and run", words)
	_, words = says(t, results.ExitFailed, "compare", "-fail-fast", "-base", "old.mod")
	require.NotContains(t, words, "build and run")
	t.Run("offline", func(t *testing.T) {
		t.Setenv("GOPROXY", "off")
		out, _ := says(t, results.ExitFailed, "compare", "-fail-fast", "-base", "old.mod")
		require.Contains(t, out, reason)
	})
	writeFiles(t, map[string]string{"x_test.go": healsAtTwo + "\nvar _ = client.Missing\n"})
	require.Len(t, decision(t, results.ExitFailed, "-base", "old.mod").Retracted, 1)
}
