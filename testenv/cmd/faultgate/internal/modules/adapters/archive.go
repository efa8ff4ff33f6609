// Package adapters provides the source of the tests that adapt each client library to a conformance suite.
//
// An installed faultgate has no checkout, and the archive of the root module excludes the nested module
// testenv/clients, so the source is embedded. Run go generate here after changing it. In a checkout, [Files] reads the
// source itself.
package adapters

import (
	"bytes"
	_ "embed"
	"fmt"
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/txtar"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
)

//go:generate go test -vet=off -run TestArchiveIsCurrent -update

// archive is a txtar archive whose file names are paths below testenv.
//
//go:embed sources.txtar
var archive string

// Directory returns the archived files of a directory below testenv, by base name.
func Directory(dir string) map[string][]byte {
	files := map[string][]byte{}
	for _, f := range txtar.Parse([]byte(archive)).Files {
		if path.Dir(f.Name) == dir {
			files[path.Base(f.Name)] = bytes.Clone(f.Data)
		}
	}
	return files
}

// sources returns those of a directory's Go files that import lib or no client library at all. It rewrites lib's import
// path to module.
func sources(directory map[string][]byte, lib library.Library, module string) (map[string][]byte, error) {
	quoted := regexp.MustCompile(`"` + regexp.QuoteMeta(lib.Module) + `(["/])`)
	files := map[string][]byte{}
	for name, text := range directory {
		imported, err := importedLibraries(name, text)
		if err != nil {
			return nil, err
		}
		if len(imported) == 0 || slices.Contains(imported, lib.Module) {
			files[name] = quoted.ReplaceAll(text, []byte(`"`+module+`$1`))
		}
	}
	return files, nil
}

// importedLibraries returns the modules of the client libraries that a file imports.
func importedLibraries(name string, text []byte) ([]string, error) {
	file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ImportsOnly)
	if err != nil {
		return nil, fmt.Errorf("parse the embedded adapters: %w", err)
	}
	var modules []string
	for _, spec := range file.Imports {
		imported, _ := strconv.Unquote(spec.Path.Value) // the parser has checked it
		for _, lib := range library.All {
			if strings.HasPrefix(imported+"/", lib.Module+"/") {
				modules = append(modules, lib.Module)
			}
		}
	}
	return modules, nil
}
