// Faultgate tests clients of Kafka, Pulsar and RocketMQ against real brokers that fail.
//
// The command compare is the gate: it tests the versions before and after an upgrade, and allows or blocks it.
//
//	faultgate compare -within 5m -base origin/main
//
// The command run reports the verdict of each case, new adds a case, and audit lists the known bugs of the clients in a
// go.mod. service tests a deployed program, and up starts a broker for any other test. faultgate -h lists all commands.
// Each command is in the file of its name, except that heal is in inject.go, and version in main.go.
//
// Faultgate exits with 0 on success, 1 if a case did not recover, a test failed or an upgrade is blocked, 2 if the
// command line is wrong, 3 if a problem of the environment prevented a verdict, and 4 if nothing ran.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	_ "github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/machine/quiet"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/repo"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/child"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/directory"
)

//go:generate go generate ./internal/modules/adapters
//go:generate go run ./internal/dev/docgen/generate

func main() {
	if self, err := os.Executable(); err == nil && isChildOfGoTool() {
		os.Exit(child.Run(self))
	}
	os.Exit(Main(os.Args[1:], os.Stdout, os.Stderr))
}

// Main runs the command and returns its exit code.
func Main(args []string, stdout, stderr io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), stopSignals()...)
	defer stop()
	// When a terminal closes, the program that reads a piped output ends as well. A write to the
	// broken pipe would then end this process before it has written its files.
	defer context.AfterFunc(ctx, func() { signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) })()
	root := newRoot()
	root.SetOut(stdout)
	root.SetErr(stderr)
	args = doubleDashed(root, args)
	root.SetArgs(args)
	err := rejectRepeated(args)
	if err == nil {
		err = root.ExecuteContext(ctx)
	}
	if err != nil {
		clearReportsOfRejected(root, args)
	}
	switch code, hasCode := errors.AsType[exit](err); {
	case err == nil:
		return 0
	case hasCode:
		return int(code)
	case directory.IsFull(err): // another command line would not help
		complain(stderr, fmt.Errorf("environment: %w; free some disk space, or write the file to another disk", err))
		return results.ExitEnvironment
	case errors.Is(err, exec.ErrNotFound):
		complain(stderr, fmt.Errorf("environment: %w; install it, or add its directory to PATH", err))
		return results.ExitEnvironment
	}
	complain(stderr, err)
	return exitUsage
}

// stopSignals returns the signals that end a run early, with the results so far. Under nohup, SIGHUP stays ignored, also in
// child processes.
func stopSignals() []os.Signal {
	all := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		all = append(all, syscall.SIGHUP)
	}
	return all
}

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "print the version of faultgate",
		Example: `  faultgate version`,
		Args:    arguments(0, 0, "no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(c.OutOrStdout(), "faultgate version", repo.Version())
			return err
		},
	}
}

func newRoot() *cobra.Command {
	root := &cobra.Command{
		Use:           "faultgate",
		Short:         "run fault cases and report their verdicts",
		Long:          rootHelp,
		Version:       repo.Version(),
		SilenceUsage:  true,
		SilenceErrors: true,

		PersistentPreRunE: func(c *cobra.Command, _ []string) error { return rejectEmptyFlags(c) },
	}
	addCommands(root)
	return root
}
