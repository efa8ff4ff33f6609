// Package built finds the client modules that the running test binary was built with. A test binary has no list
// of its modules, so they come from source paths and from go list.
package built

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Dir is the directory of the test's package. Like the environment, it is read before a test can change it.
var (
	Dir, _      = os.Getwd()
	environment = os.Environ()
)

// graph is the import graph of a test binary. It is empty if go list failed.
type graph struct {
	tests   []string               // the test's package and its external test package
	imports map[string][]string    // by package
	modules map[string]string      // by package
	sources map[string]pins.Source // by module
	// replaced has the version that go.mod requires of each replaced module.
	replaced map[string]string
}

// Tags returns the value of -tags with which this binary was built. A test may be skipped or missing without it.
func Tags() string {
	info, found := debug.ReadBuildInfo()
	if !found {
		return ""
	}
	return seq.Find(info.Settings, func(s debug.BuildSetting) bool { return s.Key == "-tags" }).Value
}

const listTimeout = 2 * time.Minute

var load = sync.OnceValues(func() (graph, error) {
	args := []string{"list", "-e", "-deps", "-test", "-buildvcs=false", "-json=ImportPath,Imports,Module,DepOnly"}
	if tags := Tags(); tags != "" {
		args = append(args, "-tags="+tags)
	}
	ctx, cancel := context.WithTimeout(context.Background(), listTimeout)
	defer cancel()
	cmd := gocmd.Command(ctx, Dir, nil, append(args, ".")...)
	cmd.Env = environment
	out, err := gocmd.Output(cmd)
	if err != nil {
		return graph{}, err
	}
	return decode([]byte(out))
})

func decode(listing []byte) (graph, error) {
	g := graph{
		imports:  map[string][]string{},
		modules:  map[string]string{},
		sources:  map[string]pins.Source{},
		replaced: map[string]string{},
	}
	for d := json.NewDecoder(bytes.NewReader(listing)); d.More(); {
		var p struct {
			ImportPath string
			Imports    []string
			Module     *pins.Listed
			DepOnly    bool
		}
		if err := d.Decode(&p); err != nil {
			return graph{}, fmt.Errorf("decode the output of go list: %w", err)
		}
		if p.Module == nil {
			continue
		}
		path := withoutVariant(p.ImportPath)
		if !p.DepOnly {
			g.tests = append(g.tests, path)
		}
		for _, imported := range p.Imports {
			g.imports[path] = append(g.imports[path], withoutVariant(imported))
		}
		g.modules[path] = p.Module.Path
		g.sources[p.Module.Path] = p.Module.Source()
		if p.Module.Replace != nil {
			g.replaced[p.Module.Path] = p.Module.Version
		}
	}
	return g, nil
}

// withoutVariant turns "orders [orders.test]" into "orders".
func withoutVariant(path string) string {
	path, _, _ = strings.Cut(path, " ")
	return path
}

func (g graph) moduleOf(path string) string {
	found := ""
	for module := range g.sources {
		if pins.Within(path, module) && len(module) > len(found) {
			found = module
		}
	}
	return found
}

// IsLocal reports whether a package is built from a directory, as a service and its tests are, and is no client library.
func IsLocal(pkg string) bool {
	g, _ := load()
	module, isListed := g.modules[pkg]
	return isListed && g.sources[module].Version == "" && libraryOf(pkg) == ""
}

// below returns the packages at or below a path, except the test's own.
func (g graph) below(path string) []string {
	return slices.DeleteFunc(slices.Collect(maps.Keys(g.modules)), func(p string) bool {
		return !pins.Within(p, path) || slices.Contains(g.tests, p)
	})
}

// reach returns the modules of the packages and of their transitive imports, sorted. It does not enter brokerfault's
// packages.
func (g graph) reach(packages []string) []string {
	seen, modules := map[string]bool{}, map[string]bool{}
	for next := slices.Clone(packages); len(next) > 0; next = next[1:] {
		p := next[0]
		if seen[p] || g.modules[p] == "" {
			continue
		}
		seen[p] = true
		modules[g.modules[p]] = true
		next = append(next, slices.DeleteFunc(slices.Clone(g.imports[p]), pins.IsBrokerfault)...)
	}
	return slices.Sorted(maps.Keys(modules))
}
