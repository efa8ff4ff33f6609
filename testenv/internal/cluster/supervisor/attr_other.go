//go:build unix && !linux

package supervisor

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

func processGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true}
}

func ownSession() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true}
}

// awaitEnd polls: there is no waitid here that leaves the process unreaped.
func awaitEnd(pid int) {
	for syscall.Kill(-pid, 0) == nil {
		time.Sleep(20 * time.Millisecond)
	}
}

// programName returns the name of a running program, or an empty string.
func programName(pid int) string {
	path, err := exec.Command("ps", "-o", "comm=", "-p", strconv.Itoa(pid)).Output()
	if err != nil {
		return ""
	}
	return filepath.Base(strings.TrimSpace(string(path)))
}
