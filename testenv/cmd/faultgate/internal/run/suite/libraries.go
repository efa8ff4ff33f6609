package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/adapters"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The cases of most libraries are in the module testenv/clients, so that importers of testenv do not require those
// libraries. The command embeds that module, and builds each library's cases in a temporary module.
const (
	clientsDir    = "testenv/clients"
	clientsModule = rootModule + "/" + clientsDir
	rootModule    = "github.com/brokerfault/brokerfault"
)

// embeds reports whether a client's cases are in the embedded module testenv/clients.
func (s Suite) embeds(module string) bool {
	lib, _ := library.Of(module)
	return s.builtin && lib.Package != ""
}

func (s Suite) rootPackages() []string {
	return slices.DeleteFunc(slices.Clone(s.Packages), func(p string) bool {
		return s.builtin && pins.Within(importPattern(p), clientsModule)
	})
}

func importPattern(pattern string) string {
	if modfile.IsDirectoryPath(pattern) {
		return path.Join(rootModule, pattern)
	}
	return pattern
}

// NeedsListing reports whether Packages names embedded cases, which can run only after [Suite.List].
func (s Suite) NeedsListing() bool { return len(s.rootPackages()) < len(s.Packages) }

// modulesToSearch returns where to look for cases: whether in the suite's own module, and for which embedded libraries.
func (s Suite) modulesToSearch(search Search) (root bool, embedded []string) {
	if !s.builtin {
		return true, nil
	}
	named := strings.TrimSuffix(s.nameFilter(search), "/")
	inRoot := slices.ContainsFunc([]string{named, "cases/" + named, "testenv/" + named, "docs/" + named}, func(dir string) bool {
		_, err := os.Stat(filepath.Join(s.Dir, dir))
		return err == nil && evidence.BrokerOf(named) != ""
	})
	inClients := named != "" && slices.ContainsFunc(library.All, func(l library.Library) bool { return l.Package == named })
	for _, module := range wanted(search.Libraries) {
		lib, _ := library.Of(module)
		matches := func(pattern string) bool {
			prefix, _, wildcard := strings.Cut(importPattern(pattern), "...")
			pkg := clientsModule + "/" + lib.Package
			return pkg == prefix || wildcard && strings.HasPrefix(pkg+"/", prefix)
		}
		switch {
		case lib.Package == "":
			root = !inClients && len(s.rootPackages()) > 0
		case !inRoot && (!inClients || named == lib.Package) && slices.ContainsFunc(s.Packages, matches):
			embedded = append(embedded, module)
		}
	}
	return root, embedded
}

// wanted returns one module path for each library that is named, directly or by one of its Carriers. No name selects all.
func wanted(libraries []string) []string {
	var modules []string
	for _, lib := range library.All {
		named := func(module string) bool { return slices.Contains(libraries, module) }
		switch {
		case len(libraries) == 0, named(lib.Module), slices.ContainsFunc(lib.Carriers, named):
			modules = append(modules, lib.Module)
		case named(lib.Former):
			modules = append(modules, lib.Former)
		}
	}
	return modules
}

// mayHaveWanted reports whether a package of the suite's own module can have cases of the wanted libraries.
// Brokerfault's packages of cases are named after their broker.
func (s Suite) mayHaveWanted(search Search, pkg string) bool {
	if s.builtin && search.SuitesOnly && !isConformanceSuite(pkg) {
		return false
	}
	return !s.builtin || len(search.Libraries) == 0 || slices.ContainsFunc(wanted(search.Libraries), func(module string) bool {
		lib, _ := library.Of(module)
		return lib.Package == "" && strings.HasPrefix(path.Base(pkg), lib.Broker)
	})
}

var errNeedsCgo = errors.New("it needs cgo: install a C compiler and set CGO_ENABLED=1")

// checkCgo returns errNeedsCgo if a library needs cgo, and it is unavailable.
func (s Suite) checkCgo(ctx context.Context, module string) error {
	if lib, _ := library.Of(module); lib.Cgo {
		if enabled, err := s.Module().Run(ctx, "env", "CGO_ENABLED"); err == nil && enabled != "1" {
			return fmt.Errorf("build %s: %w", module, errNeedsCgo)
		}
	}
	return nil
}

// skipsLibrary reports whether a search continues without a library that has this error, and then says so.
func (s Suite) skipsLibrary(search Search, module string, err error) bool {
	if !errors.Is(err, errNeedsCgo) || len(search.Libraries) > 0 {
		return false
	}
	_, _ = fmt.Fprintf(s.Stderr, "faultgate: the cases of %s are skipped: %v\n", module, errNeedsCgo)
	return true
}

// inEmbedded calls use with a suite in a temporary module that has the cases of one library.
func (s Suite) inEmbedded(ctx context.Context, module string, use func(Suite) error) error {
	lib, _ := library.Of(module)
	if err := s.checkCgo(ctx, module); err != nil {
		return err
	}
	dir, done, err := s.cache.module(module, func() (string, func(), error) { return writeEmbedded(s.Dir, module) })
	if err != nil {
		return err
	}
	defer done()
	embedded := s.WithDir(dir).WithUntidyModule()
	embedded.Packages = []string{"./" + lib.Package}
	embedded.builtin = false
	return use(embedded)
}

func writeEmbedded(root, module string) (dir string, remove func(), err error) {
	files, err := adapters.Files(module, os.DirFS(root))
	if err != nil {
		return "", nil, err
	}
	toRoot := func(workspace.Directory) (string, error) { return root, nil }
	if files["go.mod"], err = workspace.Relocate("go.mod", files["go.mod"], toRoot); err != nil {
		return "", nil, fmt.Errorf("edit the embedded go.mod: %w", err)
	}
	if dir, remove, err = supervisor.TempDir("", "faultgate-"); err != nil {
		return "", nil, err
	}
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, text, 0o600)); err != nil {
			remove()
			return "", nil, fmt.Errorf("write the cases of %s: %w", module, err)
		}
	}
	return dir, remove, nil
}

// eachModule calls use for each module of a search, with those of its clients whose cases the module contains. If cgo is
// unavailable, libraries that need it are skipped unless they were requested.
func (s Suite) eachModule(ctx context.Context, search Search, use func(one Suite, embedded string, own []ModuleVersion) error) error {
	root, embedded := s.modulesToSearch(search)
	if root {
		one := s
		one.Packages = s.rootPackages()
		if err := use(one, "", seq.Filter(search.Clients, func(c ModuleVersion) bool { return !s.embeds(c.Module) })); err != nil {
			return err
		}
	}
	for _, module := range embedded {
		own := seq.Filter(search.Clients, func(c ModuleVersion) bool { return c.Module == module })
		err := s.inEmbedded(ctx, module, func(one Suite) error { return use(one, module, own) })
		if err != nil && !s.skipsLibrary(search, module, err) {
			return err
		}
	}
	return nil
}
