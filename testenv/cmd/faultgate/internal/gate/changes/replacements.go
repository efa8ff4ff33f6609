package changes

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/buildlist"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// directivesOf implements [gobuild.ServiceDirectives].
func directivesOf(ctx context.Context, dir string) (gobuild.Directives, error) {
	replace, errReplace := replacementsOf(ctx, dir)
	godebug, exceptions, errGodebug := GodebugOf(ctx, dir)
	return gobuild.Directives{Replace: replace, Godebug: godebug, Exceptions: exceptions}, cmp.Or(errReplace, errGodebug)
}

// replacementsOf returns [gobuild.Directives.Replace]. The go command applies only the directives of the main module, and
// the tests module's copies of the service's directives may be out of date. Every module that either of them takes from
// a fork or a directory therefore gets the source that it has in the service's build.
func replacementsOf(ctx context.Context, dir string) (map[string]string, error) {
	tests, err := pins.Load(dir)
	if err != nil {
		return nil, err
	}
	services, err := tests.Services()
	if err != nil {
		return nil, err
	}
	ofTests := tests.Redirected()
	modules := seq.Set(ofTests, slices.Concat(seq.Map(services, (*pins.Module).Redirected)...))
	if len(services) == 1 { // The tests module's directive is what names the service.
		modules = seq.Filter(modules, func(m string) bool { return m != services[0].Path })
	}
	if len(services) == 0 || len(modules) == 0 {
		return nil, nil
	}
	here, err := buildlist.OpenOne(ctx, filepath.Join(dir, "go.mod"))
	if err != nil {
		return nil, err
	}
	dirs := seq.Map(services, func(s *pins.Module) string { return s.Dir })
	sources, unknown, err := shippedBy(dirs, here)(ctx, modules)
	// The search for dependencies names the unknown modules. It also selects the other releases, if the tests compile with them.
	maps.DeleteFunc(sources, func(module, source string) bool {
		isOnlyARelease := semver.IsValid(source) && !slices.Contains(ofTests, module)
		return isOnlyARelease || unknown[module] != nil || module == tests.Path
	})
	return sources, err
}
