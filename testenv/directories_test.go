package testenv

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
	"github.com/brokerfault/brokerfault/testenv/internal/system/tmpfs"
)

// inDirectory makes this test binary run one of the scenarios below, in a directory for
// temporary files that a test has chosen.
const inDirectory = "DIRECTORY_SCENARIO"

// TestScenarioInDirectory is run by the tests below in a process of its own.
func TestScenarioInDirectory(t *testing.T) {
	scenario, is := os.LookupEnv(inDirectory)
	if !is {
		t.Skip("it is run by the tests of directories")
	}
	e := New(t, Case{Name: "testenv/directory"})
	if scenario == "pulsar" {
		s := startPulsarSubject(e)
		e.Inject(s.broker.Restart())
		e.Recovers("a handshake succeeds", 30*time.Second, s.handshake)
		return
	}
	e.Inject(Fault{Name: "a fault", Apply: nothing, Bites: nothing, Heal: nothing}).Heal()
	// What a broker, or another program, writes until there is no room.
	require.Error(t, os.WriteFile(filepath.Join(os.TempDir(), "data"), make([]byte, 8<<20), 0o600))
	e.Witness("a fresh client sends", nothing)
	e.Recovers("the client sends", 100*time.Millisecond, func(context.Context) error { return errors.New("timed out") })
}

func nothing(context.Context) error { return nil }

func TestFullDiskIsNobodysFault(t *testing.T) {
	dir := t.TempDir()
	cmd := tmpfs.Command(t, "size=4m", dir, os.Args[0], "-test.run", "^TestScenarioInDirectory$", "-test.v")
	cmd.Env = append(os.Environ(), inDirectory+"=full", "TMPDIR="+dir)
	out, err := cmd.CombinedOutput()
	require.Error(t, err, string(out))
	require.Contains(t, string(out), "verdict environment\n")
	require.Contains(t, string(out), "reason_kind disk-full\n")
	require.Contains(t, string(out), "environment: the disk of the directory for temporary files is full: "+dir)
	require.NotContains(t, string(out), "at fault")
}

// Pulsar makes a URL, a list and a file of properties of its directory's path, and Java reads no
// such name in the locale C.
func TestBrokerRunsInADirectoryOfAnyName(t *testing.T) {
	tier.Harness(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), `é日 a,"%c${x}[]*:;#'\`)
	require.NoError(t, os.Mkdir(dir, 0o700))
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run", "^TestScenarioInDirectory$", "-test.v")
	cmd.Env = append(os.Environ(), inDirectory+"=pulsar", "TMPDIR="+dir, "LC_ALL=C")
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, string(out))
	require.Contains(t, string(out), "verdict recovered\n")
}
