package testsmodule

import (
	"context"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// listMains returns the main packages of a service that match a pattern and use a client library, the shortest path first.
func listMains(ctx context.Context, service *pins.Module, pattern string) []wrappingPackage {
	found, _ := listWrapping(ctx, service, pattern) // If the packages cannot be listed, the skeleton calls a function.
	return seq.Filter(found, func(p wrappingPackage) bool { return p.isProgram && p.wrapper.IsOwn })
}

// withNamedProgram returns a test whose client is a library, if the user has named a main package in its place.
func withNamedProgram(ctx context.Context, t scaffold.ClientTest, services []*pins.Module) scaffold.ClientTest {
	for _, service := range services {
		if found := listMains(ctx, service, patternOf(t.Client)); len(found) == 1 {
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
