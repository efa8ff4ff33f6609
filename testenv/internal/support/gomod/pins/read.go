package pins

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/godebug"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Load reads the tests module whose go.mod is in dir.
func Load(dir string) (*Module, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	return reader{tests: dir}.load(dir)
}

// reader reads go.mod and go.work files for the tests module, whose directory is tests.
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
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, MaxFileSize+1))
	if len(text) > MaxFileSize {
		return nil, fmt.Errorf("%s has more than %d MB, which is the limit", filepath.Clean(path), MaxFileSize>>20)
	}
	return text, err
}

// MaxFileSize limits the bytes of a go.mod or go.work. It leaves room for about 50,000 requirements.
const MaxFileSize = 4 << 20

// firstErrors shortens the error of a file with many invalid lines.
func firstErrors(err error) error {
	const shown = 10
	if all, isList := errors.AsType[modfile.ErrorList](err); isList && len(all) > shown {
		return fmt.Errorf("%w\nand %d more errors", all[:shown], len(all)-shown)
	}
	return err
}

func (r reader) load(dir string) (*Module, error) {
	m, err := r.gomod(dir)
	if err != nil {
		return nil, err
	}
	work, err := r.gowork(dir)
	if work == nil || err != nil {
		return m, err
	}
	members := seq.Map(work.Use, func(use *modfile.Use) string { return resolve(work.Syntax, use.Path) })
	uses := func(dir string) bool {
		return slices.ContainsFunc(members, func(member string) bool { return workspace.Same(member, dir) })
	}
	// A tests module outside the workspace needs GOWORK=off to run. In that case, the variable does not show whether
	// the service is built in the workspace.
	if !uses(dir) || os.Getenv("GOWORK") == "off" && uses(r.tests) {
		m.besideWork = true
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
		return nil, firstErrors(err)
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
		work, err := modfile.ParseWork(path, text, nil)
		return work, firstErrors(err)
	}
}

func resolve(in *modfile.FileSyntax, dir string) string {
	if filepath.IsAbs(dir) {
		return filepath.Clean(dir)
	}
	return filepath.Join(filepath.Dir(in.Name), dir)
}

// listsAll reports whether go.mod lists its indirect requirements, unlike one from before Go 1.17 or an untidy one.
func (m *Module) listsAll() bool {
	lacksCarrier := func(l library.Library) bool {
		return m.required(l.Module) != "" && slices.ContainsFunc(l.Carriers, func(c string) bool { return m.required(c) == "" })
	}
	unpruned := m.compareGoLine("1.17") < 0
	return len(m.file.Require) == 0 || !unpruned && !slices.ContainsFunc(library.All, lacksCarrier)
}

// complete resolves the build list unless go.mod already lists all indirect requirements.
func (m *Module) complete(ctx context.Context) error {
	if m.listsAll() {
		return nil
	}
	return m.resolveBuildList(ctx)
}

// resolveBuildList raises the client requirements, in memory, to the versions that the go command selects.
// It may need the network.
func (m *Module) resolveBuildList(ctx context.Context) error {
	m.completion.Do(func() {
		if err := m.addBuildList(ctx); err != nil {
			m.incomplete = fmt.Errorf("read the versions of %s: %w", m.Path, err)
		}
	})
	return m.incomplete
}

func (m *Module) addBuildList(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "brokerfault-gomod-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	for _, name := range []string{"go.mod", "go.sum"} { // The go command may rewrite them.
		text, _ := os.ReadFile(filepath.Join(m.Dir, name))
		if name == "go.mod" {
			text = godebug.WithoutRemoved(text)
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			return err
		}
	}
	args := []string{"list", "-mod=mod", "-modfile=" + filepath.Join(dir, "go.mod"), "-m", "-e", "-f", "{{.Path}} {{.Version}}"}
	for _, l := range library.All {
		args = slices.Concat(args, l.Paths(), l.Carriers)
	}
	out, err := gocmd.Output(gocmd.Command(ctx, m.Dir, []string{"GOWORK=off", "GOFLAGS="}, args...))
	if err != nil {
		return err
	}
	// If go.mod lists all requirements, the graph's other modules provide no package, so they are not added.
	listsAll := m.listsAll()
	for line := range strings.Lines(out) {
		if fields := strings.Fields(line); len(fields) == 2 && (m.required(fields[0]) != "" || !listsAll) {
			m.file.AddNewRequire(fields[0], fields[1], true)
		}
	}
	return nil
}
