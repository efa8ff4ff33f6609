package buildlist

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

// Close removes the copy that [Module.Export] has made. m may be nil.
func (m *Module) Close() {
	if m != nil && m.removeCopy != nil {
		m.removeCopy()
		m.copy = ""
		m.removeCopy = nil
	}
}

// Export returns a buildable path for this side's version of a working tree directory. For a git revision, the path is
// in a temporary copy, made on first use; the repository is not modified. A directory that the commit lacks is returned
// unchanged. The caller must close the module.
func (m *Module) Export(ctx context.Context, dir string) (string, error) {
	c := m.commit
	if c == nil {
		return dir, nil
	}
	rel, inside := c.rel(throughLinks(dir))
	if !inside {
		return dir, nil
	}
	if m.copy == "" {
		if err := m.copyCommit(ctx); err != nil {
			m.Close() // A later call must not find a partial copy.
			return "", unresolved("copy the files of %s: %w", m.Name, err)
		}
	}
	copied := filepath.Join(m.copy, rel)
	if _, err := os.Stat(copied); errors.Is(err, fs.ErrNotExist) {
		return dir, nil
	}
	return copied, nil
}

// CopyIgnoredCode adds the working tree's Go files that git ignores, such as generated code, to the copy that [Module.Export]
// has made. It leaves out vendored files, which belong to the versions of the working tree.
func (m *Module) CopyIgnoredCode(ctx context.Context) error {
	if m.copy == "" {
		return nil
	}
	files, err := m.commit.untracked(ctx, "--ignored", "--", "*.go")
	if err != nil {
		return err
	}
	for _, file := range files {
		rel, _ := m.commit.rel(file)
		// A module cache may be in the working tree too. Its directories have versions in their names.
		if strings.Contains("/"+rel, "/vendor/") || strings.Contains(rel, "@") {
			continue
		}
		text, err := os.ReadFile(file)
		if err == nil {
			err = write(filepath.Join(m.copy, rel), text)
		}
		if err != nil {
			return unresolved("copy the generated code for %s: %w", m.Name, err)
		}
	}
	return nil
}

func (m *Module) copyCommit(ctx context.Context) error {
	temp, remove, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		return err
	}
	c := m.commit
	m.copy = filepath.Join(temp, "tree")
	m.removeCopy = remove
	if err := c.checkOut(ctx, filepath.Join(temp, "index"), m.copy); err != nil {
		return err
	}
	for name, file := range c.files {
		isPlainFile := file.mode != symlink && file.mode != submodule
		if base := filepath.Base(name); isPlainFile && (base == "go.mod" || base == "go.work") {
			if err := m.relocate(ctx, filepath.Join(c.top, name), filepath.Join(m.copy, name)); err != nil {
				return err
			}
		}
	}
	if work := m.UntrackedWorkspace(); work != "" {
		return m.relocate(ctx, work, filepath.Join(temp, "go.work"))
	}
	return nil
}

// relocate copies a go.mod or go.work, and rewrites its directory paths. Paths inside the commit then point into the
// temporary copy, and relative paths outside it still resolve.
func (m *Module) relocate(ctx context.Context, from, to string) error {
	text, err := m.commit.read(ctx, from)
	if err != nil {
		return err
	}
	export := func(d workspace.Directory) (string, error) { return m.Export(ctx, d.Path) }
	// An invalid file, as in test data, is left to the go command, which may never read it.
	if moved, err := workspace.Relocate(from, text, export); err == nil {
		text = moved
	}
	return write(to, text)
}

// checkOut writes the commit's files to dir, with those of the submodules that are checked out. Unlike git archive,
// it includes files with the attribute export-ignore.
func (c *commit) checkOut(ctx context.Context, index, dir string) error {
	commands := [][]string{
		{"read-tree", "--no-recurse-submodules", c.hash},
		{"checkout-index", "--all", "--prefix=" + dir + "/"},
	}
	for _, args := range commands {
		if _, err := gitWith(ctx, []string{"GIT_INDEX_FILE=" + index}, c.top, args...); err != nil {
			return err
		}
	}
	for name, file := range c.files {
		top := filepath.Join(c.top, name)
		if file.mode != submodule {
			continue
		}
		if _, err := commitOf(ctx, top, file.object); err != nil {
			continue // A build that needs the submodule reports it.
		}
		sub, err := openCommit(ctx, top, file.object)
		if err != nil {
			return err
		}
		if err := sub.checkOut(ctx, index, filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return nil
}
