package buildlist

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
)

// ChangedFiles returns the absolute paths of the files and submodules that differ between two sides, of which at
// least one is a git revision. Of untracked files it has only Go source: the others are mostly reports and logs.
func ChangedFiles(ctx context.Context, base, head *Module) ([]string, error) {
	if base.commit == nil {
		base, head = head, base
	}
	files, err := base.diff(ctx, head)
	if err != nil || head.commit != nil {
		return files, err
	}
	untracked, err := base.commit.paths(ctx, "ls-files", "--others", "--exclude-standard", "-z", "--", "*.go")
	return append(files, untracked...), err
}

// EditedFiles returns the files that both sides have, with different content. base is a git revision.
func EditedFiles(ctx context.Context, base, head *Module) ([]string, error) {
	return base.diff(ctx, head, "--diff-filter=M")
}

func (m *Module) diff(ctx context.Context, other *Module, flags ...string) ([]string, error) {
	args := slices.Concat([]string{"diff", "--name-only", "--no-renames", "--ignore-submodules=none", "-z"}, flags, []string{m.Commit})
	if other.commit != nil {
		args = append(args, other.Commit)
	}
	return m.commit.paths(ctx, append(args, "--")...)
}

// paths returns the absolute paths of the files that a git command lists.
func (c *commit) paths(ctx context.Context, args ...string) ([]string, error) {
	names, err := git(ctx, c.top, args...)
	if err != nil {
		return nil, unresolved("list the changed files: %w", err)
	}
	var files []string
	for name := range strings.SplitSeq(names, "\x00") {
		if name != "" {
			files = append(files, filepath.Join(c.top, name))
		}
	}
	return files, nil
}
