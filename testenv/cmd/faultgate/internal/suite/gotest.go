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

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
)

// interruptGrace is how long go test has to end after an interrupt.
const interruptGrace = 20 * time.Second

// goTest runs the go command in a process group of its own, which an
// interrupt of ctx reaches as a whole, and returns once the stream has ended.
// Failed tests are no error: the stream reports them, if there is one.
func (s *Suite) goTest(ctx context.Context, args, env []string, stdout io.Writer) (failed bool, err error) {
	env = slices.Concat(env, []string{scheduler.RunVariable + "=" + strconv.Itoa(os.Getpid())})
	cmd := tool.Go(ctx, s.Dir, env, args...)
	cmd.Stdout, cmd.Stderr = stdout, s.Stderr
	cmd.SysProcAttr = supervisor.ProcessGroup()
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = cmp.Or(s.Grace, interruptGrace)
	// The kernel ends the go command with the thread that started it, which is this one: should
	// somebody kill this process, go test goes too, and its test binaries with it.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	err = cmd.Run()
	if ctx.Err() != nil && cmd.Process != nil {
		// What is left of the group ignored the interrupt.
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		return false, nil
	}
	if ended, is := errors.AsType[*exec.ExitError](err); err == nil || is && ended.ExitCode() == 1 {
		return err != nil, nil
	}
	return true, fmt.Errorf("run go test: %w", err)
}
