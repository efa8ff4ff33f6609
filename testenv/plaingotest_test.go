package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The test runs itself as plain go test does: without -v, and with a log of its inputs for the cache.
func TestKnownBugIsAnOrdinarySkipThatGoTestDoesNotCache(t *testing.T) {
	if os.Getenv(childSetting) != "" {
		e := New(t, Case{NoFault: true, KnownBad: []Combination{{Check: "topic/no-loss", Open: "no release yet"}}})
		e.c.OfUser = true
		e.Named("topic/no-loss").Check("all records are stored", hasRead(1, 3))
		return
	}
	inputs := filepath.Join(t.TempDir(), "testlog.txt")
	run := func(flag string) string {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", flag)
		cmd.Env = append(os.Environ(), childSetting+"=1")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return string(out)
	}
	assert.NotContains(t, run("-test.testlogfile="+inputs), "known")
	logged, err := os.ReadFile(inputs)
	require.NoError(t, err)
	assert.Empty(t, string(logged), "go test would cache the result")
	assert.Regexp(t, `(?s)lost \(known\).*--- SKIP`, run("-test.v"))
}
