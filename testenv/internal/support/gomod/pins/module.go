package pins

import (
	"cmp"
	"slices"
	"sync"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Module is a Go module on disk.
type Module struct {
	// Path is the module path.
	Path string
	// Dir is the absolute directory of its go.mod.
	Dir string

	file   *modfile.File
	work   *modfile.WorkFile // nil outside a workspace
	peers  []*Module         // the workspace's other modules, except the tests module
	reader reader
	// besideWork is set if the go command would find a go.work, in which the module is not built.
	besideWork bool

	checking   sync.Mutex // Check may change the requirements of the services
	completion sync.Once
	incomplete error // why the completion failed
}

// File returns the parsed go.mod.
func (m *Module) File() *modfile.File { return m.file }

// Source is where the code of a module comes from: a release, a release of a fork, or a directory.
// The zero value means that the module is not used.
type Source struct{ Version, Fork, Dir string }

// Release returns the Source for a version of from, which is either module itself or a fork.
func Release(module, from, version string) Source {
	if from == module {
		return Source{Version: version}
	}
	return Source{Version: version, Fork: from}
}

// String returns VERSION, FORK@VERSION or the directory, as faultgate's -client flag takes them.
func (s Source) String() string {
	if s.Fork != "" {
		return s.Fork + "@" + s.Version
	}
	return s.Version + s.Dir
}

// Same reports whether two sources are the same code.
func (s Source) Same(other Source) bool {
	return s == other || s.Dir != "" && workspace.Same(s.Dir, other.Dir)
}

// Source returns the source that the module's go.mod and workspace select for a dependency.
func (m *Module) Source(path string) Source {
	if path == m.Path {
		return Source{Dir: m.Dir}
	}
	version := m.selected(path)
	if version == "" {
		return Source{}
	}
	return m.replacement(path, version)
}

// selected returns the highest version that the module or its workspace requires, or "".
func (m *Module) selected(path string) string {
	version := m.required(path)
	for _, peer := range m.peers {
		if v := peer.required(path); semver.Compare(v, version) > 0 {
			version = v
		}
	}
	return version
}

// replacement applies the use and replace directives to a required version, in the go command's order.
func (m *Module) replacement(path, version string) Source {
	for _, peer := range m.peers {
		if peer.Path == path {
			return Source{Dir: peer.Dir}
		}
	}
	if m.work != nil {
		if s, ok := replaced(m.work.Syntax, m.work.Replace, path, version); ok {
			return s
		}
	}
	for _, member := range append([]*Module{m}, m.peers...) {
		if s, ok := replaced(member.file.Syntax, member.file.Replace, path, version); ok {
			return s
		}
	}
	return Source{Version: version}
}

func replaced(in *modfile.FileSyntax, directives []*modfile.Replace, path, version string) (Source, bool) {
	for _, old := range []string{version, ""} { // A directive for one version wins over one for all.
		for _, r := range slices.Backward(directives) {
			switch {
			case r.Old.Path != path || r.Old.Version != old:
			case r.New.Version == "":
				return Source{Dir: resolve(in, r.New.Path)}, true
			default:
				return Release(path, r.New.Path, r.New.Version), true
			}
		}
	}
	return Source{}, false
}

func (m *Module) required(path string) string {
	version := ""
	for _, r := range m.file.Require {
		if r.Mod.Path == path && semver.Compare(r.Mod.Version, version) > 0 {
			version = r.Mod.Version
		}
	}
	return version
}

func (m *Module) requirements() []string {
	return seq.Map(m.file.Require, func(r *modfile.Require) string { return r.Mod.Path })
}

func (m *Module) dependsOn(other *Module) bool { return m.required(other.Path) != "" }

// PartOf reports whether a module or package is the given client, one of its [library.Library.Carriers], or a module
// below its path, as kadm is for franz-go.
func PartOf(path, client string) bool {
	l, _ := library.Of(client)
	return Within(path, client) || slices.Contains(l.Carriers, path)
}

func isClientPart(path string) bool {
	return slices.ContainsFunc(library.Paths(), func(client string) bool { return PartOf(path, client) })
}

// Listed is a module as go list -json prints it. It is zero for the standard library.
type Listed struct {
	Path, Version, Dir, GoMod string
	Main                      bool
	Replace                   *Listed
	Error                     *struct{ Err string }
}

// Source returns what the module is built from.
func (m Listed) Source() Source {
	from := cmp.Or(m.Replace, &m)
	if from.Version == "" {
		return Source{Dir: from.Dir}
	}
	return Release(m.Path, from.Path, from.Version)
}
