package suite

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/system/directory"
)

// CheckDirectories checks that the tests can write to their working directories and run programs from them. It runs
// before the build, because no case can report the problem if go test cannot run its binaries.
func (s *Suite) CheckDirectories(ctx context.Context, in settings.Settings) error {
	temp, build := directory.Temp(), directory.Build(s.Module().TmpDir(ctx))
	for _, check := range []func() error{
		temp.CheckName, temp.CheckWrite, build.CheckWrite,
		func() error { return build.CheckExecute(ctx) },
	} {
		if err := check(); err != nil {
			return err
		}
	}
	// A test reports it if there is no runtime.
	if chosen, _ := auto.Resolve(ctx, in.Runtime); chosen == auto.Container {
		return nil
	}
	return directory.CheckProcesses(ctx, in.Cache)
}
