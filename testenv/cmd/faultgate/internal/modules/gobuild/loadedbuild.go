package gobuild

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// loadedBuild has the packages of the tests and all that they import, including broken ones, by import path.
type loadedBuild map[string]Package

// ListPackages returns the packages of the tests and all that they import, dependencies first. flags must include -json
// with the fields.
func (m Module) ListPackages(ctx context.Context, env []string, flags ...string) (all []Package, err error) {
	text, err := m.RunWith(ctx, env, slices.Concat([]string{"list"}, flags, m.Tags, m.Packages)...)
	if err != nil {
		return nil, err
	}
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var p Package
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		all = append(all, p)
	}
	return all, nil
}

// loadBuild lists the packages. With the flag -export, it compiles them too.
func (m Module) loadBuild(ctx context.Context, env []string, flags ...string) (loadedBuild, error) {
	flags = append([]string{"-e", "-deps", "-test", "-json=ImportPath,Name,Imports,Deps,Module,Error,Export"}, flags...)
	packages, err := m.ListPackages(ctx, env, flags...)
	build := loadedBuild{}
	for _, p := range packages {
		build[p.ImportPath] = p
	}
	return build, err
}

// versions returns each module's version, in the form of [ModuleVersion.Version].
func (b loadedBuild) versions() map[string]string {
	all := map[string]string{}
	for _, p := range b {
		all[p.Module.Path] = p.Module.Source().String()
	}
	return all
}

// modulesRunBy returns some modules and the modules that their packages import, directly or not, sorted. It leaves out
// tooling (see [pins.IsTooling]), and what only those import.
func (b loadedBuild) modulesRunBy(modules []string) []string {
	isRun := func(path string) bool { // The standard library has no module.
		return b[path].Module.Path != "" && !pins.IsTooling(b[path].Module.Path)
	}
	own := seq.Filter(slices.Collect(maps.Keys(b)), func(path string) bool { return slices.Contains(modules, b[path].Module.Path) })
	return b.modulesOf(Reachable(own, func(path string) []string { return seq.Filter(b[path].Imports, isRun) }))
}

// modulesOf returns the modules of packages, sorted.
func (b loadedBuild) modulesOf(paths []string) []string {
	modules := seq.Map(paths, func(path string) string { return b[path].Module.Path })
	return slices.DeleteFunc(seq.Set(modules), func(module string) bool { return module == "" })
}

func (b loadedBuild) requirementsOf(module string) map[string]string {
	p := seq.Find(slices.Collect(maps.Values(b)), func(p Package) bool { return p.Module.Path == module })
	text, _ := os.ReadFile(p.Module.GoMod) // A module without the file requires nothing.
	required := map[string]string{}
	if f, err := modfile.ParseLax(module, text, nil); err == nil {
		for _, r := range f.Require {
			required[r.Mod.Path] = r.Mod.Version
		}
	}
	return required
}

func (b loadedBuild) failed() []Package {
	all := seq.Map(slices.Sorted(maps.Keys(b)), func(path string) Package { return b[path] })
	return seq.Filter(all, func(p Package) bool { return p.Error != nil })
}

// qualifier matches the name of a package before an exported name, or at the end of its quoted path.
var qualifier = regexp.MustCompile(`(\w+)"?\.\p{Lu}`)

// suspectGroups returns the modules that may make a package fail, in three groups, the most likely first: the package's
// own module, the modules of the direct imports that the errors name, and the modules of all imports that the errors
// name. If no module or more than one module contains the package, each path that its module may have is a group.
func (b loadedBuild) suspectGroups(p Package) (groups [][]string) {
	if p.Module.Path == "" {
		for dir := p.ImportPath; dir != "." && dir != "/"; dir = path.Dir(dir) {
			groups = append(groups, []string{dir})
		}
		return groups
	}
	names := map[string]bool{}
	for _, match := range qualifier.FindAllStringSubmatch(p.Error.Err, -1) {
		names[match[1]] = true
	}
	named := func(paths []string) []string {
		return b.modulesOf(seq.Filter(paths, func(path string) bool { return names[b[path].Name] }))
	}
	return [][]string{{p.Module.Path}, named(p.Imports), named(p.Deps)}
}

// wideSuspectGroups extends [loadedBuild.suspectGroups] with the modules of the imports that the errors do not name.
func (b loadedBuild) wideSuspectGroups(p Package) [][]string {
	groups := append(b.suspectGroups(p), b.modulesOf(p.Imports))
	if p.Module.Source().Dir == "" { // A working tree may have mistakes of its own, but a release does not.
		groups = append(groups, b.modulesOf(p.Deps))
	}
	return groups
}

// mostLikely returns the candidates in the first group of modules that contains any of them.
func mostLikely(groups [][]string, candidates []ModuleVersion) []ModuleVersion {
	for _, modules := range groups {
		if found := seq.Filter(candidates, func(c ModuleVersion) bool { return slices.Contains(modules, c.Module) }); len(found) > 0 {
			return found
		}
	}
	return nil
}

// namedIn returns the modules that an error of the go command names, or all if it names none.
func namedIn(message string, modules []ModuleVersion) []ModuleVersion {
	named := seq.Filter(modules, func(c ModuleVersion) bool { return strings.Contains(message, c.Module+"@") })
	if len(named) == 0 {
		return modules
	}
	return named
}

// Package is a package as go list describes it.
type Package struct {
	ImportPath, ForTest, Name, Dir string
	GoFiles                        []string
	Imports, Deps                  []string
	Module                         pins.Listed
	Error                          *struct{ Err string }
}

// IsLocal reports whether a package is built from a directory, not from the module cache.
func (p Package) IsLocal() bool {
	m := p.Module
	return m.Main || m.Replace != nil && m.Replace.Version == ""
}

// Reachable returns the nodes of a graph that can be reached from start, including those.
func Reachable(start []string, edges func(node string) []string) []string {
	seen := map[string]bool{}
	for queue := slices.Clone(start); len(queue) > 0; queue = queue[1:] {
		if node := queue[0]; !seen[node] {
			seen[node] = true
			queue = append(queue, edges(node)...)
		}
	}
	return slices.Collect(maps.Keys(seen))
}
