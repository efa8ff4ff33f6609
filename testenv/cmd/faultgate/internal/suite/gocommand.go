package suite

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
)

// workspace returns the go.work that the suite's module is built in, or "". All go commands use this value, because
// they would not find the module's packages in a workspace that omits it.
func (s *Suite) workspace() (string, error) {
	root, err := workspace.Root(s.Dir)
	if root == "" || err != nil {
		return "", err
	}
	return workspace.Of(root, os.ReadFile)
}

// ownVendor returns the environment that disables vendoring if the suite has no vendor directory. GOFLAGS may enable it
// for the service.
func (s *Suite) ownVendor() []string {
	root, err := workspace.Root(s.Dir)
	if err != nil || !strings.Contains(goFlags(), vendorFlag) {
		return nil
	}
	if _, err := os.Stat(filepath.Join(root, "vendor", "modules.txt")); err == nil {
		return nil
	}
	return withoutVendor()
}

const vendorFlag = "-mod=vendor"

// withoutVendor returns GOFLAGS without -mod=vendor. The flag is replaced, because an empty variable would select the
// flags stored by go env -w.
func withoutVendor() []string {
	return []string{"GOFLAGS=" + strings.ReplaceAll(goFlags(), vendorFlag, "-mod=readonly")}
}

// goFlags returns GOFLAGS as the go command finds it: in the environment, or else where go env -w has stored it.
func goFlags() string {
	flags, file := os.Getenv("GOFLAGS"), os.Getenv("GOENV")
	if flags != "" || file == "off" {
		return flags
	}
	if dir, err := os.UserConfigDir(); file == "" && err == nil {
		file = filepath.Join(dir, "go", "env")
	}
	stored, _ := os.ReadFile(file) // Most users have none.
	for line := range strings.Lines(string(stored)) {
		if value, is := strings.CutPrefix(line, "GOFLAGS="); is {
			flags = strings.TrimSpace(value)
		}
	}
	return flags
}

func inWorkspace(work string) string { return "GOWORK=" + cmp.Or(work, "off") }

func (s *Suite) goCommand(ctx context.Context, args ...string) (string, error) {
	return s.goCommandIn(ctx, nil, args...)
}

func (s *Suite) goCommandIn(ctx context.Context, env []string, args ...string) (string, error) {
	work, err := s.workspace()
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	cmd := tool.Go(ctx, s.Dir, slices.Concat(s.ownVendor(), []string{inWorkspace(work)}, env), args...)
	// A go command that is killed leaves its compilers and its temporary directory behind.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = interruptGrace
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &said
	if s.Stderr != nil {
		cmd.Stderr = io.MultiWriter(s.Stderr, &said)
	}
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("go %s: %w%s", strings.Join(args, " "), err, reasonIn(said.String()))
	}
	return strings.TrimSpace(out.String()), nil
}

func reasonIn(said string) string {
	lines := strings.Split(strings.TrimSpace(said), "\n")
	last := strings.TrimSpace(lines[len(lines)-1])
	if last == "" {
		return ""
	}
	return ": " + last
}

// interruptGrace is how long go test may take to exit after an interrupt.
const interruptGrace = 20 * time.Second

// goTest runs the go command in a new process group, and returns when its output ends. Canceling ctx interrupts the
// whole group. Failed tests are not an error, because the output reports them.
func (s *Suite) goTest(ctx context.Context, args, env []string, stdout io.Writer) (failed bool, err error) {
	env = slices.Concat(env, []string{scheduler.RunVariable + "=" + strconv.Itoa(os.Getpid())})
	cmd := tool.Go(ctx, s.Dir, env, args...)
	cmd.Stdout, cmd.Stderr = stdout, s.Stderr
	cmd.SysProcAttr = supervisor.ProcessGroup()
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = cmp.Or(s.Grace, interruptGrace)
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
