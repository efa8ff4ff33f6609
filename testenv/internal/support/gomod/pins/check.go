package pins

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Build describes the client modules in a test binary.
type Build struct {
	// Clients are the module of the client under test, followed by the client modules that it wraps.
	Clients []string
	// Sources holds the modules that the test imports, excluding those that it imports only through brokerfault.
	Sources map[string]Source
	// Replaced has the required version of each module that a replace directive applies to.
	Replaced map[string]string
}

// Check returns an error unless the build has the client versions of one of the services. The error ends with the
// command that fixes the tests module. The modules in chosen were selected deliberately, so they and their parts (see
// [PartOf]) are exempt.
func (m *Module) Check(ctx context.Context, services []*Module, b Build, chosen []string) error {
	m.checking.Lock()
	defer m.checking.Unlock()
	if i := slices.IndexFunc(services, func(s *Module) bool { return s.Path == b.Clients[0] }); i >= 0 {
		services = services[i : i+1] // The wrapper identifies its service.
	}
	var first error
	for _, s := range services {
		if err := s.complete(ctx); err != nil {
			return err
		}
		if !slices.ContainsFunc(b.Clients, func(client string) bool { return s.PathOf(client) != "" }) {
			continue
		}
		err := m.compare(s, b, chosen)
		// If go.mod was edited without go mod tidy, it may list a carrier (see [library.Library]) that is too old for
		// the client.
		if err != nil && s.resolveBuildList(ctx) == nil {
			err = m.compare(s, b, chosen)
		}
		if err == nil {
			return nil
		}
		first = cmp.Or(first, err)
	}
	return first
}

func isChosen(module string, chosen []string) bool {
	return slices.ContainsFunc(chosen, func(c string) bool { return library.Current(c) == library.Current(module) })
}

func (m *Module) compare(s *Module, b Build, chosen []string) error {
	var pins []Dependency
	var differences []string
	if len(chosen) == 0 { // Otherwise faultgate has chosen the dependencies too.
		pins, differences = m.staleDependencies(s)
	}
	for _, client := range b.Clients {
		path := s.PathOf(client)
		if path == "" || isChosen(client, chosen) || client == m.Path {
			continue
		}
		if path != client {
			return fmt.Errorf("the test imports %s, but the service %s uses %s; change the imports, or write a new test with: "+
				"%s new -client %[3]s", client, s.Path, path, m.Faultgate())
		}
		for _, module := range slices.Sorted(maps.Keys(b.Sources)) {
			got, want := b.Sources[module], s.Source(module)
			mustMatch := PartOf(module, client) && module != m.Path && !isChosen(module, chosen)
			if mustMatch && want != (Source{}) && !want.Same(got) {
				pins = append(pins, Dependency{module, want})
				differences = append(differences, difference(module, got, want))
			}
		}
	}
	if len(pins) == 0 {
		return nil
	}
	pin := "faultgate pin " + shellescape.Quote(m.Dir)
	if m.Tool() != "" {
		pin = m.GoTool(m.Dir) + " pin"
	}
	return fmt.Errorf("the test is not built with the versions of %s:\n  %s;\nto fix this, run:\n  %s\nor run:\n  %s",
		s.Path, strings.Join(differences, ",\n  "), pin, m.pinCommand(pins))
}

// PathOf returns the path under which the module uses a client: the given one, another path of the same library, or "".
func (m *Module) PathOf(client string) string {
	paths := []string{client}
	if l, ok := library.Of(client); ok {
		paths = append(paths, l.Paths()...)
	}
	return seq.Find(paths, func(path string) bool { return m.Source(path) != (Source{}) })
}
