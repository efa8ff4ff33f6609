//go:build !brokerfault_fallbacks

package suite

import "syscall"

// ownGroup makes a command the leader of a process group, which the kernel kills with the
// thread that started it.
func ownGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
