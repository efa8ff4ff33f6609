package buildlist

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/gitcmd"
)

func git(ctx context.Context, dir string, args ...string) (string, error) {
	return gitWith(ctx, nil, dir, args...)
}

func gitWith(ctx context.Context, env []string, dir string, args ...string) (string, error) {
	return gitcmd.Output(gitcmd.Command(ctx, dir, env, args...))
}

func commitOf(ctx context.Context, dir, revision string) (string, error) {
	return git(ctx, dir, "rev-parse", "--verify", "--quiet", "--end-of-options", revision+"^{commit}")
}

// isBranch reports whether a revision names a branch, here or of a remote. HEAD is a commit,
// whatever branch it is on.
func isBranch(ctx context.Context, dir, revision string) (bool, error) {
	if revision == "HEAD" || revision == "@" {
		return false, nil
	}
	refs, err := git(ctx, dir, "for-each-ref", "--format=%(refname)", "refs/heads/"+revision, "refs/remotes/"+revision,
		"refs/tags/"+revision)
	if err != nil {
		return false, err
	}
	if all := strings.Fields(refs); len(all) > 1 {
		return false, fmt.Errorf("%s is ambiguous; name %s", revision, strings.Join(all, " or "))
	}
	ref, err := git(ctx, dir, "rev-parse", "--verify", "--symbolic-full-name", "--end-of-options", revision)
	return strings.HasPrefix(ref, "refs/heads/") || strings.HasPrefix(ref, "refs/remotes/"), err
}

// fetchAll is the remedy for a clone with an incomplete history.
const fetchAll = "fetch all of the history: fetch-depth: 0 for actions/checkout, else git fetch --unshallow"

// mergeBase returns the commit at which head left a branch. A shallow clone may lack that commit,
// and git then returns an older one.
func mergeBase(ctx context.Context, dir, branch, head string) (string, error) {
	base, err := git(ctx, dir, "merge-base", branch, head)
	shallow := isShallow(ctx, dir)
	switch {
	case err != nil && shallow:
		return "", fmt.Errorf("this clone is shallow and does not have the commit at which the change left the branch; %s", fetchAll)
	case err != nil:
		return "", fmt.Errorf("the change and the branch have no commit in common: %w", err)
	case !shallow || base == branch || base == head:
		return base, nil
	}
	// If the history is complete between the tips and the merge base, it cannot hide a later
	// merge base.
	ends, err := git(ctx, dir, "rev-list", "--max-parents=0", branch, head, "^"+base)
	if err != nil {
		return "", err
	}
	if ends != "" {
		return "", fmt.Errorf("this clone is shallow, so the commit at which the change left the branch may be hidden; %s", fetchAll)
	}
	return base, nil
}

// ofRemotes returns the remote-tracking branches with this name, such as "origin/main", joined by " or ".
func ofRemotes(ctx context.Context, dir, branch string) string {
	there, err := git(ctx, dir, "for-each-ref", "--format=%(refname:short)", "refs/remotes/*/"+branch)
	if err != nil {
		return ""
	}
	return strings.Join(strings.Fields(there), " or ")
}

// notFetched returns a suffix for the error about an unknown revision: the likely cause, or the remedy.
func notFetched(ctx context.Context, dir, revision string) string {
	if _, err := git(ctx, dir, "rev-parse", "--git-dir"); err != nil {
		return ": " + err.Error()
	}
	if there := ofRemotes(ctx, dir, revision); there != "" {
		return "; did you mean " + there + "?"
	}
	remotes, _ := git(ctx, dir, "remote")
	remote, branch, _ := strings.Cut(revision, "/")
	if branch != "" && slices.Contains(strings.Fields(remotes), remote) {
		return fmt.Sprintf("; to fetch the branch, run git fetch %s %s:refs/remotes/%s, or set fetch-depth: 0 for actions/checkout",
			remote, branch, revision)
	}
	if isShallow(ctx, dir) {
		return "; this clone is shallow: " + fetchAll
	}
	return ""
}

func isShallow(ctx context.Context, dir string) bool {
	shallow, _ := git(ctx, dir, "rev-parse", "--is-shallow-repository")
	return shallow == "true"
}

// ChangedFiles returns the absolute paths of the files and submodules that differ between two sides, of which at least
// one is a git revision. Of the untracked files it includes only Go files, because the others are mostly reports and
// logs.
func ChangedFiles(ctx context.Context, base, head *Module) ([]string, error) {
	if base.commit == nil {
		base, head = head, base
	}
	files, err := base.diff(ctx, head)
	if err != nil || head.commit != nil {
		return files, err
	}
	untracked, err := base.commit.untracked(ctx, "--", "*.go")
	return append(files, untracked...), err
}

// UntrackedFiles returns the files that git neither tracks nor ignores, if one side is the working tree and the other a git
// revision.
func UntrackedFiles(ctx context.Context, base, head *Module) ([]string, error) {
	if base.commit != nil && head.commit != nil {
		return nil, nil
	}
	return cmp.Or(base.commit, head.commit).untracked(ctx)
}

// untracked lists untracked files with further arguments of git ls-files. It leaves out hidden directories, in which CI jobs
// keep their caches.
func (c *commit) untracked(ctx context.Context, args ...string) ([]string, error) {
	files, err := c.paths(ctx, append([]string{"ls-files", "--others", "--exclude-standard", "-z"}, args...)...)
	isHidden := func(file string) bool { return strings.Contains(strings.TrimPrefix(filepath.Dir(file), c.top), "/.") }
	return slices.DeleteFunc(files, isHidden), err
}

// Repository returns the top of the working tree of two sides, of which at least one is a git revision.
func Repository(base, head *Module) string { return cmp.Or(base.commit, head.commit).top }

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

func (c *commit) paths(ctx context.Context, args ...string) ([]string, error) {
	names, err := git(ctx, c.top, args...)
	if err != nil {
		return nil, unresolved("list the changed files: %w", err)
	}
	files := strings.FieldsFunc(names, func(r rune) bool { return r == 0 })
	return seq.Map(files, func(name string) string { return filepath.Join(c.top, name) }), nil
}
