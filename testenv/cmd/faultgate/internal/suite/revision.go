package suite

import (
	"context"
	"path"
	"runtime/debug"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
)

const (
	gitLimit = 10 * time.Second
	// uncommitted ends the revision of a repository with changes.
	uncommitted = "+changes"
)

// Revision returns the suite's release, or the commit of its repository, with "+changes" if Go files or module files differ
// from it, or else this command's version. It takes no context, because an interrupted run needs its revision too.
func (s *Suite) Revision() string {
	if release := s.Release(); release != "" { // A repository around the module cache is not the suite's.
		return release
	}
	ctx, cancel := context.WithTimeout(context.Background(), gitLimit)
	defer cancel()
	if commit, err := s.git(ctx, "rev-parse", "--short=12", "HEAD"); err == nil {
		if changes, err := s.git(ctx, "status", "--porcelain", "--", ":/*.go", ":/go.mod", ":/go.sum"); err != nil || changes != "" {
			commit += uncommitted
		}
		return commit
	}
	return Version()
}

// Version returns the module version that this command was built from.
func Version() string {
	// A tests module's tool builds the command in the module cache, which leaves the version out of the build information.
	if version := cachedVersion(builtFrom(rootModule)); version != "" {
		return version
	}
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		return info.Main.Version
	}
	return "unknown"
}

// Below returns the current directory relative to the top of its git repository. It returns "" at the top and outside a
// repository.
func Below() string {
	if dir := InRepository(""); dir != "." {
		return dir
	}
	return ""
}

// InRepository returns a directory relative to the top of its git repository, or "" outside a repository.
func InRepository(dir string) string {
	ctx, cancel := context.WithTimeout(context.Background(), gitLimit)
	defer cancel()
	prefix, err := (&Suite{Dir: dir}).git(ctx, "rev-parse", "--show-prefix")
	if err != nil {
		return ""
	}
	return path.Clean(prefix)
}

func (s *Suite) git(ctx context.Context, args ...string) (string, error) {
	return tool.Output(tool.Git(ctx, s.Dir, nil, args...))
}
