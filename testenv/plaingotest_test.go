package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The test runs itself as plain go test does: without -v, and with a log of its inputs for the cache.
func TestKnownBugOfAUserIsShownByEveryPlainRun(t *testing.T) {
	const variable = "TEST_PACKAGE_OF"
	if owner := os.Getenv(variable); owner != "" {
		e := New(t, Case{NoFault: true, KnownBad: []Combination{{Check: "topic/no-loss", Open: "no release yet"}}})
		e.c.OfUser = owner == "user"
		e.Named("topic/no-loss").Check("all records are stored", hasRead(1, 3))
		return
	}
	for _, owner := range []string{"user", "brokerfault"} {
		inputs := filepath.Join(t.TempDir(), "testlog.txt")
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.testlogfile="+inputs)
		cmd.Env = append(os.Environ(), variable+"="+owner)
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		isShown := strings.Contains(string(out), "skipped for a known bug: "+t.Name()+": lost (known)")
		assert.Equal(t, owner == "user", isShown, "%s", out)
		logged, err := os.ReadFile(inputs)
		require.NoError(t, err)
		assert.Empty(t, string(logged), "go test would cache the result")
	}
}
