package gobuild

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// ServiceVersions returns the version of each given module that a service is built with, in the form of
// [ModuleVersion.Version], and an error for each module whose version is unknown. It omits the modules that the service does
// not use. With upgrades, the versions are those that the service would have after them.
type ServiceVersions func(ctx context.Context, modules []string, upgrades ...ModuleVersion,
) (versions map[string]string, unknown map[string]error, err error)

// Shipped builds the modules that a service and its clients run in the versions that the service uses. The harness shares
// many of those modules, and would otherwise raise their versions.
type Shipped struct {
	versions ServiceVersions
	// packages are all of the module's packages, so that a selection of cases does not change the versions.
	packages []string
	notes    io.Writer

	mu      sync.Mutex
	byBuild map[string][]ModuleVersion
	noted   map[string]bool
	// exceptions has a sentence for each module that a build has in another version than the service.
	exceptions []string

	directives *directiveCache
}

// NewShipped returns a Shipped that builds the packages with a service's versions, as far as the packages compile with
// them. [Module.DependenciesToPin] writes a line to notes for each module that gets another version.
func NewShipped(versions ServiceVersions, packages []string, notes io.Writer) *Shipped {
	return &Shipped{versions: versions, packages: packages, notes: notes, byBuild: map[string][]ModuleVersion{}, noted: map[string]bool{}}
}

// WithShipped is like WithClients, but also selects the service's versions of the clients' dependencies.
func (m Module) WithShipped(ctx context.Context, clients []ModuleVersion) (_ Selection, done func(), err error) {
	dependencies, err := m.shippedDependencies(ctx, clients, false)
	if err != nil {
		return Selection{}, nil, err
	}
	return m.WithClients(ctx, slices.Concat(clients, dependencies))
}

// RaisePinned returns the pinned versions that the chosen ones do not override. It raises those that the service would have
// in a newer release after an upgrade to the chosen versions, such as the library below a wrapper.
func (m Module) RaisePinned(ctx context.Context, chosen, pinned []ModuleVersion) ([]ModuleVersion, error) {
	kept := WithPinned(chosen, pinned)[len(chosen):]
	upgrades := seq.Filter(chosen, func(c ModuleVersion) bool { return !slices.Contains(pinned, c) })
	if m.Shipped == nil || len(upgrades) == 0 || len(kept) == 0 {
		return kept, nil
	}
	after, _, err := m.Shipped.versions(ctx, Paths(kept), upgrades...)
	for i, c := range kept {
		if semver.IsValid(c.Version) && semver.Compare(c.Version, after[c.Module]) < 0 {
			kept[i].Version = after[c.Module]
		}
	}
	return kept, err
}

// DependenciesToPin returns the dependencies that [Module.WithShipped] would select. It always compiles the tests, and
// returns an error if the requirements of the service and of brokerfault leave no versions with which they compile.
func (m Module) DependenciesToPin(ctx context.Context, clients []ModuleVersion) ([]ModuleVersion, error) {
	return m.shippedDependencies(ctx, clients, true)
}

// shippedDependencies returns the dependencies to replace so that the tests use the same versions as the service.
// If there are any, it compiles the tests.
func (m Module) shippedDependencies(ctx context.Context, clients []ModuleVersion, isForPins bool) ([]ModuleVersion, error) {
	sh := m.Shipped
	key := fmt.Sprint(m.Key(clients), isForPins)
	if sh == nil || len(clients) == 0 && !isForPins {
		return nil, nil
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if found, isKnown := sh.byBuild[key]; isKnown {
		return found, nil
	}
	search := m.newDependencySearch(clients, isForPins)
	err := search.run(ctx)
	if err == nil && isForPins {
		err = search.build.conflict(search.abandoned())
	}
	if err != nil {
		return nil, err
	}
	sh.noteExceptions(search, isForPins)
	if !isForPins && len(search.kept) > 0 {
		sh.noteDifferences(ctx, search)
	}
	sh.byBuild[key] = search.kept
	return search.kept, nil
}

// noteExceptions keeps the modules that the tests have in another version than the service. It prints them only while the
// versions are pinned, because they are the same in every later run. The caller holds mu.
func (sh *Shipped) noteExceptions(search *dependencySearch, isForPins bool) {
	exceptions := seq.Filter(search.runByService(), func(module string) bool { return search.rejected[module] != "" })
	if len(exceptions) > 0 && search.module.testsOnlyPrograms() {
		return
	}
	present := search.build.versions()
	for _, module := range exceptions {
		text := fmt.Sprintf("not tested as shipped: %s is %s in the tests%s", module, present[module], search.rejected[module])
		sh.exceptions = append(sh.exceptions, text)
		if isForPins {
			sh.note("faultgate: " + text)
		}
	}
}

// noteDifferences says why a build cannot reuse that of plain go test, unless other clients were asked for. The caller
// holds mu.
func (sh *Shipped) noteDifferences(ctx context.Context, search *dependencySearch) {
	gomod, err := search.module.GoMod(ctx, "")
	if err != nil {
		return
	}
	tests, err := pins.Load(filepath.Dir(gomod))
	isPinned := func(c ModuleVersion) bool { return tests.Source(c.Module).String() == c.Version }
	if err != nil || !seq.All(search.clients, isPinned) {
		return
	}
	plain, shipped := map[string]string{}, map[string]string{}
	for _, c := range seq.Filter(search.kept, func(c ModuleVersion) bool { return !c.IsDirectory() }) {
		plain[c.Module] = tests.Source(c.Module).String()
		shipped[c.Module] = c.Version
	}
	if text := pins.Differences(plain, shipped); text != "" {
		sh.note("faultgate: " + text)
	}
}

// Exceptions returns a sentence for each module that a build so far has had in another version than the service, and
// for each GODEBUG setting that it has lacked. sh may be nil.
func (sh *Shipped) Exceptions() []string {
	if sh == nil {
		return nil
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	return seq.Distinct(slices.Concat(sh.exceptions, sh.directives.exceptionsSoFar()))
}

// note prints a line once. The caller holds mu.
func (sh *Shipped) note(line string) {
	if !sh.noted[line] {
		sh.noted[line] = true
		_, _ = fmt.Fprintln(sh.notes, line)
	}
}

// Key returns a name for the build with these clients.
func (m Module) Key(clients []ModuleVersion) string {
	names := append(seq.Map(clients, ModuleVersion.Flag), m.Dir)
	slices.Sort(names)
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(names, "\n"))))
}
