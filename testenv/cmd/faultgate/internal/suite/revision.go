package suite

import (
	"context"
	"runtime/debug"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/tool"
)

// gitLimit is ample for two questions to git.
const gitLimit = 10 * time.Second

// Revision names the suite's source: the commit of its repository, with "+changes" where
// Go files or module files differ from it, else the version that this command was built as.
// A run that was interrupted is named as well, so it takes no context.
func (s *Suite) Revision() string {
	ctx, cancel := context.WithTimeout(context.Background(), gitLimit)
	defer cancel()
	if commit, err := s.git(ctx, "rev-parse", "--short=12", "HEAD"); err == nil {
		if changes, err := s.git(ctx, "status", "--porcelain", "--", ":/*.go", ":/go.mod", ":/go.sum"); err != nil || changes != "" {
			commit += "+changes"
		}
		return commit
	}
	return Version()
}

// Version returns the module version that this command was built of.
func Version() string {
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		return info.Main.Version
	}
	return "unknown"
}

// Below returns the directory that this command runs in, from the top of its git repository, or nothing where
// it is the top, or no repository.
func Below() string {
	ctx, cancel := context.WithTimeout(context.Background(), gitLimit)
	defer cancel()
	prefix, err := new(Suite).git(ctx, "rev-parse", "--show-prefix")
	if err != nil {
		return ""
	}
	return strings.TrimSuffix(prefix, "/")
}

func (s *Suite) git(ctx context.Context, args ...string) (string, error) {
	return tool.Output(tool.Git(ctx, s.Dir, nil, args...))
}
