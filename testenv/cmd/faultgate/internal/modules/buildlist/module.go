// Package buildlist finds the versions that a Go module is built with, for its current files or
// for a git revision, and in its workspace if it is built in one. It runs the go command on
// copies, so that it writes nothing into a checkout.
package buildlist

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Unresolved is the error for a version that could not be determined, which prevents any conclusion.
type Unresolved struct{ error }

func unresolved(format string, args ...any) error { return &Unresolved{fmt.Errorf(format, args...)} }

// Module is a Go module as the base or the head of a comparison has it.
type Module struct {
	// Name is the argument that selected the module: a file, or a git revision.
	Name string
	// Commit is the commit that the module is read from; empty for a file.
	Commit string
	// Branch is the branch whose merge base is Commit. It is empty if the argument names a commit.
	Branch string
	// Moved is the module's directory in Commit, if the module has moved since.
	Moved string
	// IsNew reports whether Commit lacks the module. It then requires nothing, but [Module.In] still finds the other
	// modules of that commit.
	IsNew bool

	file   string // its go.mod; for a revision, where a checkout has it
	text   []byte // of the go.mod
	gomod  *modfile.File
	work   string // the go.work that it is built in, or empty
	commit *commit

	copy       string // the files of the commit, once they are exported
	removeCopy func()
}

// Open finds the modules that base and head name: each a go.mod, the directory of one, or a git revision. A revision's
// go.mod is looked up in the other side's directory, or else in the current one. If base is a branch, its merge base
// with head is used.
func Open(ctx context.Context, base, head string) (b, h *Module, err error) {
	b = &Module{Name: base}
	h = &Module{Name: head}
	if err := b.find(ctx, placeOf(ctx, head)); err != nil {
		return nil, nil, fmt.Errorf("--base: %w", err)
	}
	if err := h.find(ctx, placeOf(ctx, base)); err != nil {
		return nil, nil, fmt.Errorf("--head: %w", err)
	}
	if err := b.useMergeBase(ctx, h); err != nil {
		return nil, nil, fmt.Errorf("--base: %w", err)
	}
	errBase, errHead := b.read(ctx), h.read(ctx)
	if errors.Is(errBase, fs.ErrNotExist) && b.commit != nil && errHead == nil {
		errBase = b.follow(ctx, h)
	}
	if errBase != nil {
		return nil, nil, fmt.Errorf("--base: %w", errBase)
	}
	if errHead != nil {
		return nil, nil, fmt.Errorf("--head: %w", errHead)
	}
	return b, h, errors.Join(b.checkApart(h), h.checkApart(b))
}

// OpenOne finds the module that a go.mod, its directory or a git revision names.
func OpenOne(ctx context.Context, name string) (*Module, error) {
	m := &Module{Name: name}
	if err := m.find(ctx, "."); err != nil {
		return nil, err
	}
	return m, m.read(ctx)
}

// SameFile reports whether both modules are read from the same go.mod on disk.
func (m *Module) SameFile(other *Module) bool {
	return m.Commit == "" && other.Commit == "" && workspace.Same(m.file, other.file)
}

// HasSameGoMod reports whether the go.mod files of two modules have the same text.
func (m *Module) HasSameGoMod(other *Module) bool { return bytes.Equal(m.text, other.text) }

// useMergeBase sets m.Commit to the merge base with head if m names a branch, because later commits of the branch are
// not part of the head's change.
func (m *Module) useMergeBase(ctx context.Context, head *Module) error {
	if m.Commit == "" {
		return nil
	}
	dir := filepath.Dir(m.file)
	if branch, err := isBranch(ctx, dir, m.Name); !branch || err != nil {
		return err
	}
	tip, err := commitOf(ctx, dir, cmp.Or(head.Commit, "HEAD"))
	if err != nil {
		return err
	}
	commit, err := mergeBase(ctx, dir, m.Commit, tip)
	if err != nil {
		return unresolved("%s: %w", m.Name, err)
	}
	m.Commit = commit
	m.Branch = m.Name
	return nil
}

// placeOf returns the directory in which to look for a revision's go.mod: the directory of the
// other side's go.mod if that is in a repository, else the current one.
func placeOf(ctx context.Context, other string) string {
	if !isPath(other) {
		if _, err := commitOf(ctx, ".", other); err == nil { // a directory may have the name of a branch
			return "."
		}
	}
	if file, isFile := fileOf(other); isFile && filepath.Base(file) == "go.mod" {
		if _, err := git(ctx, filepath.Dir(file), "rev-parse", "--show-toplevel"); err == nil {
			return filepath.Dir(file)
		}
	}
	return "."
}

func fileOf(name string) (string, bool) {
	at, err := os.Stat(name)
	if err == nil && at.IsDir() {
		name = filepath.Join(name, "go.mod")
		at, err = os.Stat(name)
	}
	return name, err == nil && !at.IsDir()
}

// isPath reports whether a name can only be a path.
func isPath(name string) bool {
	first, _, _ := strings.Cut(filepath.ToSlash(name), "/")
	return filepath.IsAbs(name) || first == "." || first == ".." || filepath.Base(name) == "go.mod"
}

