package buildlist

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
)

// Export has the files of one side of a comparison in a place where they can be built. For a git revision that is
// a temporary copy, made at the first use; the repository is only read.
type Export struct {
	side   *Module
	dir    string
	remove func()
}

// Export returns the files of the module's side. The caller has to close it.
func (m *Module) Export() *Export { return &Export{side: m} }

// Close removes the copy.
func (e *Export) Close() {
	if e.remove != nil {
		e.remove()
	}
}

// Dir returns where this side has a directory of the working tree. A directory that the commit does not have is
// returned unchanged.
func (e *Export) Dir(ctx context.Context, dir string) (string, error) {
	c := e.side.commit
	if c == nil {
		return dir, nil
	}
	rel, inside := c.rel(throughLinks(dir))
	if !inside {
		return dir, nil
	}
	if e.dir == "" {
		if err := e.write(ctx); err != nil {
			return "", unresolved("copy the files of %s: %w", e.side.Name, err)
		}
	}
	copied := filepath.Join(e.dir, rel)
	if _, err := os.Stat(copied); errors.Is(err, fs.ErrNotExist) {
		return dir, nil
	}
	return copied, nil
}

func (e *Export) write(ctx context.Context) error {
	temp, remove, err := supervisor.TempDir("", "faultgate-")
	if err != nil {
		return err
	}
	c := e.side.commit
	e.dir, e.remove = filepath.Join(temp, "tree"), remove
	if err := c.checkOut(ctx, filepath.Join(temp, "index"), e.dir); err != nil {
		return err
	}
	for name, file := range c.files {
		if base := filepath.Base(name); file.mode != symlink && file.mode != submodule && (base == "go.mod" || base == "go.work") {
			if err := e.relocate(ctx, filepath.Join(c.top, name), filepath.Join(e.dir, name)); err != nil {
				return err
			}
		}
	}
	if work := e.side.UntrackedWorkspace(); work != "" {
		return e.relocate(ctx, work, filepath.Join(temp, "go.work"))
	}
	return nil
}

// relocate copies a go.mod or go.work so that its directories inside the commit lead into the copy, and relative
// ones outside of it still resolve.
func (e *Export) relocate(ctx context.Context, from, to string) error {
	text, err := e.side.commit.read(ctx, from)
	if err != nil {
		return err
	}
	// An invalid file, as in test data, is left to the go command, which may never read it.
	if moved, err := workspace.Relocate(from, text, func(d workspace.Directory) (string, error) { return e.Dir(ctx, d.Path) }); err == nil {
		text = moved
	}
	return write(to, text)
}

// checkOut writes the commit's files to dir, with those of the submodules that are checked out. Unlike git archive,
// it includes files with the attribute export-ignore.
func (c *commit) checkOut(ctx context.Context, index, dir string) error {
	for _, args := range [][]string{{"read-tree", "--no-recurse-submodules", c.hash}, {"checkout-index", "--all", "--prefix=" + dir + "/"}} {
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
