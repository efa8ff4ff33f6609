// Package tool runs the go command and git.
package tool

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// Go returns a go command that runs in dir. env holds NAME=VALUE entries that are added to the environment of this
// process.
func Go(ctx context.Context, dir string, env []string, args ...string) *exec.Cmd {
	cmd := command(ctx, "go", env, args)
	cmd.Dir = dir
	return cmd
}

// Git is like [Go] for git.
func Git(ctx context.Context, dir string, env []string, args ...string) *exec.Cmd {
	return command(ctx, "git", env, append([]string{"-C", dir}, args...))
}

func command(ctx context.Context, name string, env, args []string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, name, args...)
	if len(env) > 0 {
		cmd.Env = append(os.Environ(), env...)
	}
	return cmd
}

// Output runs a command from [Go] or [Git], and returns its standard output without the last newline. The error
// includes the subcommand and its standard error.
func Output(cmd *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		args := cmd.Args[1:]
		if args[0] == "-C" {
			args = args[2:]
		}
		return "", fmt.Errorf("%s %s: %w: %s", cmd.Args[0], args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}
