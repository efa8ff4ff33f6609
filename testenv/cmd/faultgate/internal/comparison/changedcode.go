package comparison

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/printer"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/tools/cover"
)

// errCgo is returned for a module whose code is partly C, which Go's coverage does not see.
var errCgo = errors.New("it uses cgo")

// function is a function or method of the newer version.
type function struct {
	// Name is qualified, as in "kgo.Client.Close".
	Name string
	// File is the package's import path and the file's name, as in a coverage profile.
	File string

	first, last int
	// code is the declaration without comments and layout.
	code string
}

// Package returns the import path.
func (f function) Package() string { return path.Dir(f.File) }

// differingFunctions returns the functions in the head directory that are new or differ from the base directory. It ignores
// tests, commands, nested modules, and files for other platforms.
func differingFunctions(module, base, head string) ([]function, error) {
	before, err := declared(module, base)
	if err != nil {
		return nil, err
	}
	known := map[[2]string]bool{}
	for _, f := range before {
		known[[2]string{f.Package(), f.code}] = true
	}
	after, err := declared(module, head)
	return slices.DeleteFunc(after, func(f function) bool { return known[[2]string{f.Package(), f.code}] }), err
}

func declared(module, dir string) (all []function, err error) {
	root := os.DirFS(dir)
	err = fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case entry.IsDir():
			_, err := fs.Stat(root, path.Join(name, "go.mod"))
			isNestedModule := err == nil
			isIgnoredByGo := strings.ContainsAny(entry.Name()[:1], "._") || entry.Name() == "testdata" || entry.Name() == "vendor"
			if isNestedModule || isIgnoredByGo {
				return fs.SkipDir
			}
		case strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go"):
			functions, err := declaredIn(filepath.Join(dir, name), path.Join(module, name))
			all = append(all, functions...)
			return err
		}
		return nil
	})
	return all, err
}

func declaredIn(file, name string) (all []function, err error) {
	if matches, err := build.Default.MatchFile(filepath.Split(file)); !matches {
		return nil, err
	}
	positions := token.NewFileSet()
	parsed, err := parser.ParseFile(positions, file, nil, parser.SkipObjectResolution)
	if err != nil || parsed.Name.Name == "main" {
		return nil, err
	}
	if slices.ContainsFunc(parsed.Imports, func(i *ast.ImportSpec) bool { return i.Path.Value == `"C"` }) {
		return nil, errCgo
	}
	for _, d := range parsed.Decls {
		f, is := d.(*ast.FuncDecl)
		if !is || f.Body == nil || len(f.Body.List) == 0 {
			continue
		}
		var code strings.Builder
		if err := printer.Fprint(&code, token.NewFileSet(), f); err != nil { // Without positions, the layout is the printer's.
			return nil, fmt.Errorf("print %s: %w", f.Name, err)
		}
		owner := parsed.Name.Name
		if f.Recv != nil && len(f.Recv.List) > 0 {
			receiver, _, _ := strings.Cut(types.ExprString(f.Recv.List[0].Type), "[")
			owner += "." + strings.TrimPrefix(receiver, "*")
		}
		line := func(at token.Pos) int { return positions.PositionFor(at, false).Line }
		all = append(all, function{owner + "." + f.Name.Name, name, line(f.Pos()), line(f.End()), code.String()})
	}
	return all, nil
}

// unexecuted returns the functions of which no statement ran in any of the coverage profiles.
func unexecuted(functions []function, profiles []string) ([]function, error) {
	left := slices.Clone(functions)
	for _, file := range profiles {
		parsed, err := cover.ParseProfiles(file)
		if err != nil {
			return nil, fmt.Errorf("read a coverage profile: %w", err)
		}
		for _, p := range parsed {
			left = slices.DeleteFunc(left, func(f function) bool {
				return f.File == p.FileName && slices.ContainsFunc(p.Blocks, func(b cover.ProfileBlock) bool {
					return b.Count > 0 && b.StartLine >= f.first && b.StartLine <= f.last
				})
			})
		}
	}
	return left, nil
}
