// Package auto creates the runtime that brokers run in on this machine, and chooses one if the
// setting is auto.
package auto

import (
	"context"
	"fmt"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/container"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/process"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
)

// The values of BROKERFAULT_BACKEND.
const (
	Auto      = "auto"
	Container = "container"
	Process   = "process"
)

// Choice selects and configures a runtime.
type Choice struct {
	// Runtime is Auto, Container or Process.
	Runtime string
	// Cache is the directory of the jars, BaseImage the image with Java.
	Cache, BaseImage string
}

// Cache returns a cache of jars in a directory. The Maven that it starts does not outlive this
// process.
func Cache(dir string) (*dist.Cache, error) {
	session, err := supervisor.Current()
	if err != nil {
		return nil, err
	}
	return &dist.Cache{
		Dir:     dir,
		Refused: &sync.Map{},
		Run: func(ctx context.Context, args []string, dir, log string) error {
			return session.Run(ctx, supervisor.Command{Args: args, Dir: dir, Log: log})
		},
	}, nil
}

// New creates the runtime.
func New(ctx context.Context, c Choice) (runtime.Runtime, error) {
	cache, err := Cache(c.Cache)
	if err != nil {
		return nil, err
	}
	chosen := c.Runtime
	if chosen == Auto {
		noEngine := container.Answers(ctx)
		var noProcesses error
		if noEngine != nil {
			noProcesses = Processes(ctx)
		}
		if chosen, err = Choose(noEngine, noProcesses); err != nil {
			return nil, err
		}
	}
	if chosen == Container {
		return container.New(ctx, container.Options{Cache: cache, Base: c.BaseImage})
	}
	return process.New(ctx, cache)
}

// Processes returns an error that says what is missing to run brokers of any version as
// processes.
func Processes(ctx context.Context) error {
	if _, err := process.FindJava(ctx); err != nil {
		return err
	}
	_, err := dist.FindMaven()
	return err
}

// Choose returns the runtime that Auto stands for. Each error says why that runtime cannot be
// used; nil means that it can.
func Choose(noEngine, noProcesses error) (string, error) {
	switch {
	case noEngine == nil:
		return Container, nil
	case noProcesses == nil:
		return Process, nil
	}
	return "", fmt.Errorf("nowhere to run a broker; a container engine or Java 17 with Maven is needed:\n"+
		"  container: %w\n  process: %w", noEngine, noProcesses)
}
