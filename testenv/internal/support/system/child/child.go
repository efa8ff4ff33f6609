// Package child runs the faultgate command as a child of the process that go tool has started. If a tool dies by a
// signal, go tool exits with 1, which would look like a failed case although there is no verdict.
//
// The launcher imports this package, which may therefore import only the standard library.
package child

import (
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"syscall"
)

// ExitEnvironment is the command's exit code for a problem of the environment.
const ExitEnvironment = 3

// Endings returns the signals with which a user ends the command. A signal that is ignored, as SIGHUP is under nohup,
// is left out, because it has to stay ignored in child processes.
func Endings() []os.Signal {
	return append(slices.DeleteFunc([]os.Signal{os.Interrupt, syscall.SIGHUP}, signal.Ignored), syscall.SIGTERM, syscall.SIGQUIT)
}

// Run runs the command at path with the arguments and the standard streams of this process, and forwards [Endings] to
// it. It returns the command's exit code, or [ExitEnvironment] if the command cannot start or dies by a signal.
func Run(path string) int {
	// Linux kills the child when the thread that started it exits.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	signals := make(chan os.Signal, len(Endings()))
	signal.Notify(signals, Endings()...)

	cmd := exec.Command(path, os.Args[1:]...) //nolint:noctx // It runs until it ends by itself or by a forwarded signal.
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = endWithParent()
	if err := cmd.Start(); err != nil {
		return Fail(fmt.Errorf("start the command: %w", err))
	}
	go func() {
		for s := range signals {
			_ = cmd.Process.Signal(s) // It fails only if the command has ended.
		}
	}()
	err := cmd.Wait()
	if code := cmd.ProcessState.ExitCode(); code >= 0 {
		return code
	}
	return Fail(fmt.Errorf("the command ended without a result (%w)", err))
}

// Fail prints a problem of the environment, and returns [ExitEnvironment].
func Fail(err error) int {
	signal.Ignore(syscall.SIGPIPE) // If the reader of the output has gone, the exit code still counts.
	fmt.Fprintln(os.Stderr, "faultgate: environment:", err)
	return ExitEnvironment
}
