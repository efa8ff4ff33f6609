// Package pins finds the service that a tests module (a separate module for its cases) belongs to, and the service's
// client versions. A tests module requires brokerfault, which raises those versions unless replace directives pin them.
package pins

import (
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Services returns the services that a tests module belongs to:
//
//  1. the modules that it takes from directories outside itself, and the enclosing module if that requires one of them;
//  2. otherwise the enclosing module of the same repository;
//  3. otherwise the other modules of its workspace.
//
// A module that another of these requires is a library, not a service. Brokerfault's own modules have no service,
// and a module with a main package is a service itself.
func (m *Module) Services() ([]*Module, error) {
	if IsBrokerfault(m.Path) {
		return nil, nil
	}
	found, err := m.localModules()
	if err != nil {
		return nil, err
	}
	if dir := enclosing(m.Dir); dir != "" && !slices.ContainsFunc(found, func(s *Module) bool { return workspace.Same(s.Dir, dir) }) {
		outer, err := m.reader.load(dir)
		if err != nil {
			return nil, err
		}
		if len(found) == 0 || slices.ContainsFunc(found, outer.dependsOn) {
			found = append(found, outer)
		}
	}
	if len(found) == 0 {
		for _, peer := range m.peers {
			if !canBeService(peer.Path) {
				continue
			}
			s, err := m.reader.load(peer.Dir)
			if err != nil {
				return nil, err
			}
			found = append(found, s)
		}
	}
	services := slices.DeleteFunc(slices.Clone(found), func(s *Module) bool {
		return IsBrokerfault(s.Path) || slices.ContainsFunc(found, func(other *Module) bool {
			return other.dependsOn(s) && !s.dependsOn(other)
		})
	})
	if len(services) == 0 || anyPackage(m.Dir, (*build.Package).IsCommand) {
		return nil, nil
	}
	return services, nil
}

// localModules returns the possible services among the modules that m takes from directories outside its own.
func (m *Module) localModules() ([]*Module, error) {
	paths := m.requirements()
	for _, r := range m.file.Replace {
		paths = append(paths, r.Old.Path)
	}
	var found []*Module
	for _, path := range seq.Set(paths) {
		dir := m.replacement(path, m.required(path)).Dir
		if dir == "" || Within(dir, m.Dir) || !canBeService(path) || !exists(dir, "go.mod") {
			continue
		}
		s, err := m.reader.load(dir)
		if err != nil {
			return nil, err
		}
		found = append(found, s)
	}
	return found, nil
}

func canBeService(path string) bool { return !IsBrokerfault(path) && !isClientPart(path) }

// enclosing returns the nearest module root above dir in the same repository, or "".
func enclosing(dir string) string {
	for !exists(dir, ".git") && !exists(dir, ".hg") && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		// The go command also ignores a go.mod in the temporary directory.
		if exists(dir, "go.mod") && !workspace.Same(dir, os.TempDir()) {
			return dir
		}
	}
	return ""
}

// HasProductionCode reports whether the module has a program, or imports a client library outside its tests.
func (m *Module) HasProductionCode() bool {
	return anyPackage(m.Dir, func(p *build.Package) bool {
		return p.IsCommand() || slices.ContainsFunc(p.Imports, isClientPart) && !slices.ContainsFunc(p.Imports, IsBrokerfault)
	})
}

// HasHarness reports whether the module belongs to brokerfault or can import brokerfault's packages.
func (m *Module) HasHarness() bool {
	return IsBrokerfault(m.Path) || m.required(Harness) != "" || m.replacement(Harness, "") != Source{} && m.InWorkspace()
}

// NeedsTestsModule reports whether the module is a service whose versions an import of brokerfault could raise.
func (m *Module) NeedsTestsModule() (bool, error) {
	if IsBrokerfault(m.Path) || m.required(Harness) != "" {
		return false, nil
	}
	if anyPackage(m.Dir, func(*build.Package) bool { return true }) {
		return true, nil
	}
	services, err := m.Services()
	return len(services) == 0 && slices.ContainsFunc(m.requirements(), isClientPart), err
}

// anyPackage reports whether a package with non-test files in the module at root satisfies match.
func anyPackage(root string, match func(*build.Package) bool) bool {
	found := false
	_ = fs.WalkDir(os.DirFS(root), ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() {
			return nil //nolint:nilerr // An unreadable directory is not built either.
		}
		dir, name := filepath.Join(root, path), d.Name()
		isIgnored := name == "vendor" || name == "testdata" || strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_")
		if path != "." && (isIgnored || exists(dir, "go.mod")) {
			return fs.SkipDir
		}
		if p, err := build.ImportDir(dir, 0); err == nil && len(p.GoFiles)+len(p.CgoFiles) > 0 && match(p) {
			found = true
			return fs.SkipAll
		}
		return nil
	})
	return found
}

// Harness is the module path of brokerfault.
var Harness = strings.TrimSuffix(reflect.TypeFor[Module]().PkgPath(), "/testenv/internal/support/gomod/pins")

// IsBrokerfault reports whether a module or package path belongs to this project.
func IsBrokerfault(path string) bool { return Within(path, Harness) }

// Within reports whether path is root or is below it.
func Within(path, root string) bool { return path == root || strings.HasPrefix(path, root+"/") }

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}
