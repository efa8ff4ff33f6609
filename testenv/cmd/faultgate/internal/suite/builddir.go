package suite

import (
	"context"
	"io"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/system/directory"
)

// buildDir returns the environment that makes go test build and run its programs in a directory of
// their own, and their tests make their temporary directories there. Neither removes its files if
// it is killed. The name is short, for tests may make sockets there, whose paths have a limit.
func (s *Suite) buildDir(ctx context.Context) (env []string, remove func(), err error) {
	quiet := *s
	quiet.Stderr = io.Discard // the build says what is wrong with go
	goTmpDir, _ := quiet.goCommand(ctx, "env", "GOTMPDIR")
	dir, remove, err := supervisor.TempDir(directory.Build(goTmpDir).Path, "fg")
	if err != nil {
		return nil, nil, err
	}
	return []string{"GOTMPDIR=" + dir}, remove, nil
}
