package gobuild

import (
	"context"
	"io"
	"path/filepath"
	"slices"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/progress"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// oldestPins has the oldest release of a module with which go mod tidy works in a tests module. An older release may be
// enough to build the tests, but go mod tidy also loads the imports of brokerfault's own tests, such as other clients.
var oldestPins = map[string]string{
	"google.golang.org/protobuf": "v1.30.0", // The Prometheus client, which Pulsar's client imports, needs protodelim.
}

// dependencySearch finds which of the service's dependency versions the tests compile with. The compiler's errors guide
// it, because trying dozens of modules one at a time would compile most of the tests for each.
//
// It tries the service's version of each module of [dependencySearch.runByService]. For any other module, it tries the
// service's version only if the service's code, or a package that this code imports, fails with the version that
// brokerfault requires.
type dependencySearch struct {
	module  Module
	clients []ModuleVersion
	// isForPins means that the versions go into the tests module's go.mod. The search then compiles the tests even if no
	// version differs, and rejects the versions below [oldestPins].
	isForPins bool

	// build is the latest build.
	build loadedBuild
	// tried are the service's versions that any build has had, and kept are those that the next build gets.
	tried, kept []ModuleVersion
	// rejected has the modules for which the tests cannot use the service's version. Each value is the reason, worded
	// as the end of the sentence that noteExceptions prints.
	rejected map[string]string
	// broken are the packages that fail to compile regardless of these versions. Their runs report that.
	broken map[string]bool
	// endStep ends the announcement of the compilation. It is nil before the first one.
	endStep func()
}

func (m Module) newDependencySearch(clients []ModuleVersion, isForPins bool) *dependencySearch {
	d := &dependencySearch{module: m, clients: clients, isForPins: isForPins, rejected: map[string]string{}, broken: map[string]bool{}}
	d.module.Packages = m.Shipped.packages
	d.module.Stderr = io.Discard
	return d
}

func (d *dependencySearch) run(ctx context.Context) error {
	defer func() {
		if d.endStep != nil {
			d.endStep()
		}
	}()
	if d.isForPins {
		d.announce() // Finding the versions downloads them, which takes a while too.
	}
	for {
		isSettled, err := d.try(ctx)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil && len(d.kept) > 0:
			d.reject(namedIn(err.Error(), d.kept))
		case err != nil || isSettled:
			return err
		}
	}
}

// announce tells the user once that the tests are being compiled.
func (d *dependencySearch) announce() {
	if d.endStep == nil {
		const activity = "compiling the tests with the service's versions, which can take minutes the first time"
		d.endStep = progress.Step(d.module.Shipped.notes, activity)
	}
}

// try builds with the versions that are kept so far, and reports whether none had to be added or rejected.
func (d *dependencySearch) try(ctx context.Context) (isSettled bool, err error) {
	selected, done, err := d.module.WithClients(ctx, slices.Concat(d.clients, d.kept))
	if err != nil {
		return false, err
	}
	defer done()
	if hasChanged, err := d.load(ctx, selected.Env); err != nil || hasChanged {
		return false, err
	}
	// Another version of a dependency may import further modules, so each round looks again.
	more, err := d.differing(ctx, d.runByService())
	d.keep(more)
	needsCompiling := len(d.kept)+len(d.rejected) > 0 || d.isForPins
	if err != nil || len(more) > 0 || !needsCompiling {
		return len(more) == 0, err
	}
	d.announce()
	hasChanged, err := d.load(ctx, selected.Env, "-export")
	return err == nil && !hasChanged, err
}

// load lists the packages, as [Module.loadBuild] does. It changes the versions that keep packages from loading or
// compiling, and reports whether the next build differs.
func (d *dependencySearch) load(ctx context.Context, env []string, flags ...string) (hasChanged bool, err error) {
	if d.build, err = d.module.loadBuild(ctx, env, flags...); err != nil {
		return false, err
	}
	if hasChanged, err := d.restoreNeeded(ctx); err != nil || hasChanged {
		return hasChanged, err
	}
	return d.rejectCauses(), nil
}

// libraries returns the clients whose dependencies follow the service.
func (d *dependencySearch) libraries() []ModuleVersion {
	return seq.Filter(d.clients, func(c ModuleVersion) bool {
		_, isKnown := library.Of(c.Module)
		return !c.isDependency && (isKnown || !c.IsDirectory())
	})
}

