package adapters

import (
	"fmt"
	"path"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// nested is the directory of the module testenv/clients in the archive.
const nested = "clients"

// lastRelease has the last release under each former module path.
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
// library is named by its current or its former module path, and the files use that path.
//
// The caller has to point the replace directive of brokerfault at its source, and to build with -mod=mod.
func Files(module string) (map[string][]byte, error) {
	lib, _ := library.Of(module)
	if lib.Package == "" {
		return nil, fmt.Errorf("testenv/clients has no cases for %q", module)
	}
	files := Directory(nested)
	tests, err := sources(path.Join(nested, lib.Package), lib, module)
	if err != nil {
		return nil, err
	}
	for name, text := range tests {
		files[path.Join(lib.Package, name)] = text
	}
	if files["go.mod"], err = requireOnly(files["go.mod"], module); err != nil {
		return nil, fmt.Errorf("edit the embedded go.mod: %w", err)
	}
	return files, nil
}

// requireOnly returns a go.mod without tools, and with module as the only library that the root module lacks.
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
