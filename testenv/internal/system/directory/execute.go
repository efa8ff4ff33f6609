package directory

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// CheckExecute runs a program in the directory: go test runs the programs there that it has
// built, and a broker loads the libraries there that it has unpacked.
func (d Directory) CheckExecute(ctx context.Context) error {
	dir, err := os.MkdirTemp(d.existing(), ".brokerfault-*")
	if err != nil {
		return d.CheckWrite()
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "program")
	if err := os.WriteFile(program, []byte("#!/bin/sh\nexit 0\n"), 0o700); err != nil {
		return d.CheckWrite()
	}
	for range 50 {
		err = exec.CommandContext(ctx, program).Run()
		// A process that another goroutine is just starting may have inherited the open file for
		// a moment.
		if !errors.Is(err, syscall.ETXTBSY) {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		return fmt.Errorf("run a program in %s: %w", d.Path, context.Cause(ctx))
	}
	return &Problem{
		Finding: fmt.Sprintf("nothing can be executed in %s, %s: %v; it may be mounted with noexec", d.What, d.Path, reason(err)),
		Remedy:  "set " + d.Setting + " to a directory where programs can run", Err: err,
	}
}

// CheckProcesses returns an error if brokers cannot run as processes in the directories for
// temporary files and for jars. Containers have their own files.
func CheckProcesses(ctx context.Context, cache string) error {
	if err := Cache(cache).CheckClassPath(); err != nil {
		return err
	}
	return Temp().CheckExecute(ctx)
}