// runByService returns the modules that the clients and the service's code run. Pins cover only those of the clients,
// because every upgrade of a pinned module makes plain go test fail until the pins are updated.
func (d *dependencySearch) runByService() []string {
	roots := Paths(d.libraries())
	for _, p := range d.build {
		isServiceCode := p.IsLocal() && !p.Module.Main && !pins.IsBrokerfault(p.Module.Path)
		if isServiceCode && !d.isForPins {
			roots = append(roots, p.Module.Path)
		}
	}
	return d.build.modulesRunBy(seq.Set(roots))
}

// differing returns the service's versions of the modules for which the latest build has a different version. It skips
// the modules that the search has already kept or rejected.
func (d *dependencySearch) differing(ctx context.Context, modules []string) (more []ModuleVersion, err error) {
	modules = seq.Filter(modules, func(module string) bool {
		isDecided := OneOf(d.kept, module) || d.rejected[module] != ""
		return !isDecided && !OneOf(d.clients, module) && !pins.IsBrokerfault(module)
	})
	if len(modules) == 0 {
		return nil, nil
	}
	wanted, unknown, err := d.wanted(ctx, modules)
	if err != nil {
		return nil, err
	}
	present := d.build.versions()
	for _, module := range modules {
		want := ModuleVersion{Module: module, Version: wanted[module], isDependency: true, isResolved: true}
		switch {
		case unknown[module] != nil:
			d.rejected[module] = ": " + unknown[module].Error()
		case d.isForPins && semver.IsValid(want.Version) && semver.Compare(want.Version, oldestPins[module]) < 0:
			d.rejected[module] = " that plain go test runs, because go mod tidy fails with " + want.Version
		case want.IsDirectory() && filepath.IsAbs(present[module]): // Each revision has its copy of it.
		case want.Version != "" && want.Version != present[module]:
			more = append(more, want)
		}
	}
	return more, nil
}

// wanted returns the versions that the service would have after an upgrade to the clients of the search.
func (d *dependencySearch) wanted(ctx context.Context, modules []string) (map[string]string, map[string]error, error) {
	versions := d.module.Shipped.versions
	shipped, unknown, err := versions(ctx, seq.Set(modules, Paths(d.clients)))
	upgrades := seq.Filter(d.clients, func(c ModuleVersion) bool { return c.Version != shipped[c.Module] })
	if err != nil || len(upgrades) == 0 {
		return shipped, unknown, err
	}
	return versions(ctx, modules, upgrades...)
}

// restoreNeeded selects the service's versions that its failing packages most likely need, and reports whether there
// were any. The service compiles with its own versions, so such a package fails because of a raised one.
func (d *dependencySearch) restoreNeeded(ctx context.Context) (hasChanged bool, err error) {
	for _, p := range d.build.failed() {
		if d.broken[p.ImportPath] || p.Module.Main || d.build.isOfHarness(p) {
			continue
		}
		groups := d.build.suspectGroups(p)
		candidates, err := d.differing(ctx, seq.Set(groups...))
		if err != nil {
			return false, err
		}
		needed := mostLikely(groups, candidates)
		d.keep(needed)
		hasChanged = hasChanged || len(needed) > 0
	}
	return hasChanged, nil
}

// rejectCauses rejects the service's versions that keep packages from compiling, and reports whether the set of
// rejected versions has changed.
func (d *dependencySearch) rejectCauses() (hasChanged bool) {
	inBuild := slices.Clone(d.kept)
	var unexplained []string
	for _, p := range d.build.failed() {
		// The service can build each replaced module. If it fails here, it is incompatible with a module that is still
		// newer.
		switch suspects := mostLikely(d.build.wideSuspectGroups(p), inBuild); {
		case d.broken[p.ImportPath]:
		case len(suspects) > 0:
			d.reject(suspects)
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

func (d *dependencySearch) keep(versions []ModuleVersion) {
	d.kept = slices.Concat(d.kept, versions)
	d.tried = slices.Concat(d.tried, versions)
}

func (d *dependencySearch) reject(suspects []ModuleVersion) {
	for _, c := range suspects {
		d.rejected[c.Module] = ", which do not build with " + c.Version
	}
	d.kept = slices.DeleteFunc(slices.Clone(d.kept), func(c ModuleVersion) bool { return OneOf(suspects, c.Module) })
}

// abandoned returns the service's versions that were tried, and are not kept.
func (d *dependencySearch) abandoned() []ModuleVersion {
	return seq.Filter(d.tried, func(c ModuleVersion) bool { return !OneOf(d.kept, c.Module) })
}
