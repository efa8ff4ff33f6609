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
	diff := []string{"diff", "--name-only", "--no-renames", "--ignore-submodules=none", "-z", base.Commit}
	commands := [][]string{slices.Concat(diff, []string{head.Commit, "--"})}
	if head.commit == nil {
		commands = [][]string{append(diff, "--"), {"ls-files", "--others", "--exclude-standard", "-z", "--", "*.go"}}
	}
	var files []string
	for _, args := range commands {
		names, err := git(ctx, base.commit.top, args...)
		if err != nil {
			return nil, unresolved("list the changed files: %w", err)
		}
		for name := range strings.SplitSeq(names, "\x00") {
			if name != "" {
				files = append(files, filepath.Join(base.commit.top, name))
			}
		}
	}
	return files, nil
}
