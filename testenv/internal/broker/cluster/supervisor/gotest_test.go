package supervisor

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/internal/tier"
)

// below runs go test with the script as its -exec program, which runs the program of startHelper.
// It returns the parent of that program, and what the program printed.
func below(t *testing.T, script string) (parent int, state helperState) {
	t.Helper()
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("there is no /proc here")
	}
	dir := t.TempDir()
	write := func(name, text string) {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700))
	}
	write("go.mod", "module example.com/any\n\ngo 1.27\n")
	write("any_test.go", "package any_test\n")
	// The program writes to a file, because go test holds back a test's output until the test
	// ends.
	write("program", "#!/bin/sh\n"+strings.ReplaceAll(script, "PROGRAM", `'`+os.Args[0]+`' "$@" >state`)+"\n")
	cmd := exec.Command("go", "test", "-vet=off", "-exec", "./program", ".")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), envHelper+"="+endNever, "TMPDIR="+t.TempDir(), "GOFLAGS=", "GOWORK=off")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		awaitSupervisor(t, state)
	})
	require.Eventually(t, func() bool {
		f, err := os.Open(filepath.Join(dir, "state"))
		if err != nil {
			return false
		}
		defer f.Close()
		line, err := bufio.NewReader(f).ReadBytes('\n')
		return err == nil && json.Unmarshal(line, &state) == nil
	}, 2*time.Minute, 20*time.Millisecond, "go test does not start the program")
	self, err := parentOf(state.Supervisor)
	require.NoError(t, err)
	parent, err = parentOf(self)
	require.NoError(t, err)
	return parent, state
}

func TestTestBinaryEndsWithItsGoTest(t *testing.T) {
	tier.Harness(t)
	parent, state := below(t, "exec PROGRAM")
	require.Equal(t, "go", programName(parent))
	require.Len(t, alive(state.PIDs), helperSize)
	require.NoError(t, syscall.Kill(parent, syscall.SIGKILL))
	requireGone(t, state)
}

// The -exec program of go test may exit while the test is still running.
func TestTestBinaryOutlivesAnotherParent(t *testing.T) {
	tier.Harness(t)
	parent, state := below(t, "PROGRAM &\nwait")
	require.Equal(t, "program", programName(parent))
	require.NoError(t, syscall.Kill(parent, syscall.SIGKILL))
	require.Never(t, func() bool { return len(alive(state.PIDs)) < helperSize }, 4*parentEvery, 20*time.Millisecond)
}
