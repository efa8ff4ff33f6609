package pulsar

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
)

// Compilers order the constant pool differently, so the test compares the disassembled classes.
func TestEmbeddedAgentMatchesItsSource(t *testing.T) {
	tier.Harness(t)
	if _, err := exec.LookPath("javac"); err != nil && os.Getenv("BROKERFAULT_REQUIRE") != "1" {
		t.Skip("it needs a JDK")
	}
	run := func(name string, args ...string) string {
		out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return regexp.MustCompile(`#\d+,? *`).ReplaceAllString(string(out), "")
	}
	fresh := t.TempDir()
	run("javac", "--release", "17", "-g:none", "-d", fresh, "BookieStopsLast.java")
	want := run("javap", "-p", "-c", filepath.Join(fresh, "BookieStopsLast.class"))
	require.Equal(t, want, run("javap", "-p", "-c", "BookieStopsLast.class"), "run go generate")
}
