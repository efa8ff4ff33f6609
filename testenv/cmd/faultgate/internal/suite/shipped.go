package suite

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// ServiceVersions returns the version of each given module that a service is built with, in the form of
// [Client.Version], and an error for each module whose version is unknown. It omits the modules that the service does
// not use.
type ServiceVersions func(ctx context.Context, modules []string) (versions map[string]string, unknown map[string]error, err error)

// shipped builds the clients' dependencies in the versions that a service uses. The harness shares many of those
// modules, and would otherwise raise their versions.
type shipped struct {
	versions ServiceVersions
	// packages are all of the suite's packages, so that a selection of cases does not change the versions.
	packages []string
	notes    io.Writer

	mu      sync.Mutex
	byBuild map[string][]Client
	noted   map[string]bool
}

// FollowService makes the suite build the clients' dependencies with the versions of a service, as far as the tests
// compile with them. It reports the exceptions on Stderr.
func (s *Suite) FollowService(versions ServiceVersions) {
	s.shipped = &shipped{
		versions: versions, packages: s.Packages, notes: s.Stderr,
		byBuild: map[string][]Client{}, noted: map[string]bool{},
	}
}

// withShipped is like withClients, but also selects the service's versions of the clients' dependencies.
func (s *Suite) withShipped(ctx context.Context, clients []Client) (env []string, done func(), err error) {
	dependencies, err := s.ShippedDependencies(ctx, clients)
	if err != nil {
		return nil, nil, err
	}
	return s.withClients(ctx, slices.Concat(clients, dependencies))
}

// ShippedDependencies returns the dependencies to replace so that the tests use the same versions as the service given
// to [Suite.FollowService]. If there are any, it compiles the tests.
func (s *Suite) ShippedDependencies(ctx context.Context, clients []Client) ([]Client, error) {
	sh, key := s.shipped, s.buildKey(clients)
	if sh == nil || len(clients) == 0 {
		return nil, nil
	}
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if found, isKnown := sh.byBuild[key]; isKnown {
		return found, nil
	}
	search := dependencySearch{suite: *s, clients: clients, rejected: map[string]string{}, broken: map[string]bool{}}
	search.suite.Packages, search.suite.Stderr = sh.packages, io.Discard
	if err := search.run(ctx); err != nil {
		return nil, err
	}
	for _, module := range slices.Sorted(maps.Keys(search.rejected)) {
		sh.note("faultgate: not tested as shipped: " + module + " " + search.rejected[module])
	}
	sh.byBuild[key] = search.kept
	return search.kept, nil
}

// note prints a line once. The caller holds mu.
func (sh *shipped) note(line string) {
	if !sh.noted[line] {
		sh.noted[line] = true
		_, _ = fmt.Fprintln(sh.notes, line)
	}
}

// dependencySearch finds which of the service's dependency versions the tests compile with. The compiler's errors guide
// it, because trying dozens of modules one at a time would compile most of the tests for each.
type dependencySearch struct {
	suite   Suite
	clients []Client
	kept    []Client
	// rejected maps each module for which the tests cannot use the service's version to the reason, as the end of a
	// sentence.
	rejected map[string]string
	// broken are the packages that fail to compile regardless of these versions. Their runs report that.
	broken map[string]bool
	// original has the versions of the tests module.
	original map[string]string
}

func (d *dependencySearch) run(ctx context.Context) error {
	for {
		isSettled, err := d.try(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && len(d.kept) > 0:
			d.reject(namedIn(err.Error(), d.kept), err.Error())
		case err != nil || isSettled:
			return err
		}
	}
}

// try builds with the versions that are kept so far, and reports whether none had to be added or rejected.
func (d *dependencySearch) try(ctx context.Context) (isSettled bool, err error) {
	env, done, err := d.suite.withClients(ctx, slices.Concat(d.clients, d.kept))
	if err != nil {
		return false, err
	}
	defer done()
	build, err := d.suite.loadBuild(ctx, env)
	if err != nil || d.rejectCauses(build) {
		return false, err
	}
	if d.original == nil {
		d.original = build.versions()
	}
	// Another version of a dependency may import further modules, so each round looks again.
	more, err := d.differing(ctx, build)
	d.kept = append(d.kept, more...)
	if err != nil || len(more) > 0 || len(d.kept)+len(d.rejected) == 0 {
		return len(more) == 0, err
	}
	d.suite.shipped.note("compile the tests with the service's versions of the modules that the clients import")
	build, err = d.suite.loadBuild(ctx, env, "-export")
	return err == nil && !d.rejectCauses(build), err
}

// differing returns the service's version of each dependency for which the build uses a different one.
func (d *dependencySearch) differing(ctx context.Context, build loadedBuild) (more []Client, err error) {
	libraries := Set{Clients: d.clients}.where(func(c Client) bool {
		_, isKnown := library.Of(c.Module)
		return !c.isDependency && (isKnown || !c.isDirectory())
	})
	imported := slices.DeleteFunc(build.modulesBelow(libraries.Modules()), func(module string) bool {
		isDecided := oneOf(d.kept, module) || d.rejected[module] != ""
		return isDecided || overrides(d.clients, module) || pins.IsBrokerfault(module)
	})
	if len(imported) == 0 {
		return nil, nil
	}
	wanted, unknown, err := d.suite.shipped.versions(ctx, slices.Concat(imported, libraries.Modules()))
	if err != nil {
		return nil, err
	}
	for _, c := range libraries.where(func(c Client) bool { return c.Version != wanted[c.Module] }).Clients {
		// An upgrade of the service to this version of the client would raise these too.
		for module, least := range build.requirementsOf(c.Module) {
			if semver.IsValid(wanted[module]) && semver.Compare(wanted[module], least) < 0 {
				wanted[module] = least
			}
		}
	}
	present := build.versions()
	for _, module := range imported {
		want := Client{Module: module, Version: wanted[module], isDependency: true, isResolved: true}
		switch {
		case unknown[module] != nil:
			d.rejected[module] = fmt.Sprintf("is %s in the tests: %v", present[module], unknown[module])
		case want.isDirectory() && Client{Version: present[module]}.isDirectory(): // Each revision has its copy of it.
		case want.Version != "" && want.Version != present[module]:
			more = append(more, want)
		}
	}
	return more, nil
}

// rejectCauses rejects the service's versions that keep packages from compiling, and reports whether the set of
// rejected versions has changed.
func (d *dependencySearch) rejectCauses(build loadedBuild) (hasChanged bool) {
	tried := slices.Clone(d.kept)
	var unexplained []string
	for _, p := range build.failed() {
		switch suspects := build.suspects(p, tried); {
		case d.broken[p.ImportPath]:
		case len(suspects) > 0:
			d.reject(suspects, p.failure())
			hasChanged = true
		default:
			unexplained = append(unexplained, p.ImportPath)
		}
	}
	if hasChanged || len(unexplained) == 0 {
		return hasChanged
	}
	for _, path := range unexplained {
		d.broken[path] = true
	}
	// Versions may have been rejected for a package that fails anyway.
	hasChanged = len(d.rejected) > 0
	clear(d.rejected)
	return hasChanged
}

func (d *dependencySearch) reject(suspects []Client, reason string) {
	for _, c := range suspects {
		d.rejected[c.Module] = fmt.Sprintf("is %s in the tests, which do not build with %s: %s", d.original[c.Module], c.Version, reason)
	}
	d.kept = slices.DeleteFunc(slices.Clone(d.kept), func(c Client) bool { return oneOf(suspects, c.Module) })
}
