// Package gocmd runs the go command.
//
// A [Runner] works on a user's module, and chooses the workspace and the vendoring that suit it. [Command] and [Output]
// add only the variables that their caller names.
//
// Test binaries and the tools of CI link this package, so it imports nothing that starts brokers.
package gocmd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// OldestGo is the version in the go line of brokerfault's go.mod.
const OldestGo = "1.27.0"

// Command returns a go command that runs in dir. env holds NAME=VALUE entries that are added to the environment of this
// process.
func Command(ctx context.Context, dir string, env []string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	if len(env) > 0 {
		cmd.Env = append(os.Environ(), env...)
	}
	return cmd
}

// Output runs a command from [Command], and returns its standard output without the last newline. The error includes
// the subcommand and its standard error.
func Output(cmd *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("go %s: %w: %s", cmd.Args[1], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}
