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
	"sync"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/hosted"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
)

// interruptGrace is how long go test has to end after an interrupt.
const interruptGrace = 20 * time.Second

// goTest runs the go command in a process group of its own, which an
// interrupt of ctx reaches as a whole, and returns once the stream has ended.
// Failed tests are no error: the stream reports them, if there is one.
func (s *Suite) goTest(ctx context.Context, args, env []string, stdout io.Writer) (failed bool, err error) {
	env = slices.Concat(env, []string{scheduler.RunVariable + "=" + strconv.Itoa(os.Getpid()), hostSetting(ctx)})
	cmd := tool.Go(ctx, s.Dir, env, args...)
	cmd.Stdout, cmd.Stderr = stdout, s.Stderr
	cmd.SysProcAttr = ownGroup()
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
	var ended *exec.ExitError
	if err == nil || errors.As(err, &ended) && ended.ExitCode() == 1 {
		return err != nil, nil
	}
	return true, fmt.Errorf("run go test: %w", err)
}

type hostKey struct{}

// ShareClusters returns a context in which all runs of suites reuse each other's clusters, and the function that ends them.
func ShareClusters(ctx context.Context) (_ context.Context, end func() error) {
	var host *hosted.Host
	var once sync.Once
	socket := func() string {
		// Without a host, as when TMPDIR is too long for a socket, each test binary has its own clusters.
		once.Do(func() { host, _ = hosted.Listen(ctx, auto.New) })
		if host == nil {
			return ""
		}
		return host.Socket()
	}
	return context.WithValue(ctx, hostKey{}, socket), func() error {
		if once.Do(func() {}); host == nil {
			return nil
		}
		return host.Close()
	}
}

// hostSetting tells the tests where to borrow clusters.
func hostSetting(ctx context.Context) string {
	if socket, ok := ctx.Value(hostKey{}).(func() string); ok {
		return hosted.Variable + "=" + socket()
	}
	return hosted.Variable + "="
}
