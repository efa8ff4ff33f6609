package scheduler

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func begin(t *testing.T, work string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command("sh", "-c", "sh -c '"+work+"' & child=$!; trap 'kill $child; exit' TERM; wait")
	require.NoError(t, cmd.Start())
	return cmd
}

func end(cmd *exec.Cmd) {
	_ = cmd.Process.Signal(syscall.SIGTERM)
	_ = cmd.Wait()
}

func TestProgramAtWorkWantsAProcessorAndOneThatWaitsDoesNot(t *testing.T) {
	if _, err := os.Stat("/proc/self/schedstat"); err != nil {
		t.Skip("the kernel does not count it")
	}
	whileTested := fmt.Sprintf("while kill -0 %d; do :; done", os.Getpid())
	waits, works := begin(t, "sleep 60"), begin(t, whileTested)
	defer end(waits)
	defer end(works)
	time.Sleep(300 * time.Millisecond) // until the shells have started their children
	measure := func(m *Meter, cmd *exec.Cmd) float64 {
		t.Helper()
		n, err := m.CPUs([]int{cmd.Process.Pid})
		require.NoError(t, err)
		return n
	}
	ofWaiting, ofWorking := NewMeter(), NewMeter()
	measure(ofWaiting, waits)
	measure(ofWorking, works)
	time.Sleep(time.Second)
	require.Less(t, measure(ofWaiting, waits), 0.1)
	require.Greater(t, measure(ofWorking, works), 0.7, "also where it does not get one")
	end(works)
	require.Zero(t, measure(ofWorking, works))
}
