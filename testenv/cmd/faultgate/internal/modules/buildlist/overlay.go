package buildlist

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

// OpenRevision finds the module in a directory as a git revision has it.
func OpenRevision(ctx context.Context, revision, dir string) (*Module, error) {
	commit, err := commitOf(ctx, dir, revision)
	if err != nil {
		return nil, fmt.Errorf("%q is not a git revision of %s%s", revision, dir, notFetched(ctx, dir, revision))
	}
	m := &Module{Name: revision, Commit: commit}
	if m.file, err = resolved(filepath.Join(dir, "go.mod")); err != nil {
		return nil, err
	}
	if err := m.read(ctx); err != nil {
		return nil, err
	}
	if !m.commit.holds(m.file) {
		return nil, fmt.Errorf("%s does not have the module in %s", revision, dir)
	}
	return m, nil
}

// WithTests copies the working tree's tests of the module in dir into the copy of a revision, and returns the module's
// directory there. With onlyTests, it copies all files of the module. Otherwise it copies go.mod, go.sum, test files,
// test data, and the packages that the revision lacks.
func (m *Module) WithTests(ctx context.Context, dir string, onlyTests bool) (string, error) {
	if _, err := m.Export(ctx, filepath.Dir(m.file)); err != nil { // It makes the copy.
		return "", err
	}
	dir = throughLinks(dir)
	rel, inside := m.commit.rel(dir)
	copied := filepath.Join(m.copy, rel)
	if !inside {
		copied = filepath.Join(filepath.Dir(m.copy), "tests")
	}
	isCurrent := func(path string) bool {
		parts := strings.Split(filepath.ToSlash(path), "/")
		return onlyTests || strings.HasSuffix(path, "_test.go") || path == "go.mod" || path == "go.sum" ||
			slices.Contains(parts, "testdata")
	}
	former := map[string]bool{} // the directories in which the revision has files of its own
	err := eachFile(copied, func(path string, _ fs.DirEntry) error {
		if isCurrent(path) {
			return os.Remove(filepath.Join(copied, path))
		}
		former[filepath.Dir(path)] = true
		return nil
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	err = eachFile(dir, func(path string, file fs.DirEntry) error {
		if !isCurrent(path) && (former[filepath.Dir(path)] || filepath.Ext(path) != ".go") {
			return nil
		}
		return copyFile(filepath.Join(dir, path), filepath.Join(copied, path), file)
	})
	if err != nil {
		return "", fmt.Errorf("copy the current tests: %w", err)
	}
	err = m.relocateCurrent(ctx, filepath.Join(dir, "go.mod"), filepath.Join(copied, "go.mod"))
	// The current go.work takes the place of the revision's, which may not use the module.
	work, errWork := workspace.Of(dir, os.ReadFile)
	if work != "" {
		errWork = m.relocateCurrent(ctx, work, filepath.Join(copied, "go.work"))
	}
	return copied, errors.Join(err, errWork)
}

// relocateCurrent copies a go.mod or go.work of the working tree, and points its directory paths into the revision's
// copy.
func (m *Module) relocateCurrent(ctx context.Context, from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	moved, err := workspace.Relocate(from, text, func(d workspace.Directory) (string, error) {
		if pins.IsBrokerfault(d.Module) { // The current tests need the current harness.
			return d.Path, nil
		}
		return m.Export(ctx, d.Path)
	})
	if err != nil {
		return err
	}
	return write(to, moved)
}

// eachFile visits the files of the module in a directory, by their paths below it. It skips nested modules.
func eachFile(root string, visit func(path string, file fs.DirEntry) error) error {
	return fs.WalkDir(os.DirFS(root), ".", func(path string, file fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !file.IsDir():
			return visit(filepath.FromSlash(path), file)
		}
		_, err = os.Stat(filepath.Join(root, path, "go.mod"))
		isNestedModule := path != "." && err == nil
		if file.Name() == ".git" || isNestedModule {
			return fs.SkipDir
		}
		return nil
	})
}

// copyFile copies a regular file with its permissions, links to the target of a symbolic link, and skips other files.
func copyFile(from, to string, file fs.DirEntry) error {
	info, err := file.Info()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	}
	if !info.Mode().IsRegular() {
		return nil
	}
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, info.Mode().Perm()|0o200)
}
