package suite

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// loadedBuild has the packages of the tests and all that they import, including broken ones, by import path.
type loadedBuild map[string]listedPackage

// listPackages returns the packages of the tests and all that they import, dependencies first. flags must include -json
// with the fields.
func (s *Suite) listPackages(ctx context.Context, env []string, flags ...string) (all []listedPackage, err error) {
	text, err := s.goCommandIn(ctx, env, slices.Concat([]string{"list"}, flags, picked(s.Flags, "tags"), s.Packages)...)
	if err != nil {
		return nil, err
	}
	for d := json.NewDecoder(strings.NewReader(text)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		all = append(all, p)
	}
	return all, nil
}

// loadBuild lists the packages. With the flag -export, it compiles them too.
func (s *Suite) loadBuild(ctx context.Context, env []string, flags ...string) (loadedBuild, error) {
	flags = append([]string{"-e", "-deps", "-test", "-json=ImportPath,Name,Imports,Deps,Module,Error,Export"}, flags...)
	packages, err := s.listPackages(ctx, env, flags...)
	build := loadedBuild{}
	for _, p := range packages {
		build[p.ImportPath] = p
	}
	return build, err
}

// versions returns each module's version, in the form of [Client.Version].
func (b loadedBuild) versions() map[string]string {
	all := map[string]string{}
	for _, p := range b {
		all[p.Module.Path] = p.Module.Source().String()
	}
	return all
}

// modulesBelow returns the modules that the packages of some modules import, directly or not, sorted.
func (b loadedBuild) modulesBelow(modules []string) []string {
	below := map[string]bool{}
	for _, p := range b {
		if slices.Contains(modules, p.Module.Path) {
			for _, path := range p.Deps {
				below[b[path].Module.Path] = true
			}
		}
	}
	delete(below, "") // The standard library has no module.
	return slices.Sorted(maps.Keys(below))
}

func (b loadedBuild) requirementsOf(module string) map[string]string {
	p := seq.Find(slices.Collect(maps.Values(b)), func(p listedPackage) bool { return p.Module.Path == module })
	text, _ := os.ReadFile(p.Module.GoMod) // A module without the file requires nothing.
	required := map[string]string{}
	if f, err := modfile.ParseLax(module, text, nil); err == nil {
		for _, r := range f.Require {
			required[r.Mod.Path] = r.Mod.Version
		}
	}
	return required
}

func (b loadedBuild) failed() (all []listedPackage) {
	for _, path := range slices.Sorted(maps.Keys(b)) {
		if b[path].Error != nil {
			all = append(all, b[path])
		}
	}
	return all
}

// position matches the compiler's heading and the place of its first error.
var position = regexp.MustCompile(`^# .*\n(.*?:\d+:\d+: )?`)

func (p listedPackage) failure() string {
	path, _, _ := strings.Cut(p.ImportPath, " ")
	first, _, _ := strings.Cut(position.ReplaceAllString(p.Error.Err, ""), "\n")
	return path + ": " + first
}

// qualifier matches the name of a package before an exported name, or at the end of its quoted path.
var qualifier = regexp.MustCompile(`(\w+)"?\.\p{Lu}`)

// suspects returns those of the replaced modules that most likely make a package fail.
func (b loadedBuild) suspects(p listedPackage, replaced []Client) []Client {
	if p.Module.Path == "" { // No module, or more than one, has the package.
		return seq.Filter(replaced, func(c Client) bool { return pins.Within(p.ImportPath, c.Module) })
	}
	names := map[string]bool{}
	for _, match := range qualifier.FindAllStringSubmatch(p.Error.Err, -1) {
		names[match[1]] = true
	}
	named := func(paths []string) []string {
		return seq.Filter(paths, func(path string) bool { return names[b[path].Name] })
	}
	// The service can build each replaced module. If it fails here, it is incompatible with a module that is still
	// newer.
	circles := [][]string{{p.ImportPath}, named(p.Imports), named(p.Deps), p.Imports}
	if p.Module.Source().Dir == "" { // A release, unlike a working tree, has no typing errors.
		circles = append(circles, p.Deps)
	}
	for _, paths := range circles {
		found := seq.Filter(replaced, func(c Client) bool {
			return slices.ContainsFunc(paths, func(path string) bool { return b[path].Module.Path == c.Module })
		})
		if len(found) > 0 {
			return found
		}
	}
	return nil
}

// namedIn returns the modules that an error of the go command names, or all if it names none.
func namedIn(message string, modules []Client) []Client {
	named := seq.Filter(modules, func(c Client) bool { return strings.Contains(message, c.Module+"@") })
	if len(named) == 0 {
		return modules
	}
	return named
}
