package buildlist

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
)

// Dir returns the module's directory. For a revision, it is where the working tree has the module.
func (m *Module) Dir() string { return filepath.Dir(m.file) }

// InPlace reports whether the module has source files, and is not merely a copy of a go.mod.
func (m *Module) InPlace() bool {
	if m.commit != nil || filepath.Base(m.file) != "go.mod" {
		return m.commit != nil
	}
	found := false
	_ = filepath.WalkDir(m.Dir(), func(file string, _ fs.DirEntry, _ error) error {
		found = strings.HasSuffix(file, ".go")
		if found {
			return fs.SkipAll
		}
		return nil
	})
	return found
}

// Label returns the module's directory, or "commit HASH" for a git revision.
func (m *Module) Label() string {
	if m.Commit == "" {
		return m.Dir()
	}
	return "commit " + m.Commit[:12]
}

// Counterpart returns the directory on m's side of the comparison that corresponds to dir on other's side. The paths
// differ if the module moved, or between two checkouts.
func (m *Module) Counterpart(other *Module, dir string) string {
	dir = throughLinks(dir)
	rel, err := filepath.Rel(other.Dir(), dir)
	if err != nil || m.commit != nil && !filepath.IsLocal(rel) {
		return dir
	}
	return filepath.Join(m.Dir(), rel)
}

// Path returns the module's path.
func (m *Module) Path() string { return m.gomod.Module.Mod.Path }

// In returns the module of another directory on the same side of the comparison: in the same commit, or in the working
// tree. It returns nil if that side has none there, or if the directory does not belong to the repository of the
// commit.
func (m *Module) In(ctx context.Context, dir string) (*Module, error) {
	file, err := resolved(filepath.Join(dir, "go.mod"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	other := &Module{Name: file, Commit: m.Commit, Branch: m.Branch, file: file}
	if m.commit != nil {
		if _, inside := m.commit.rel(file); !inside {
			return nil, nil
		}
		other.Name = m.Name
	}
	if err := other.read(ctx); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	// A tests module outside its service's workspace runs only with GOWORK=off, which then says nothing about the service.
	if work := other.DisabledWorkspace(ctx); work != "" && m.DisabledWorkspace(ctx) == "" && other.tracks(ctx, work) {
		other.work = work
	}
	return other, nil
}

// RootOf returns the directory of the module that has dir in a revision's commit, or "". The working tree may lack both.
func (m *Module) RootOf(dir string) string {
	for ; ; dir = filepath.Dir(dir) {
		rel, inside := m.commit.rel(filepath.Join(dir, "go.mod"))
		if !inside {
			return ""
		}
		if _, has := m.commit.files[rel]; has {
			return dir
		}
		if dir == m.commit.top {
			return ""
		}
	}
}

// At is like [Module.In] for a revision, but the working tree may lack dir. It returns an error if the commit has no module
// there.
func (m *Module) At(ctx context.Context, dir string) (*Module, error) {
	other := &Module{Name: m.Name, Commit: m.Commit, Branch: m.Branch, file: filepath.Join(dir, "go.mod"), commit: m.commit}
	return other, other.read(ctx)
}

// DisabledWorkspace returns the go.work that the module would be built in without GOWORK=off, or "".
func (m *Module) DisabledWorkspace(ctx context.Context) string {
	return workspace.Disabled(filepath.Dir(m.file), m.readFile(ctx))
}

// tracks reports whether a file belongs to the repository on this side of the comparison, or to a tree without git.
func (m *Module) tracks(ctx context.Context, file string) bool {
	if m.commit != nil {
		return m.commit.holds(file)
	}
	dir := filepath.Dir(m.file)
	if _, err := git(ctx, dir, "rev-parse", "--show-toplevel"); err != nil {
		return true
	}
	_, err := git(ctx, dir, "ls-files", "--error-unmatch", "--", file)
	return err == nil
}

// stateOf identifies the content of a directory on this side of the comparison. It returns "" for a directory that the
// side's commit does not have.
func (m *Module) stateOf(ctx context.Context, dir string) string {
	top := dir
	tree := "HEAD:./"
	state := "the current files of " + dir
	if m.commit != nil {
		rel, inside := m.commit.rel(throughLinks(dir))
		if !inside {
			return ""
		}
		top = m.commit.top
		tree = m.commit.hash + ":./" + rel
		state = ""
		if at, e := find(m.commit.files, rel); e.mode == submodule {
			top = filepath.Join(top, at)
			tree = e.object + ":./" + strings.TrimPrefix(rel[len(at):], "/")
		}
	} else if changed, err := git(ctx, dir, "status", "--porcelain", "--ignored", "--", "."); err != nil || changed != "" {
		return state
	}
	if hash, err := git(ctx, top, "rev-parse", "--verify", "--quiet", tree); err == nil {
		return "tree " + hash
	}
	return state
}
