package built

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Client is a client library, or a wrapper of one, in the test binary.
type Client struct {
	// Path is a module path or a package path.
	Path string

	pkg, file string // of the symbol
}

// Find returns the client that the Module and Symbol fields of a testenv.Client identify.
func Find(path string, symbol any) Client {
	pkg, file := locate(symbol)
	c := Client{Path: cmp.Or(path, pkg), pkg: pkg, file: file}
	// The symbol shows which of a library's paths is in use.
	if actual := libraryOf(pkg); actual != "" && library.Current(actual) == library.Current(path) {
		c.Path = actual
	}
	return c
}

func libraryOf(pkg string) string {
	return seq.Find(library.Paths(), func(path string) bool { return pins.Within(pkg, path) })
}

// Module returns the path that identifies the symbol's client in a case: the module path, or the package path if the
// package is part of the service. It returns "" if the symbol has no known package.
func (c Client) Module() string {
	if module := libraryOf(c.pkg); module != "" || c.pkg == "" {
		return module
	}
	g, _ := load()
	if module := g.moduleOf(c.pkg); g.sources[module].Version != "" {
		return module
	}
	return c.pkg
}

// Broker returns the name of the broker that the client, or the libraries that it wraps, connect to. It returns ""
// unless there is exactly one such broker.
func (c Client) Broker() string {
	modules := []string{c.Path}
	for _, d := range c.Under("") {
		modules = append(modules, d.Module)
	}
	var brokers []string
	for _, l := range library.All {
		isUsed := slices.ContainsFunc(modules, func(m string) bool { return library.Current(m) == l.Module })
		if isUsed && !slices.Contains(brokers, l.Broker) {
			brokers = append(brokers, l.Broker)
		}
	}
	if len(brokers) != 1 {
		return ""
	}
	return brokers[0]
}

// Validate returns an error if the path and the symbol belong to different libraries.
func (c Client) Validate() error {
	if named, actual := libraryOf(c.Path), libraryOf(c.pkg); named != "" && actual != "" && named != actual {
		return fmt.Errorf("the client's Module is %q, but its Symbol belongs to %q", c.Path, actual)
	}
	return nil
}

// Source returns the release, fork or directory that the client is built from, or zero if unknown.
func (c Client) Source() pins.Source {
	if c.Path == "" || c.Validate() != nil {
		return pins.Source{}
	}
	if version := c.cachedVersion(); version != "" {
		return pins.Source{Version: version}
	}
	g, _ := load()
	return g.sources[g.moduleOf(c.Path)]
}

// cachedVersion returns the version in the symbol's source path, if that path is in the client's directory of the
// module cache. A path shortened by -trimpath is of no use: it has the required version even if the module is replaced.
func (c Client) cachedVersion() string {
	escaped, err := module.EscapePath(c.Path)
	if err != nil || !filepath.IsAbs(c.file) {
		return ""
	}
	_, rest, _ := strings.Cut(c.file, "/"+escaped+"@")
	version, _, _ := strings.Cut(rest, "/")
	version, _ = module.UnescapeVersion(version)
	return version
}

// Under returns the client modules for a broker that the wrapper c imports, directly or not. An empty broker means any.
func (c Client) Under(broker string) []pins.Dependency {
	if c.Path == "" || isSupported(c.Path) {
		return nil
	}
	g, _ := load()
	own := g.moduleOf(c.Path)
	starts := [][]string{{c.pkg}, g.below(c.Path)}
	if g.sources[own].Version == "" {
		starts = append(starts, g.tests) // The test may pass the client to the service's wrapper through an interface.
	}
	for _, packages := range starts {
		if found := g.clients(packages, own, broker); len(found) > 0 {
			return found
		}
	}
	return nil
}

// ImportedClients returns the client modules for a broker that the running test's package imports, directly or not.
func ImportedClients(broker string) []pins.Dependency {
	g, _ := load()
	return g.clients(g.tests, "", broker)
}

// clients returns the client modules for a broker that some packages import, directly or not, apart from the module own.
func (g graph) clients(packages []string, own, broker string) []pins.Dependency {
	var found []pins.Dependency
	for _, m := range g.reach(packages) {
		if m != own && speaksTo(m, broker) && (isSupported(m) || g.sources[m].Dir == "") {
			found = append(found, pins.Dependency{Module: m, Source: g.sources[m]})
		}
	}
	return withoutParts(found)
}

// withoutParts removes the modules that are below another one and are no client, as kmsg is below franz-go.
func withoutParts(found []pins.Dependency) []pins.Dependency {
	return seq.Filter(found, func(d pins.Dependency) bool {
		isParent := func(o pins.Dependency) bool { return o != d && pins.Within(d.Module, o.Module) }
		return isSupported(d.Module) || !slices.ContainsFunc(found, isParent)
	})
}

func isSupported(module string) bool { return slices.Contains(library.Paths(), module) }

func speaksTo(module, broker string) bool {
	return slices.ContainsFunc(library.All, func(l library.Library) bool { return evidence.SpeaksTo(module, cmp.Or(broker, l.Broker)) })
}

// build returns the client modules in the test binary. If go list fails, it returns the modules that the symbol
// identifies, together with the error.
func (c Client) build(broker string) (pins.Build, error) {
	g, err := load()
	own := cmp.Or(g.moduleOf(c.Path), c.Path)
	b := pins.Build{Clients: []string{own}, Sources: map[string]pins.Source{}, Replaced: g.replaced}
	under := c.Under(broker)
	if c.Path == "" { // An ordinary test names no client, so it is about all that it imports.
		under = g.clients(g.tests, own, broker)
	}
	for _, d := range under {
		b.Clients = append(b.Clients, d.Module)
	}
	for _, m := range g.reach(g.tests) {
		b.Sources[m] = g.sources[m]
	}
	if source := c.Source(); source != (pins.Source{}) {
		b.Sources[own] = source
	}
	return b, err
}

// Library returns the library that c wraps for this broker, if there is exactly one. Otherwise it returns c itself.
func (c Client) Library(broker string) pins.Dependency {
	if under := withoutHelpers(c.Under(broker)); len(under) == 1 {
		return under[0]
	}
	return pins.Dependency{Module: c.Path, Source: c.Source()}
}

// withoutHelpers returns the supported libraries among modules, or all modules if none is supported. This removes
// helpers such as otelsarama, whose names also contain the name of a library.
func withoutHelpers(modules []pins.Dependency) []pins.Dependency {
	libraries := seq.Filter(modules, func(d pins.Dependency) bool { return isSupported(d.Module) })
	if len(libraries) == 0 {
		return modules
	}
	return libraries
}

// BaseOf returns the release that a library is based on if it is built from a directory or a fork, and otherwise "".
func BaseOf(l pins.Dependency) string {
	isRelease := l.Source.Version != "" && !strings.Contains(l.Source.String(), "@")
	if l.Module == "" || isRelease {
		return ""
	}
	return BaseRelease(l.Module)
}
