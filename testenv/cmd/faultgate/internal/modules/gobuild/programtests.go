package gobuild

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// testsOnlyPrograms reports whether each test of the module runs a program that is built from the program's own module.
// The versions of the test binary are then only those of the harness. If the source does not show that, it reports false.
func (m Module) testsOnlyPrograms() bool {
	module, err := pins.Load(workspace.RootOrSelf(m.Dir))
	if err != nil || module.InWorkspace() { // In a workspace, the programs are built like the tests.
		return false
	}
	tests, err := testFunctions(module.Dir)
	return err == nil && len(tests) > 0 && seq.All(tests, func(test *ast.FuncDecl) bool { return runsProgram(test, module.Path) })
}

// testFunctions returns the tests in a directory and below it.
func testFunctions(dir string) (tests []*ast.FuncDecl, err error) {
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && (entry.Name() == "vendor" || entry.Name() == "testdata"):
			return fs.SkipDir
		case !strings.HasSuffix(path, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, d := range file.Decls {
			if f, is := d.(*ast.FuncDecl); is && strings.HasPrefix(f.Name.Name, "Test") && f.Name.Name != "TestMain" {
				tests = append(tests, f)
			}
		}
		return nil
	})
	return tests, err
}

// runsProgram reports whether a test runs a program, and neither a function nor a package of the tests' own module.
func runsProgram(test *ast.FuncDecl, testsModule string) (runs bool) {
	for node := range ast.Preorder(test) {
		switch n := node.(type) {
		case *ast.SelectorExpr:
			if n.Sel.Name == "RunService" || n.Sel.Name == "Busy" {
				return false
			}
			runs = runs || n.Sel.Name == "RunProgram" || types.ExprString(n) == "servicetest.Test"
		case *ast.KeyValueExpr:
			value := strings.Trim(types.ExprString(n.Value), `"`)
			isOwn := pins.Within(value, testsModule) || pins.Within(value, ".")
			if types.ExprString(n.Key) == "Package" && isOwn {
				return false
			}
		}
	}
	return runs
}