// find resolves m.Name as a git revision or a file, and sets m.Commit and m.file.
func (m *Module) find(ctx context.Context, place string) error {
	if strings.TrimSpace(m.Name) == "" {
		return errors.New("the value is empty, perhaps because a shell variable is unset; name a go.mod or a git revision")
	}
	file, isFile := fileOf(m.Name)
	if strings.HasSuffix(m.Name, "/") && !isFile {
		return fmt.Errorf("%q names no branch, perhaps because a shell variable is unset", m.Name)
	}
	var err error
	if !isPath(m.Name) {
		if m.Commit, err = commitOf(ctx, place, m.Name); err == nil {
			m.file, err = resolved(filepath.Join(place, "go.mod"))
			return err
		}
	}
	if isFile && !isPath(m.Name) {
		if there := ofRemotes(ctx, place, m.Name); there != "" {
			return fmt.Errorf("%q can be a path or %s; name ./%s or %s", m.Name, there, m.Name, there)
		}
	}
	if isFile {
		m.file, err = resolved(file)
		return err
	}
	if at, err := os.Stat(m.Name); err == nil && at.IsDir() {
		return fmt.Errorf("the directory %q has no go.mod", m.Name)
	}
	return fmt.Errorf("%q is neither a file nor a git revision%s", m.Name, notFetched(ctx, place, m.Name))
}

// resolved returns the absolute path of a file, with the symbolic links of its directory
// resolved, because git returns its paths like that.
func resolved(file string) (string, error) {
	abs, err := filepath.Abs(file)
	if err != nil {
		return "", fmt.Errorf("find %s: %w", file, err)
	}
	dir, err := filepath.EvalSymlinks(filepath.Dir(abs))
	if err != nil {
		return "", fmt.Errorf("find %s: %w", file, err)
	}
	return filepath.Join(dir, filepath.Base(abs)), nil
}

var conflict = regexp.MustCompile(`(?m)^<<<<<<< `)

func (m *Module) read(ctx context.Context) error {
	if m.Commit != "" && m.commit == nil {
		top, err := git(ctx, filepath.Dir(m.file), "rev-parse", "--show-toplevel")
		if err != nil {
			return err
		}
		if m.commit, err = openCommit(ctx, top, m.Commit); err != nil {
			return err
		}
	}
	var err error
	if m.text, err = m.readFile(ctx)(m.file); err != nil {
		return fmt.Errorf("%s has no go.mod: %w", m.Name, err)
	}
	if conflict.Match(m.text) {
		return fmt.Errorf("read %s: it has the markers of a merge conflict; resolve the conflict first", m.Name)
	}
	// Parse leniently, because a newer go command may support more directives.
	m.gomod, err = modfile.ParseLax(m.Name, m.text, nil)
	if err != nil && strings.Contains(err.Error(), "must be of the form") {
		return fmt.Errorf("read %s: %w; go mod tidy writes the version that a branch or a commit stands for", m.Name, err)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", m.Name, err)
	}
	if m.gomod.Module == nil {
		return fmt.Errorf("read %s: it has no module directive, so it is not a go.mod", m.Name)
	}
	if m.work, err = workspace.Of(filepath.Dir(m.file), m.readFile(ctx)); err != nil {
		return unresolved("find the workspace of %s: %w", m.Name, err)
	}
	return nil
}

func (m *Module) readFile(ctx context.Context) workspace.Read {
	if m.commit == nil {
		return os.ReadFile
	}
	return func(path string) ([]byte, error) { return m.commit.read(ctx, path) }
}

// checkApart rejects a go.mod outside of the workspace in which the service is built: the other
// modules of the workspace influence the versions, and it is unknown which modules these were.
func (m *Module) checkApart(other *Module) error {
	work := m.work
	if work == "" && m.file != other.file {
		work = other.work
	}
	apart := m.commit == nil && (filepath.Base(m.file) != "go.mod" || m.work == "")
	if work == "" || !apart {
		return nil
	}
	return unresolved("%s is outside the workspace %s, whose other modules also select versions; "+
		"name a git revision in its place, or set GOWORK=off to compare without the workspace", m.Name, work)
}

// Requires returns the modules that the go.mod lists.
func (m *Module) Requires() []string {
	return seq.Map(m.gomod.Require, func(r *modfile.Require) string { return r.Mod.Path })
}

// Required returns the version of a module in the go.mod's require directives, or "".
func (m *Module) Required(module string) string {
	for _, r := range m.gomod.Require {
		if r.Mod.Path == module {
			return r.Mod.Version
		}
	}
	return ""
}

// InWorkspace reports whether the module is built in a workspace.
func (m *Module) InWorkspace() bool { return m.work != "" }

// UntrackedWorkspace returns the go.work that a revision is read with although its commit lacks the file, or "".
func (m *Module) UntrackedWorkspace() string {
	if m.work == "" || m.commit == nil || m.commit.holds(m.work) {
		return ""
	}
	return m.work
}

// follow finds a module that has moved: it searches the commit for a go.mod with head's module path, and reads it. If
// there is none, it sets IsNew.
func (m *Module) follow(ctx context.Context, head *Module) error {
	var found []string
	for file, e := range m.commit.files {
		if path.Base(file) != "go.mod" || e.mode == symlink || e.mode == submodule {
			continue
		}
		text, err := git(ctx, m.commit.top, "cat-file", "blob", e.object)
		if err != nil {
			return err
		}
		if modfile.ModulePath([]byte(text)) == head.Path() {
			found = append(found, file)
		}
	}
	switch len(found) {
	case 0:
		m.IsNew = true
		m.gomod = &modfile.File{Module: head.gomod.Module}
		return nil
	case 1:
		m.file = filepath.Join(m.commit.top, filepath.FromSlash(found[0]))
		m.Moved = path.Dir(found[0])
		return m.read(ctx)
	}
	return fmt.Errorf("%s has several modules named %s, and none is in the module's current directory: %s", m.Name, head.Path(),
		strings.Join(found, ", "))
}
