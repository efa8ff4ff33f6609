package testsmodule

import (
	"cmp"
	"context"
	"fmt"
	"go/build"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/scaffold"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Clients returns the client libraries of the module that contains dir. For a tests module, they are those of its
// services. It returns none in a checkout of brokerfault and without a readable go.mod, and does not need Go.
func Clients(dir string) []string {
	root, err := workspace.Root(dir)
	if err != nil || root == "" || scaffold.IsCheckout(root) {
		return nil
	}
	module, services, err := loadTestsModule(root)
	if err != nil || pins.IsBrokerfault(module.Path) {
		return nil
	}
	if isService, _ := module.NeedsTestsModule(); isService {
		return requiredClients(module)
	}
	var all []string
	for _, service := range services {
		all = append(all, requiredClients(service)...)
	}
	if len(all) == 0 {
		return requiredClients(module)
	}
	return seq.Set(all)
}

// requiredClients returns the client libraries that a module imports. If there are none, it returns those of its
// dependencies, such as the one under a wrapper.
func requiredClients(module *pins.Module) []string {
	text, _ := os.ReadFile(filepath.Join(module.Dir, "go.mod")) // The module has been loaded from it.
	file, err := modfile.ParseLax("go.mod", text, nil)
	if err != nil {
		return nil
	}
	var direct, indirect []string
	for _, r := range file.Require {
		switch _, isClient := library.Of(r.Mod.Path); {
		case isClient && r.Indirect:
			indirect = append(indirect, r.Mod.Path)
		case isClient:
			direct = append(direct, r.Mod.Path)
		}
	}
	if len(direct) > 0 || module.HasHarness() { // brokerfault itself requires a client of each broker.
		return direct
	}
	return indirect
}

// BrokerOf returns the broker of some client libraries, or "" unless they all have the same one.
func BrokerOf(clients []string) string {
	brokers := seq.Set(seq.Map(clients, func(client string) string {
		lib, _ := library.Of(client)
		return lib.Broker
	}))
	if len(brokers) != 1 {
		return ""
	}
	return brokers[0]
}

// wrappingPackage is a package that imports client libraries, directly or not.
type wrappingPackage struct {
	wrapper   scaffold.Wrapper
	clients   []string
	isProgram bool
}

// findWrapper returns the wrapper with a module path, an import path or a directory, and the library that it is built on.
// It searches the builds of the modules in their order.
func findWrapper(ctx context.Context, name string, modules []*pins.Module) (w scaffold.Wrapper, client string, err error) {
	var firstErr error
	for _, module := range modules {
		found, err := listWrapping(ctx, module, patternOf(name)+"/...")
		firstErr = cmp.Or(firstErr, err)
		found = slices.DeleteFunc(found, func(p wrappingPackage) bool { return p.isProgram })
		if len(found) == 0 {
			continue
		}
		var clients []string
		for _, p := range found {
			clients = append(clients, p.clients...)
		}
		clients = seq.Set(clients)
		if BrokerOf(clients) == "" {
			return w, "", fmt.Errorf("%s uses clients of several brokers, %s: name one of its packages, or a library, with --client",
				name, strings.Join(clients, " and "))
		}
		// The shortest path is the most likely to be the wrapper's API.
		return found[0].wrapper, found[0].clients[0], nil
	}
	if firstErr != nil {
		return w, "", fmt.Errorf("find the wrapper %q: %w", name, firstErr)
	}
	return w, "", fmt.Errorf("%q is neither a client library nor a package or dependency of this module that imports one; "+
		"the libraries are\n  %s", name, strings.Join(scaffold.Clients(), "\n  "))
}

// patternOf returns a pattern that names the same package in every module. name is an import path, or a directory that is
// relative to the current one.
func patternOf(name string) string {
	if absolute, err := filepath.Abs(name); err == nil && build.IsLocalImport(name) {
		return absolute
	}
	return strings.TrimSuffix(name, "/")
}

// listWrapping returns the packages of a module's build that match a pattern and use a client library, the shortest path
// first. It leaves out the internal packages of other modules.
func listWrapping(ctx context.Context, module *pins.Module, pattern string) (found []wrappingPackage, err error) {
	const format = `-f={{if .Module}}{{.ImportPath}} {{.Module.Path}} {{.Module.Main}} {{eq .Name "main"}} {{join .Deps " "}}{{end}}`
	listed, err := gocmd.Runner{Dir: module.Dir}.Run(ctx, "list", "-e", format, "--", pattern)
	for line := range strings.Lines(listed) {
		fields := strings.Fields(line)
		if len(fields) < 4 {
			continue
		}
		w := scaffold.Wrapper{Package: fields[0], Module: fields[1], IsOwn: fields[2] == "true"}
		var clients []string
		for _, dependency := range fields[4:] {
			// A current path comes first, because it may extend the former one with a major version.
			if client := seq.Find(library.Paths(), func(path string) bool { return pins.Within(dependency, path) }); client != "" {
				clients = append(clients, client)
			}
		}
		isImportable := w.IsOwn || !strings.Contains(w.Package+"/", "/internal/")
		if len(clients) > 0 && isImportable {
			found = append(found, wrappingPackage{wrapper: w, clients: seq.Set(clients), isProgram: fields[3] == "true"})
		}
	}
	slices.SortStableFunc(found, func(a, b wrappingPackage) int { return len(a.wrapper.Package) - len(b.wrapper.Package) })
	return found, err
}
