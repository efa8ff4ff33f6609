package repo

import (
	"context"
	"path"
	"runtime/debug"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/gitcmd"
)

const (
	gitLimit = 10 * time.Second
	// Uncommitted ends the revision of a repository with changes.
	Uncommitted = "+changes"
)

// Revision names the source in dir. In the module cache, that is the release. In a git repository, it is the commit,
// followed by "+changes" if Go files or module files differ from that commit. Anywhere else it is this command's version.
// Revision takes no context, because an interrupted run needs its revision too.
func Revision(dir string) string {
	if release := Release(dir); release != "" { // A repository around the module cache is not the suite's.
		return release
	}
	ctx, cancel := context.WithTimeout(context.Background(), gitLimit)
	defer cancel()
	if commit, err := git(ctx, dir, "rev-parse", "--short=12", "HEAD"); err == nil {
		if changes, err := git(ctx, dir, "status", "--porcelain", "--", ":/*.go", ":/go.mod", ":/go.sum"); err != nil || changes != "" {
			commit += Uncommitted
		}
		return commit
	}
	return Version()
}

// Version returns the module version that this command was built from.
func Version() string {
	// A tests module's tool builds the command in the module cache, which leaves the version out of the build information.
	if version := Release(builtFrom(pins.Harness)); version != "" {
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
	prefix, err := git(ctx, dir, "rev-parse", "--show-prefix")
	if err != nil {
		return ""
	}
	return path.Clean(prefix)
}

func git(ctx context.Context, dir string, args ...string) (string, error) {
	return gitcmd.Output(gitcmd.Command(ctx, dir, nil, args...))
}
