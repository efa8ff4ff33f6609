package hermetic

import (
	"os/exec"
	"testing"
)

// CommandWithTmpfs returns a command that runs a program with a private tmpfs mounted at dir. Mount options such as
// "size=1m,noexec" give the program a full, a read-only or a noexec file system, and nothing stays on the machine. It
// skips the test if the user may not mount a file system.
func CommandWithTmpfs(t testing.TB, options, dir, program string, args ...string) *exec.Cmd {
	t.Helper()
	mount, err := exec.LookPath("mount")
	if err != nil {
		t.Skip(err)
	}
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		t.Skip(err)
	}
	private := []string{"--map-root-user", "--mount"}
	out, err := exec.CommandContext(t.Context(), unshare, append(private, mount, "-t", "tmpfs", "none", dir)...).CombinedOutput()
	if err != nil {
		t.Skipf("no file system can be mounted here: %v: %s", err, out)
	}
	script := `"$1" -t tmpfs -o "$2" none "$3" && shift 3 && exec "$@"`
	private = append(private, "/bin/sh", "-c", script, "sh", mount, options, dir, program)
	return exec.CommandContext(t.Context(), unshare, append(private, args...)...)
}
