package pins

import (
	"fmt"
	"slices"

	"golang.org/x/mod/modfile"
)

// dependencyMark distinguishes the pins of a client's dependencies from the user's own replace directives. The pins are
// valid for one version of the client, so they are selected again for any other version.
const dependencyMark = "// faultgate pin: a dependency of the client"

func isDependencyPin(r *modfile.Replace) bool {
	return r.Syntax != nil && slices.ContainsFunc(r.Syntax.Suffix, func(c modfile.Comment) bool { return c.Token == dependencyMark })
}

// DropDependencies removes what [Module.PinDependencies] has written from a go.mod.
func DropDependencies(f *modfile.File) {
	for _, r := range f.Replace {
		if isDependencyPin(r) {
			_ = f.DropReplace(r.Old.Path, r.Old.Version) // It never fails.
		}
	}
	f.Cleanup()
}

// PinDependencies rewrites the replace directives for the clients' imported modules.
func (m *Module) PinDependencies(all []Dependency) error {
	DropDependencies(m.file)
	for _, d := range all {
		m.replace(d)
		for _, r := range m.file.Replace {
			if r.Old.Path == d.Module {
				r.Syntax.Suffix = []modfile.Comment{{Token: dependencyMark, Suffix: true}}
			}
		}
	}
	return m.save()
}

// staleDependencies returns the service's current versions of the dependencies that changed after they were pinned, and
// a description of each difference. m is the tests module, which holds the pins.
func (m *Module) staleDependencies(service *Module) (current []Dependency, differences []string) {
	for _, r := range m.file.Replace {
		module := r.Old.Path
		got := m.replacement(module, "")
		want := service.Source(module)
		// An incomplete go.mod may list a lower version than the service is built with.
		isKnown := want != (Source{}) && service.listsAll()
		if isDependencyPin(r) && isKnown && !want.Same(got) {
			current = append(current, Dependency{module, want})
			differences = append(differences, difference(module, got, want))
		}
	}
	return current, differences
}

func difference(module string, got, want Source) string {
	return fmt.Sprintf("%s is %s in the test and %s in the service", module, got, want)
}
