package supervisor

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// envHelper turns this test binary into a program that uses a supervisor. Its value says how the
// program ends.
const envHelper = "SUPERVISOR_TEST_HELPER"

const (
	endNever   = "never" // it is killed from outside
	endPanic   = "panic"
	endExit    = "exit"
	endReturn  = "return"
	helperSize = 3 // processes that it starts
)

// gone ends the wait for a process or a file to disappear. The processes of these tests would run for five minutes.
const gone = time.Minute

func TestMain(m *testing.M) {
	if how := os.Getenv(envHelper); how != "" {
		help(how)
		os.Exit(0)
	}
	if os.Getenv(envHabit) != "" {
		if err := runWithHabit(); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	_ = flag.Set("test.parallel", "8") // The parallel tests mostly wait. The command line overrides this.
	os.Exit(m.Run())
}

// helperState is what the program prints about itself.
type helperState struct {
	Dir        string
	TempDir    string
	Supervisor int
	PIDs       []int
}

// help is the program: it starts a few processes, prints their PIDs and ends.
func help(how string) {
	fail := func(err error) {
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
	s, err := Current()
	fail(err)
	state := helperState{Dir: s.Dir}
	state.TempDir, _, err = TempDir("", "beside-")
	fail(err)
	fail(os.WriteFile(filepath.Join(state.TempDir, "file"), nil, 0o600))
	for range helperSize {
		// The shell and its child simulate a start script and its JVM.
		p, err := s.Start(Command{Args: []string{"sh", "-c", "sleep 300 & sleep 301; true"}, Dir: s.Dir, Log: filepath.Join(s.Dir, "log")})
		fail(err)
		state.PIDs = append(state.PIDs, p.PID)
	}
	state.Supervisor, err = parentOf(state.PIDs[0])
	fail(err)
	fail(json.NewEncoder(os.Stdout).Encode(state))
	switch how {
	case endPanic:
		panic("the test panicked")
	case endExit:
		os.Exit(3)
	case endReturn:
		return
	}
	select {}
}

func parentOf(pid int) (int, error) {
	text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	if err != nil {
		return 0, err
	}
	// pid (name) state ppid
	_, rest, _ := strings.Cut(string(text), ") ")
	return strconv.Atoi(strings.Fields(rest)[1])
}

// startHelper starts the program with its own directory for sessions.
func startHelper(t *testing.T, root, how string) (*exec.Cmd, helperState) {
	t.Helper()
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		t.Skip("there is no /proc here")
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), envHelper+"="+how, "TMPDIR="+root)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	var state helperState
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		awaitSupervisor(t, state)
	})
	line, err := bufio.NewReader(out).ReadBytes('\n')
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(line, &state))
	require.Len(t, state.PIDs, helperSize)
	return cmd, state
}

// awaitSupervisor waits for the supervisor of an ended program to exit. Until then the supervisor renames directories,
// which the cleanup of the test's directory would miss.
func awaitSupervisor(t *testing.T, state helperState) {
	t.Helper()
	require.Eventually(t, func() bool { return !runs(state.Supervisor) }, gone, 10*time.Millisecond, "the supervisor is left")
}

// alive returns the process groups that still have a process.
func alive(pids []int) []int {
	var still []int
	for _, pid := range pids {
		if syscall.Kill(-pid, 0) == nil {
			still = append(still, pid)
		}
	}
	return still
}

func requireGone(t *testing.T, state helperState) {
	t.Helper()
	require.Eventually(t, func() bool { return len(alive(state.PIDs)) == 0 }, gone, 10*time.Millisecond, "processes are left")
	require.Eventually(t, func() bool {
		_, err := os.Stat(state.Dir)
		return os.IsNotExist(err)
	}, gone, 10*time.Millisecond, "the session's directory is left")
	require.NoDirExists(t, state.TempDir)
}
