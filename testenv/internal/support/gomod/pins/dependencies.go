package pins

import (
	"fmt"
	"maps"
	"slices"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// dependencyMark distinguishes the pins of a client's dependencies from the user's own replace directives. The pins are
// valid for one version of the client, so they are selected again for any other version.
const dependencyMark = "// faultgate pin: a dependency of the client"

func isDependencyPin(r *modfile.Replace) bool {
	return r.Syntax != nil && slices.ContainsFunc(r.Syntax.Suffix, func(c modfile.Comment) bool { return c.Token == dependencyMark })
}

// IsTooling reports whether clients import a module only for their mocks and test helpers, or to format their own version.
// No message passes through it, so the tests do not follow the service's version.
func IsTooling(module string) bool {
	return slices.Contains([]string{
		"golang.org/x/mod", "golang.org/x/tools", "github.com/stretchr/testify", "github.com/golang/mock", "go.uber.org/mock",
	}, module)
}

// Differences describes the modules in which plain go test differs from faultgate run -own, for a line that both print.
// plain and shipped map the modules to their versions. It returns "" if no module of shipped has another one in plain.
func Differences(plain, shipped map[string]string) string {
	modules := seq.Filter(slices.Sorted(maps.Keys(shipped)), func(m string) bool { return plain[m] != "" && plain[m] != shipped[m] })
	if len(modules) == 0 {
		return ""
	}
	first := modules[0]
	return fmt.Sprintf("go test and faultgate -own compile separately: go test has %s %s, and the service %s%s",
		first, plain[first], shipped[first], seq.When(len(modules) > 1, fmt.Sprintf(" (%d modules differ)", len(modules))))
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
