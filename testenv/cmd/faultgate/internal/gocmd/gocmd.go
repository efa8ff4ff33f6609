// Package gocmd runs the go command in a directory, with the workspace and the vendoring that suit its module.
package gocmd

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
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/brokerfault/brokerfault/internal/goenv"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/system/directory"
)

// Runner runs the go command.
type Runner struct {
	// Dir is where it runs; empty is the current directory.
	Dir string
	// Stderr, if it is not nil, receives its messages.
	Stderr io.Writer
}

// Workspace returns the go.work that the directory's module is built in, or "". All go commands use this value, because
// they would not find the module's packages in a workspace that omits it.
func (r Runner) Workspace() (string, error) {
	root, err := workspace.Root(r.Dir)
	if root == "" || err != nil {
		return "", err
	}
	return workspace.Of(root, os.ReadFile)
}

// OwnVendor returns the environment that disables vendoring if the module has no vendor directory. GOFLAGS may enable it
// for the service.
func (r Runner) OwnVendor() []string {
	root, err := workspace.Root(r.Dir)
	if err != nil || !strings.Contains(Flags(), vendorFlag) {
		return nil
	}
	if _, err := os.Stat(filepath.Join(root, "vendor", "modules.txt")); err == nil {
		return nil
	}
	return WithoutVendor()
}

const vendorFlag = "-mod=vendor"

// WithoutVendor returns GOFLAGS without -mod=vendor. The flag is replaced, because an empty variable would select the
// flags stored by go env -w.
func WithoutVendor() []string {
	return []string{"GOFLAGS=" + strings.ReplaceAll(Flags(), vendorFlag, "-mod=readonly")}
}

// Flags returns GOFLAGS as the go command finds it: in the environment, or else where go env -w has stored it.
func Flags() string {
	if flags := os.Getenv("GOFLAGS"); flags != "" {
		return flags
	}
	return strings.TrimSpace(goenv.Stored()["GOFLAGS"])
}

// InWorkspace returns the variable that selects a go.work, or none if work is empty.
func InWorkspace(work string) string { return "GOWORK=" + cmp.Or(work, "off") }

// Run returns the trimmed output of a go command.
func (r Runner) Run(ctx context.Context, args ...string) (string, error) {
	return r.RunWith(ctx, nil, args...)
}

// RunWith is like Run, with more environment variables.
func (r Runner) RunWith(ctx context.Context, env []string, args ...string) (string, error) {
	work, err := r.Workspace()
	if err != nil {
		return "", err
	}
	var out bytes.Buffer
	cmd := tool.Go(ctx, r.Dir, slices.Concat(r.OwnVendor(), []string{InWorkspace(work)}, env), args...)
	// A go command that is killed leaves its compilers and its temporary directory behind.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = interruptGrace
	var said bytes.Buffer
	cmd.Stdout = &out
	cmd.Stderr = &said
	if r.Stderr != nil {
		cmd.Stderr = io.MultiWriter(r.Stderr, &said)
	}
	if err := cmd.Run(); err != nil {
		if reason := withoutProgress(said.String()); reason != "" {
			err = fmt.Errorf("%w: %s", err, reason)
		}
		return "", fmt.Errorf("go %s: %w", strings.Join(args, " "), err)
	}
	return strings.TrimSpace(out.String()), nil
}

// withoutProgress returns the go command's messages without those about its downloads. Any other line may be part of the
// error: the first ones name the module, and the last one gives the cause.
func withoutProgress(said string) string {
	return strings.TrimSpace(progressLine.ReplaceAllString(said, ""))
}

var progressLine = regexp.MustCompile(`(?m)^go: (downloading \S+ \S+|finding module for package \S+|found \S+ in \S+ \S+)\n`)

// LastLine returns the last line of the go command's messages, which says why it failed.
func LastLine(said string) string {
	said = strings.TrimSpace(said)
	return strings.TrimSpace(said[strings.LastIndex(said, "\n")+1:])
}

// interruptGrace is how long the go command may take to exit after an interrupt.
const interruptGrace = 20 * time.Second

// GoMod returns the go.mod of the directory. If there is none, missing is the text of the error.
func (r Runner) GoMod(ctx context.Context, missing string) (string, error) {
	at, err := r.Run(ctx, "env", "GOMOD")
	if err == nil && (at == "" || at == os.DevNull) {
		err = errors.New(missing)
	}
	return at, err
}

// BuildDir returns the environment that gives go test and its tests a dedicated temporary directory, because they leave
// their files behind if they are killed. The name is short because tests may create sockets there, whose path length is
// limited.
func (r Runner) BuildDir(ctx context.Context) (env []string, remove func(), err error) {
	dir, remove, err := supervisor.TempDir(directory.Build(r.TmpDir(ctx)).Path, "fg")
	if err != nil {
		return nil, nil, err
	}
	return []string{"GOTMPDIR=" + dir}, remove, nil
}

// TmpDir returns GOTMPDIR.
func (r Runner) TmpDir(ctx context.Context) string {
	dir, _ := Runner{Dir: r.Dir}.Run(ctx, "env", "GOTMPDIR") // The listing or the build reports any error.
	return dir
}

// Test runs the go command in a new process group, and returns when its output ends. Canceling ctx interrupts the
// whole group, which then has grace to end, or 20 s for zero. Failed tests are not an error, because the output reports them.
func (r Runner) Test(ctx context.Context, args, env []string, stdout io.Writer, grace time.Duration) (failed bool, err error) {
	env = slices.Concat(env, []string{scheduler.RunVariable + "=" + strconv.Itoa(os.Getpid())})
	cmd := tool.Go(ctx, r.Dir, env, args...)
	cmd.Stdout = stdout
	cmd.Stderr = r.Stderr
	cmd.SysProcAttr = supervisor.ProcessGroup()
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = cmp.Or(grace, interruptGrace)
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
