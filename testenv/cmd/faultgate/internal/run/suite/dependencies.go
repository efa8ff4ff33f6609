package suite

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
)

// ParseDependencies reads the values of --dependency, each MODULE=SOURCE.
func ParseDependencies(given []string) ([]ModuleVersion, error) {
	var all []ModuleVersion
	for _, one := range given {
		module, versions, err := split(one)
		if err != nil || len(versions) > 1 || gobuild.OneOf(all, module) {
			return nil, fmt.Errorf("--dependency %q: want MODULE=VERSION, once for each module", one)
		}
		source, err := gobuild.ParseSource(module, versions[0])
		if err != nil {
			return nil, fmt.Errorf("--dependency %q: %w", one, err)
		}
		all = append(all, ModuleVersion{Module: module, Version: source})
	}
	return all, nil
}

// complete returns the set with the suite's pinned clients added, as the service would have them beside the set's versions.
func (s Suite) complete(ctx context.Context, set Set) (Set, error) {
	pinned, err := s.Module().RaisePinned(ctx, set.modules(), s.Pinned)
	set.Clients = slices.Concat(set.Clients, pinned)
	return set, err
}

// inModuleOf calls use with the suite of the module that has a client's cases, and with the set reduced to that
// module's clients.
func (s Suite) inModuleOf(ctx context.Context, client string, set Set, use func(Suite, Set) error) error {
	quiet := s.WithoutMessages()
	if s.embeds(client) {
		own := set.where(func(c ModuleVersion) bool { return library.Current(c.Module) == library.Current(client) })
		return quiet.inEmbedded(ctx, client, func(one Suite) error { return use(one, own) })
	}
	quiet.Packages = s.rootPackages()
	return use(quiet, set.where(func(c ModuleVersion) bool { return !s.embeds(c.Module) }))
}

// Imports returns the other modules that a client's packages are built from in the tests, sorted. build is the
// client, followed by its parts. Nothing is compiled.
func (s Suite) Imports(ctx context.Context, build []ModuleVersion) (modules []string, err error) {
	client := build[0].Module
	err = s.inModuleOf(ctx, client, Set{Clients: build}, func(one Suite, set Set) error {
		if one.builtin {
			lib, _ := library.Of(client)
			one.Packages = []string{"./testenv/" + lib.Broker + "test"}
		}
		src, err := one.WithPinned(set.Clients).read(ctx, Search{})
		if err == nil {
			modules = src.modulesBelow(client)
		}
		return err
	})
	return slices.DeleteFunc(modules, func(m string) bool { return gobuild.OneOf(build, m) || pins.IsBrokerfault(m) }), err
}

// Compile compiles the tests of a client's cases with a set. In another copy of the source, which may have other
// packages, it compiles all tests. It links and runs nothing.
func (s Suite) Compile(ctx context.Context, client string, cases results.Catalogue, set Set) error {
	return s.inModuleOf(ctx, client, set, func(one Suite, set Set) error {
		if set.Dir != "" {
			one = one.withSourceOf(set)
		} else if !s.embeds(client) {
			one.Packages = packagesOf(cases)
		}
		set, err := one.complete(ctx, set)
		if err != nil {
			return err
		}
		selected, done, err := one.Module().WithShipped(ctx, set.modules())
		if err != nil {
			return err
		}
		defer done()
		tags := extractFlags(s.Flags, "tags")
		args := slices.Concat([]string{"list", "-test", "-export", "-f={{/* compiling is all */}}"}, tags, one.Packages)
		var said strings.Builder
		if _, err = (gocmd.Runner{Dir: one.Dir, Stderr: &said}).RunWith(ctx, selected.Env, args...); err != nil {
			return fmt.Errorf("compile the tests: %s", gocmd.LastLine(said.String()))
		}
		return nil
	})
}

// Download gets the Go modules that the tests need with these clients, and builds the tests, so that a later run with
// them needs no network.
func (s Suite) Download(ctx context.Context, clients []ModuleVersion) error {
	search := Search{Libraries: gobuild.Paths(clients), Clients: clients}
	return s.eachModule(ctx, search, func(one Suite, _ string, own []ModuleVersion) error {
		return one.Module().Download(ctx, gobuild.WithPinned(own, s.Pinned))
	})
}
