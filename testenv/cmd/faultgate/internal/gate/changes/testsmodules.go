package changes

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// checkTestsModules returns an error if the user's cases cannot show what the change does to their service.
func (sc *Scope) checkTestsModules(ctx context.Context) error {
	if !sc.OwnCode {
		return nil
	}
	var changed []string
	if sc.Base.Commit != "" {
		changed = slices.Clone(sc.files)
	}
	if err := sc.checkTestsUseService(ctx, changed); err != nil {
		return err
	}
	return sc.checkVanishedTests(ctx, changed)
}

// checkTestsUseService returns an error if the user's cases are built from a copy or a release of their service, because
// they would then pass whatever the change does to the service.
func (sc *Scope) checkTestsUseService(ctx context.Context, changed []string) error {
	dirs, err := sc.serviceSources(ctx, changed)
	if len(dirs) == 0 || err != nil {
		return err
	}
	module, instead, err := sc.Suite.BuiltElsewhere(ctx, sc.listing, sc.cases, dirs)
	if module == "" || err != nil {
		return err
	}
	const advice = "Point the replace directive of the tests module at the service's directory."
	return results.EnvironmentError{
		Err: fmt.Errorf("the tests are built from %s, and not from the service %s in %s\n%s", instead, module, dirs[module], advice),
	}
}

// serviceSources returns the head's directory of each service of the tests, by module path. A replace directive can make a
// copy look like the service, so the enclosing module and the base's services take precedence.
func (sc *Scope) serviceSources(ctx context.Context, changed []string) (_ map[string]string, err error) {
	var former []string
	if slices.ContainsFunc(changed, selectsModules) {
		if former, err = sc.formerServices(ctx, sc.Base.Dir()); err != nil {
			return nil, err
		}
	}
	services, err := pairServices(ctx, slices.Concat(sc.serviceDirs, former), nil, sc.Head)
	if err != nil {
		return nil, err
	}
	// An enclosing go.mod that cannot be read is not the service's.
	enclosing, _ := sc.Head.In(ctx, workspace.RootOrSelf(filepath.Dir(sc.Head.Dir())))
	dirs := map[string]string{}
	for _, s := range services {
		m := s.head
		if _, isClient := library.Of(m.Path()); isClient { // The plan names the source of each client.
			continue
		}
		isLibrary, err := isUsedByAnother(ctx, m, services)
		switch {
		case err != nil:
			return nil, err
		case enclosing != nil && enclosing.Path() == m.Path():
			m = enclosing
		case isLibrary: // The service that uses it determines its source.
			continue
		}
		if dirs[m.Path()], err = sc.Head.Export(ctx, m.Dir()); err != nil {
			return nil, err
		}
	}
	return dirs, nil
}

// isUsedByAnother reports whether a service with another module path takes m from a directory. A library passes for a
// service if only a workspace provides it.
func isUsedByAnother(ctx context.Context, m *buildlist.Module, services []service) (bool, error) {
	for _, s := range services {
		if s.head.Path() == m.Path() {
			continue
		}
		versions, err := s.head.Versions(ctx, []string{m.Path()})
		if err != nil {
			return false, err
		}
		if versions[m.Path()].IsDirectory() {
			return true, nil
		}
	}
	return false, nil
}

func selectsModules(file string) bool {
	return filepath.Base(file) == "go.mod" || filepath.Base(file) == "go.work"
}

// formerServices returns the services that the module in dir tests in the base's commit. All directories are those of the
// working tree.
func (sc *Scope) formerServices(ctx context.Context, dir string) ([]string, error) {
	copied, err := sc.Base.Export(ctx, dir)
	if copied == dir || err != nil {
		return nil, err
	}
	tests, err := pins.Load(copied)
	if err != nil || tests.HasProductionCode() {
		return nil, nil //nolint:nilerr // The base ran no case without a valid go.mod.
	}
	services, err := tests.Services()
	var dirs []string
	for _, s := range services {
		if rel, err := filepath.Rel(copied, s.Dir); err == nil {
			dirs = append(dirs, filepath.Join(dir, rel))
		}
	}
	return dirs, err
}

