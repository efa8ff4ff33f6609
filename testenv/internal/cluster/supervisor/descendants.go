package supervisor

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/system/procfs"
)

// Marked returns the processes whose environment has a [Command.Marker]. It finds none without /proc.
func Marked(marker string) (pids []int) {
	if marker == "" {
		return nil
	}
	processes, _ := procfs.Processes()
	for _, pid := range processes {
		if environment, _ := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "environ")); bytes.Contains(environment, []byte(marker+"\x00")) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// killMarked kills the marked processes, and those that they fork meanwhile.
func killMarked(marker string) {
	killed := map[int]bool{}
	for more := true; more; {
		more = false
		for _, pid := range Marked(marker) {
			if p, err := os.FindProcess(pid); err == nil && !killed[pid] {
				killed[pid], more = true, true
				_ = p.Kill()
				_ = p.Release()
			}
		}
	}
}
