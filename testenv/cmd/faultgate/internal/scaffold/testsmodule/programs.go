package testsmodule

import (
	"context"
	"go/build"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// listMains returns the main packages of a service that match a pattern and use a client library, the shortest path first.
func listMains(ctx context.Context, service *pins.Module, pattern string) []wrappingPackage {
	const format = `-f={{if and .Module .Module.Main (eq .Name "main")}}{{.ImportPath}} {{.Module.Path}} true {{join .Deps " "}}{{end}}`
	// If the packages cannot be listed, the skeleton calls a function.
	listed, _ := gocmd.Runner{Dir: service.Dir}.Run(ctx, "list", "-e", format, "--", pattern)
	found := wrappingPackages(listed)
	slices.SortStableFunc(found, func(a, b wrappingPackage) int { return len(a.wrapper.Package) - len(b.wrapper.Package) })
	return found
}

// withNamedProgram returns a test whose client is a library, if the user has named a main package in its place.
func withNamedProgram(ctx context.Context, t scaffold.ClientTest, services []*pins.Module) scaffold.ClientTest {
	pattern := t.Client
	if absolute, err := filepath.Abs(pattern); err == nil && build.IsLocalImport(pattern) {
		pattern = absolute
	}
	for _, service := range services {
		if found := listMains(ctx, service, strings.TrimSuffix(pattern, "/")); len(found) == 1 {
			t.Programs = []string{found[0].wrapper.Package}
			t.Client = found[0].clients[0]
			break
		}
	}
	return t
}

// findPrograms returns the import paths of a service's main packages that use a client library.
func findPrograms(ctx context.Context, service *pins.Module, client string) []string {
	found := seq.Filter(listMains(ctx, service, "./..."), func(p wrappingPackage) bool { return slices.Contains(p.clients, client) })
	return seq.Map(found, func(p wrappingPackage) string { return p.wrapper.Package })
}