// checkVanishedTests returns an error if the head changes a service, and lacks a tests module that the base has for it. No
// comparison can account for the cases of that module.
func (sc *Scope) checkVanishedTests(ctx context.Context, changed []string) error {
	vanished, err := sc.vanishedTests(ctx, changed)
	if len(vanished) == 0 || err != nil {
		return err
	}
	changed = slices.DeleteFunc(changed, func(file string) bool {
		isInVanished := slices.ContainsFunc(vanished, func(m *buildlist.Module) bool {
			isNestedService := func(dir string) bool { return pins.Within(dir, m.Dir()) && pins.Within(file, dir) }
			return pins.Within(file, m.Dir()) && !slices.ContainsFunc(sc.serviceDirs, isNestedService)
		})
		return isInVanished || sc.isTestFile(file)
	})
	names := seq.Map(vanished, func(m *buildlist.Module) string { return m.Path() + " in " + m.Dir() })
	gone := "the head no longer has the cases of the tests module " + strings.Join(names, " and ")
	if len(changed) == 0 && sc.HasSameVersions() {
		sc.isPartial = true
		sc.Note(gone + "; the change has only tests")
		return nil
	}
	const advice = "Rename or delete that module in a change of tests alone, and change code or versions in another."
	return results.EnvironmentError{Err: fmt.Errorf("%s, so they are not compared\n%s", gone, advice)}
}

// vanishedTests returns the base's other tests modules of the head's services, in which the head has no case left.
func (sc *Scope) vanishedTests(ctx context.Context, changed []string) (vanished []*buildlist.Module, err error) {
	var dirs []string
	for _, file := range changed {
		if filepath.Base(file) == "go.mod" || strings.HasSuffix(file, "_test.go") {
			dirs = append(dirs, sc.Base.RootOf(filepath.Dir(file)))
		}
	}
	for _, dir := range seq.Set(dirs) {
		if dir == "" || dir == sc.Base.Dir() {
			continue
		}
		services, err := sc.formerServices(ctx, dir)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(services, func(service string) bool { return sc.isFormerService(ctx, service) }) {
			continue
		}
		isGone, err := sc.lostItsCases(ctx, dir)
		if err != nil {
			return nil, err
		}
		if !isGone {
			continue
		}
		m, err := sc.Base.At(ctx, dir)
		if err != nil {
			return nil, err
		}
		vanished = append(vanished, m)
	}
	return vanished, nil
}

// isFormerService reports whether the base's module in dir is a service of the head's cases, by its directory or its path.
func (sc *Scope) isFormerService(ctx context.Context, dir string) bool {
	former, err := sc.Base.At(ctx, dir)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(append([]string{sc.Head.Dir()}, sc.serviceDirs...), func(current string) bool {
		m, _ := sc.Head.In(ctx, current)
		return current == dir || m != nil && m.Path() == former.Path()
	})
}

// lostItsCases reports whether the module in dir has cases on the base, and none on the head.
func (sc *Scope) lostItsCases(ctx context.Context, dir string) (bool, error) {
	hasCases := func(side *buildlist.Module) (bool, error) {
		copied, err := side.Export(ctx, dir)
		if err != nil {
			return false, err
		}
		has, err := sc.Suite.MayHaveCases(ctx, copied)
		// A module that cannot be loaded may have cases. If the head keeps it, its own comparison reports the error.
		return has || err != nil, ctx.Err()
	}
	kept, err := sc.Head.In(ctx, dir)
	if err != nil {
		return false, err
	}
	if kept != nil {
		if has, err := hasCases(sc.Head); has || err != nil {
			return false, err
		}
	}
	return hasCases(sc.Base)
}
