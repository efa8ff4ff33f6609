package container

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// PID implements runtime.Node.
func (n *node) PID() int { return int(n.pid.Load()) }

// visible returns the PID that the engine reports for a container, or 0 if another process has
// that PID here: the engine may run in a virtual machine, or the test in a container itself. The
// control groups of a container's process are named after the container.
func visible(pid int, container string) int {
	groups, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "cgroup"))
	if err != nil || container == "" || !strings.Contains(string(groups), container) {
		return 0
	}
	return pid
}
