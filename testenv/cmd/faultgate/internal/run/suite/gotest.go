package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
)

// goTest runs the go command in a new process group, and returns when its output ends. Canceling ctx interrupts the
// whole group, which then has the duration grace to exit; zero means 20 s. Failed tests are not an error, because the
// output reports them.
func goTest(ctx context.Context, in gocmd.Runner, args, env []string, stdout io.Writer, grace time.Duration) (failed bool, err error) {
	env = slices.Concat(env, []string{scheduler.RunVariable + "=" + strconv.Itoa(os.Getpid())})
	cmd := gocmd.Command(ctx, in.Dir, env, args...)
	cmd.Stdout = stdout
	cmd.Stderr = in.Stderr
	cmd.SysProcAttr = supervisor.ProcessGroup()
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = cmp.Or(grace, gocmd.InterruptGrace)
	// The kernel kills the go command when the thread that started it exits. If this process is killed, go test and its
	// test binaries therefore end too.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err = cmd.Run()
	if ctx.Err() != nil && cmd.Process != nil {
		// The remaining processes ignored the interrupt.
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		return false, nil
	}
	if ended, is := errors.AsType[*exec.ExitError](err); err == nil || is && ended.ExitCode() == 1 {
		return err != nil, nil
	}
	return true, fmt.Errorf("run go test: %w", err)
}
