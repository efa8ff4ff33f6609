package audit

import (
	"context"
	"errors"
	"fmt"
	"go/version"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// ErrNoModule is the error of [Open] for a directory that belongs to no module.
var ErrNoModule = errors.New("no go.mod")

// MaxClients limits the requirements that look like broker clients, each of which is compared with all others.
const MaxClients = 500

// Module is the module to audit.
type Module struct{ *pins.Module }

// Open reads the module of path, which is a go.mod file or a directory in the module.
func Open(path string) (*Module, error) {
	file, err := findGoMod(path)
	if err != nil {
		return nil, err
	}
	m, err := pins.Load(filepath.Dir(file))
	if err != nil {
		return nil, err
	}
	if m.File().Module == nil {
		return nil, fmt.Errorf("%s has no module directive", file)
	}
	if n := seq.Count(m.File().Require, func(r *modfile.Require) bool { return gobuild.IsBrokerClient(r.Mod.Path) }); n > MaxClients {
		return nil, fmt.Errorf("%s requires %d modules that look like broker clients, and the limit is %d", file, n, MaxClients)
	}
	return &Module{m}, nil
}

func findGoMod(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	switch info, err := os.Stat(path); {
	case err != nil:
		return "", fmt.Errorf("%w; name a module's directory or its go.mod", err)
	case info.Mode().IsRegular() && info.Name() == "go.mod":
		return path, nil
	case !info.IsDir():
		return "", fmt.Errorf("%s is neither a directory nor a file named go.mod", path)
	}
	for dir := path; ; dir = filepath.Dir(dir) {
		file := filepath.Join(dir, "go.mod")
		if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
			return file, err
		}
		// An audit of only the brokers would pass here, whatever clients the workspace's modules have.
		if _, err := os.Stat(filepath.Join(dir, "go.work")); err == nil && dir == path {
			return "", fmt.Errorf("%s is a workspace, and not a module; name the directory of each of its modules in turn", path)
		}
		if dir == filepath.Dir(dir) {
			return "", fmt.Errorf("%w in %s or above; name a module's directory", ErrNoModule, path)
		}
	}
}

// Dependencies returns the module's broker clients. It runs the go command only if go.mod may be
// incomplete. If that fails, the module itself is returned as an unresolved dependency, along with
// the clients that go.mod does list.
func (m *Module) Dependencies(ctx context.Context) []Dependency {
	var all []Dependency
	paths := m.candidates()
	var selected map[string]buildlist.Version
	if !m.complete() {
		var err error
		if selected, err = m.buildList(ctx, paths); err != nil {
			all = append(all, Dependency{
				Module: m.Path,
				Error:  "go.mod may omit indirect clients, and the module graph is unavailable: " + err.Error(),
			})
		}
	}
	for _, path := range paths {
		source := m.Source(path)
		switch v, inBuild := selected[path]; {
		case v.Release != "":
			all = append(all, m.release(path, v.Release))
		case source.Dir != "", source.Fork != "" && library.Current(source.Fork) != library.Current(path):
			all = append(all, Dependency{Module: path, Replacement: source.String(), Base: m.base(path)})
		case source.Fork != "": // the library's other module path
			all = append(all, m.release(source.Fork, source.Version))
		case inBuild:
			all = append(all, Dependency{Module: path, Replacement: v.Source, Base: m.base(path)})
		case source.Version != "":
			all = append(all, m.release(path, source.Version))
		}
	}
	return slices.Compact(all)
}

func (m *Module) release(path, version string) Dependency {
	selects := func(r *modfile.Replace) bool { return r.New.Path == path && r.New.Version == version }
	return Dependency{Module: path, Version: version, Pinned: slices.ContainsFunc(m.File().Replace, selects)}
}

// base returns the required version of a replaced module, or "" if it is a placeholder such as v0.0.0.
func (m *Module) base(path string) string {
	for _, r := range m.File().Require {
		v := r.Mod.Version
		untagged := v == semver.Major(v)+".0.0" || strings.HasPrefix(v, semver.Major(v)+".0.0-")
		if r.Mod.Path == path && !untagged {
			return v
		}
	}
	return ""
}

// candidates returns all paths of the supported libraries, and other requirements that look like clients.
func (m *Module) candidates() []string {
	paths := library.Paths()
	for _, r := range m.File().Require {
		// A module such as franz-go's kadm is covered by the client that it extends.
		extends := func(client string) bool {
			prefix, _, _ := module.SplitPathVersion(r.Mod.Path)
			return prefix != client && pins.Within(prefix, client) && m.Source(client) != pins.Source{}
		}
		if gobuild.IsBrokerClient(r.Mod.Path) && !slices.Contains(paths, r.Mod.Path) && !slices.ContainsFunc(paths, extends) {
			paths = append(paths, r.Mod.Path)
		}
	}
	return paths
}

// complete reports whether go.mod lists every client in the build. Since Go 1.17, a tidy go.mod does so, and indirect
// requirements indicate that it is tidy.
func (m *Module) complete() bool {
	tidied, onlyClients := false, true
	for _, r := range m.File().Require {
		_, client := library.Of(r.Mod.Path)
		tidied = tidied || r.Indirect
		onlyClients = onlyClients && client
	}
	if onlyClients {
		return true
	}
	goDirective := m.File().Go
	return tidied && goDirective != nil && version.Compare("go"+goDirective.Version, "go1.17") >= 0
}

func (m *Module) buildList(ctx context.Context, paths []string) (map[string]buildlist.Version, error) {
	head, err := buildlist.OpenOne(ctx, m.Dir)
	if err != nil {
		return nil, err
	}
	versions, err := head.Versions(ctx, paths)
	for _, path := range paths {
		if err := versions[path].Err; errors.As(err, new(*buildlist.Unresolved)) {
			return nil, err
		}
	}
	return versions, err
}
