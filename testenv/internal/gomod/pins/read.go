package pins

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/workspace"
)

// Load reads the tests module whose go.mod is in dir.
func Load(dir string) (*Module, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	return reader{tests: dir}.load(dir)
}

// reader reads module files on behalf of the tests module in a directory.
type reader struct {
	tests string
	// committed, if it is not nil, reads the last commit in place of the working tree.
	committed func(path string) ([]byte, error)
}

// read returns a file's content, and makes go test's result cache depend on it. The cache ignores files whose
// paths do not begin with the tests module's directory, so the file is opened as TESTS/../FILE.
func (r reader) read(path string) ([]byte, error) {
	if r.committed != nil {
		return r.committed(path)
	}
	from, errFrom := filepath.EvalSymlinks(r.tests)
	if rel, err := filepath.Rel(from, path); err == nil && errFrom == nil {
		path = r.tests + string(filepath.Separator) + rel
	}
	return os.ReadFile(path)
}

// load reads a module and its workspace.
func (r reader) load(dir string) (*Module, error) {
	m, err := r.gomod(dir)
	if err != nil {
		return nil, err
	}
	work, err := r.gowork(dir)
	if work == nil || err != nil {
		return m, err
	}
	var members []string
	for _, use := range work.Use {
		members = append(members, resolve(work.Syntax, use.Path))
	}
	uses := func(dir string) bool {
		return slices.ContainsFunc(members, func(member string) bool { return workspace.Same(member, dir) })
	}
	// A tests module outside the workspace cannot run without GOWORK=off, which then says nothing about the service.
	if !uses(dir) || os.Getenv("GOWORK") == "off" && uses(r.tests) {
		return m, nil
	}
	m.work = work
	for _, member := range members {
		if workspace.Same(member, dir) || workspace.Same(member, r.tests) {
			continue
		}
		peer, err := r.gomod(member)
		if errors.As(err, new(notCommittedError)) {
			continue // It is in another repository.
		}
		if err != nil {
			return nil, err
		}
		m.peers = append(m.peers, peer)
	}
	return m, nil
}

func (r reader) gomod(dir string) (*Module, error) { return r.parse(filepath.Join(dir, "go.mod")) }

func (r reader) parse(path string) (*Module, error) {
	text, err := r.read(path)
	if err != nil {
		return nil, err
	}
	f, err := modfile.Parse(path, text, nil)
	if err != nil {
		return nil, err
	}
	return &Module{Path: modfile.ModulePath(text), Dir: filepath.Dir(path), file: f, reader: r}, nil
}

// gowork returns the go.work that GOWORK names, or the nearest one at or above dir, or nil.
func (r reader) gowork(dir string) (*modfile.WorkFile, error) {
	named := os.Getenv("GOWORK")
	if !filepath.IsAbs(named) {
		named = "" // The service may be built in a workspace although the tests run with GOWORK=off.
	}
	switch path, text, err := workspace.Find(dir, named, r.read); {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return nil, err
	case path == "":
		return nil, nil
	default:
		return modfile.ParseWork(path, text, nil)
	}
}

// resolve returns the absolute form of a directory named in a go.mod or go.work.
func resolve(in *modfile.FileSyntax, dir string) string {
	if filepath.IsAbs(dir) {
		return filepath.Clean(dir)
	}
	return filepath.Join(filepath.Dir(in.Name), dir)
}
