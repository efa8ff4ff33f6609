//go:build !linux || brokerfault_fallbacks

package suite

import "syscall"

// ownGroup makes a command the leader of a process group.
func ownGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true}
}
