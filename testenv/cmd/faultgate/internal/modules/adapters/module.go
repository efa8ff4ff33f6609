package adapters

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// nested is the directory of the module testenv/clients in the archive.
const nested = "clients"

// lastRelease maps a library's former module path to the last release under that path.
var lastRelease = map[string]string{
	"github.com/Shopify/sarama":                  "v1.38.1",
	"github.com/confluentinc/confluent-kafka-go": "v1.9.2",
}

// PathAt returns the module path that a library has in a release.
func PathAt(module, version string) string {
	if lib, _ := library.Of(module); lib.Former != "" && semver.IsValid(version) && semver.Compare(version, lastRelease[lib.Former]) <= 0 {
		return lib.Former
	}
	return module
}

// Files returns the module testenv/clients, reduced to the cases of one library, by slash-separated path. The
// library is named by its current or its former module path, and the files use that path. source is the root module.
//
// The caller has to point the replace directive of brokerfault at its source, and to build with -mod=mod.
func Files(module string, source fs.FS) (map[string][]byte, error) {
	lib, _ := library.Of(module)
	if lib.Package == "" {
		return nil, fmt.Errorf("testenv/clients has no cases for %q", module)
	}
	directory, err := casesIn(source, path.Join(nested, lib.Package))
	if err != nil {
		return nil, fmt.Errorf("read the cases of testenv/clients: %w", err)
	}
	tests, err := sources(directory, lib, module)
	if err != nil {
		return nil, err
	}
	gomod, gosum, err := requirements(lib, source)
	if err != nil {
		return nil, fmt.Errorf("read the requirements of testenv/clients: %w", err)
	}
	if gomod, err = requireOnly(gomod, module); err != nil {
		return nil, fmt.Errorf("edit the go.mod of testenv/clients: %w", err)
	}
	files := map[string][]byte{"go.mod": gomod, "go.sum": gosum}
	for name, text := range tests {
		files[path.Join(lib.Package, name)] = text
	}
	return files, nil
}

// casesIn is like [Directory], but prefers the files of a checkout, which may have a case that the archive lacks.
func casesIn(source fs.FS, dir string) (map[string][]byte, error) {
	names, err := fs.Glob(source, path.Join("testenv", dir, "*.go"))
	if err != nil || len(names) == 0 {
		return Directory(dir), err
	}
	files := map[string][]byte{}
	for _, name := range seq.Filter(names, isShipped) {
		if files[path.Base(name)], err = fs.ReadFile(source, name); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// isShipped reports whether the command builds a file. The tests of the client grid are only for the maintainers.
func isShipped(file string) bool { return !strings.HasSuffix(file, "grid_test.go") }

// publishedGoMod is a format string for a library's path and version. The go command adds what else is required.
const publishedGoMod = `module github.com/brokerfault/brokerfault/testenv/clients

go ` + gocmd.OldestGo + `

require github.com/brokerfault/brokerfault v0.0.0

require %s %s

replace github.com/brokerfault/brokerfault => ../..
`

// requirements returns the go.mod and go.sum of testenv/clients. They are not archived, because a dependency bot cannot
// regenerate the archive. A published brokerfault lacks them, so its go.mod is generated with lib's recommended
// release.
func requirements(lib library.Library, source fs.FS) (gomod, gosum []byte, err error) {
	dir := path.Join("testenv", nested)
	gomod, err = fs.ReadFile(source, path.Join(dir, "go.mod"))
	if errors.Is(err, fs.ErrNotExist) {
		var db findings.Database
		if db, err = findings.Load(); err == nil {
			dir = "."
			gomod = fmt.Appendf(nil, publishedGoMod, lib.Module, db.Client(lib.Module).Recommended)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	gosum, err = fs.ReadFile(source, path.Join(dir, "go.sum"))
	return gomod, gosum, err
}

// requireOnly removes from a go.mod the tools, and all client libraries except module and those of the root module.
func requireOnly(gomod []byte, module string) ([]byte, error) {
	f, err := modfile.Parse("go.mod", gomod, nil)
	if err != nil {
		return nil, err
	}
	// None of these edits fails.
	for _, tool := range f.Tool {
		_ = f.DropTool(tool.Path)
	}
	for _, lib := range library.All {
		if lib.Package != "" && lib.Module != module {
			_ = f.DropRequire(lib.Module)
		}
	}
	if version, former := lastRelease[module]; former {
		_ = f.AddRequire(module, version)
	}
	f.Cleanup()
	return f.Format()
}

// LastRelease returns the last release under a library's former module path, or "" for any other path.
func LastRelease(former string) string { return lastRelease[former] }
