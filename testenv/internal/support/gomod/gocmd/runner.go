package gocmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

// Runner runs the go command with the workspace and the vendoring that suit the module of its directory.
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
	cmd := Command(ctx, r.Dir, slices.Concat(r.OwnVendor(), []string{InWorkspace(work)}, env), args...)
	// A go command that is killed leaves its compilers and its temporary directory behind.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = InterruptGrace
	var stderr bytes.Buffer
	cmd.Stdout = &out
	cmd.Stderr = &stderr
	if r.Stderr != nil {
		cmd.Stderr = io.MultiWriter(r.Stderr, &stderr)
	}
	if err := cmd.Run(); err != nil {
		if reason := WithoutProgress(stderr.String()); reason != "" {
			err = fmt.Errorf("%w: %s", err, reason)
		}
		return "", fmt.Errorf("go %s: %w", strings.Join(args, " "), err)
	}
	return strings.TrimSpace(out.String()), nil
}

// WithoutProgress returns the go command's messages without those about its downloads. Any other line may be part of the
// error: the first ones name the module, and the last one gives the cause.
func WithoutProgress(stderr string) string {
	return strings.TrimSpace(progressLine.ReplaceAllString(stderr, ""))
}

var progressLine = regexp.MustCompile(`(?m)^go: (downloading \S+ \S+|finding module for package \S+|found \S+ in \S+ \S+)\n`)

// LastLine returns the last line of the go command's messages, which says why it failed.
func LastLine(stderr string) string {
	stderr = strings.TrimSpace(stderr)
	return strings.TrimSpace(stderr[strings.LastIndex(stderr, "\n")+1:])
}

// InterruptGrace is how long the go command may take to exit after an interrupt.
const InterruptGrace = 20 * time.Second

// GoMod returns the go.mod of the directory. If there is none, missing is the text of the error.
func (r Runner) GoMod(ctx context.Context, missing string) (string, error) {
	at, err := r.Run(ctx, "env", "GOMOD")
	if err == nil && (at == "" || at == os.DevNull) {
		err = errors.New(missing)
	}
	return at, err
}

// TmpDir returns GOTMPDIR.
func (r Runner) TmpDir(ctx context.Context) string {
	dir, _ := Runner{Dir: r.Dir}.Run(ctx, "env", "GOTMPDIR") // The listing or the build reports any error.
	return dir
}
