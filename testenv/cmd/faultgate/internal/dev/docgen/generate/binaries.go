package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/dev/docgen/buildcache"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// embedded are the generated files that the test binaries embed. They are made from the cases, so neither a listing nor
// a page of [testPages] may depend on them, and no cache key covers them. The tests that compare the generated files
// with the cases use no cache, and would fail if that rule were broken.
var embedded = []string{casesFile, findingsFile, openBugsFile, "testenv/cmd/faultgate/internal/adapters/sources.txtar"}

// testPages are the pages that a test writes when it runs with -update.
var testPages = []struct{ page, pkg, test string }{
	{"docs/reference/checks.md", "testenv/internal/engine/check", "TestReferencePageIsCurrent"},
	{"docs/reference/commands.md", "testenv/cmd/faultgate", "TestCommandTable"},
}

// binaries runs those test binaries of a module whose inputs have changed.
type binaries struct {
	// dir is relative to the repository.
	dir    string
	inputs *buildcache.Inputs
	store  buildcache.Store
}

// ignorePersonalSettings makes the generated files the same on every machine.
func ignorePersonalSettings() error {
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if name != "BROKERFAULT_CACHE" && (strings.HasPrefix(name, settings.Prefix) || strings.HasPrefix(name, "FAULTGATE_")) {
			if err := os.Unsetenv(name); err != nil {
				return err
			}
		}
	}
	return os.Setenv("GOWORK", "off")
}

func loadBinaries(ctx context.Context, dir string) (*binaries, error) {
	cache, errCache := os.UserCacheDir()
	repository, errRoot := filepath.Abs(root)
	if err := errors.Join(errCache, errRoot); err != nil {
		return nil, err
	}
	store, err := buildcache.Open(filepath.Join(cache, "brokerfault-generate"))
	if err != nil {
		return nil, fmt.Errorf("open the cache: %w", err)
	}
	ignored := seq.Map(embedded, func(file string) string { return filepath.Join(repository, file) })
	inputs, err := buildcache.Load(ctx, filepath.Join(repository, dir), ignored)
	return &binaries{dir, inputs, store}, err
}

// list returns the cases of the module. lister is the hash of the code that parses a listing, and is part of each cache
// key.
func (b *binaries) list(ctx context.Context, lister string) (results.Catalogue, error) {
	s := suite.Suite{Dir: root + b.dir, Packages: []string{"./..."}, Stderr: os.Stderr}
	packages, err := s.CasePackages(ctx)
	if err != nil {
		return nil, fmt.Errorf("find the packages of cases in %s: %w", b.dir, err)
	}
	var all results.Catalogue
	var changed []string
	keys := map[string]string{}
	for _, pkg := range packages {
		if keys[pkg], err = b.inputs.TestKey(pkg); err != nil {
			return nil, err
		}
		var cases results.Catalogue
		if b.store.Get(lister+keys[pkg], &cases) {
			all = append(all, cases...)
		} else {
			changed = append(changed, pkg)
		}
	}
	log.Printf("packages of cases in %s: %d unchanged, %d to build", b.dir, len(packages)-len(changed), len(changed))
	if len(changed) == 0 {
		return sorted(all)
	}
	s = suite.Suite{Dir: s.Dir, Packages: changed, Stderr: s.Stderr}
	listing, err := s.List(ctx, suite.Search{})
	if err != nil && !errors.Is(err, suite.ErrNoCase) {
		return nil, err
	}
	for _, pkg := range changed {
		if b.hasKey(pkg, keys[pkg]) {
			cases := seq.Filter(listing.Cases, func(e results.Entry) bool { return e.Package == pkg })
			if err := b.store.Put(lister+keys[pkg], cases); err != nil {
				return nil, err
			}
		}
	}
	return sorted(append(all, listing.Cases...))
}

// hasKey reports whether key is still the hash of a package's test inputs. A file may have been edited during the
// build.
func (b *binaries) hasKey(pkg, key string) bool {
	now, err := b.inputs.TestKey(pkg)
	return err == nil && now == key
}

// sorted sorts the cases of several listings by name, and rejects a name that two of them have.
func sorted(cases results.Catalogue) (results.Catalogue, error) {
	slices.SortStableFunc(cases, func(a, b results.Entry) int { return strings.Compare(a.Case, b.Case) })
	for i := 1; i < len(cases); i++ {
		if a, b := cases[i-1], cases[i]; a.Case == b.Case {
			return nil, fmt.Errorf("the case %s is in %s and in %s: each case needs a unique name", a.Case, a.Package, b.Package)
		}
	}
	return cases, nil
}

// writePage runs the test that writes a page, unless neither the page nor the test's inputs have changed since a cached
// run.
func (b *binaries) writePage(ctx context.Context, page, dir, test string) error {
	pkg := pins.Harness + "/" + dir
	key, err := b.inputs.TestKey(pkg)
	if err != nil {
		return err
	}
	var left string
	if text, err := os.ReadFile(root + page); err == nil && b.store.Get(page+key, &left) && left == string(text) {
		return nil
	}
	log.Printf("build the tests of %s, which write %s", dir, page)
	if out, err := gocmd.Command(ctx, root, nil, "test", "-vet=off", pkg, "-run", "^"+test+"$", "-update").CombinedOutput(); err != nil {
		return fmt.Errorf("write %s: %w\n%s", page, err, out)
	}
	text, err := os.ReadFile(root + page)
	if err != nil || !b.hasKey(pkg, key) {
		return err
	}
	return b.store.Put(page+key, string(text))
}
