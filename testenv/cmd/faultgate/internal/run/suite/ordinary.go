package suite

import (
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// WithOrdinaryTests returns the suite that lists, runs and reports the tests without a case as it does the cases.
func (s Suite) WithOrdinaryTests() Suite {
	s.hasOrdinary = true
	return s
}

// modulePath returns the path of the suite's module, or "" if its go.mod cannot be read, which the go command reports.
func (s Suite) modulePath() string {
	root, _ := workspace.Root(s.Dir)
	text, _ := os.ReadFile(filepath.Join(root, "go.mod"))
	return modfile.ModulePath(text)
}

// ordinaryNames returns the value of [results.Collector.Ordinary] for a run. Without a listing, it names every top-level test.
func (r moduleRun) ordinaryNames() func(results.TestID) string {
	if !r.Suite.hasOrdinary || r.purpose != toRun {
		return nil
	}
	if r.cases == nil {
		module := r.Suite.modulePath()
		return func(id results.TestID) string {
			return seq.When(!strings.Contains(id.Test, "/"), results.OrdinaryName(module, id))
		}
	}
	names := map[results.TestID]string{}
	for _, e := range seq.Filter(slices.Concat(r.Listing.Cases, r.cases), results.Entry.IsOrdinary) {
		names[results.TestID{Package: e.Package, Test: e.Tests[0]}] = e.Case
	}
	// A test may be a case on one side of a comparison only.
	for _, e := range seq.Filter(r.cases, func(e results.Entry) bool { return !e.IsOrdinary() }) {
		for _, test := range e.Tests {
			delete(names, results.TestID{Package: e.Package, Test: test})
		}
	}
	return func(id results.TestID) string { return names[id] }
}

// ordinaryTests returns the entries of the ordinary tests. The listing's report has those of the packages that it has run.
// For the packages that cannot have a case, the source names them, so that none of their tests runs before its turn.
func (s Suite) ordinaryTests(src *source, report *results.Report) (results.Catalogue, error) {
	tests := seq.Filter(report.WithoutCase, func(id results.TestID) bool {
		// With -short, a test may have ended before the cases that a later run has found.
		return !slices.ContainsFunc(report.Cells, func(c results.Cell) bool {
			return c.Package == id.Package && strings.HasPrefix(c.Test+"/", id.Test+"/")
		})
	})
	for pkg, files := range src.testFiles {
		if slices.Contains(src.candidates, pkg) {
			continue
		}
		names, err := testsIn(files)
		if err != nil {
			return nil, err
		}
		for _, name := range slices.DeleteFunc(names, s.skips) {
			tests = append(tests, results.TestID{Package: pkg, Test: name})
		}
	}
	module := s.modulePath()
	return seq.Map(seq.Distinct(tests), func(id results.TestID) results.Entry { return results.OrdinaryEntry(module, id) }), nil
}

// skips reports whether the flag -skip excludes a top-level test.
func (s Suite) skips(test string) bool {
	flags := extractFlags(s.Flags, "skip")
	if len(flags) == 0 {
		return false
	}
	_, pattern, _ := strings.Cut(flags[len(flags)-1], "=")
	isMatch, _ := regexp.MatchString(pattern, test) // CheckFlags has validated the pattern.
	return pattern != "" && isMatch
}

// testFunction matches the names of the tests and fuzz tests, and TestMain.
var testFunction = regexp.MustCompile(`^(Test|Fuzz)(\P{Ll}|$)`)

// testsIn returns the tests, fuzz tests and examples that go test runs for the test files of a package.
func testsIn(paths []string) (names []string, err error) {
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, decl := range file.Decls {
			f, isFunction := decl.(*ast.FuncDecl)
			if isFunction && f.Recv == nil && testFunction.MatchString(f.Name.Name) && f.Name.Name != "TestMain" {
				names = append(names, f.Name.Name)
			}
		}
		for _, example := range doc.Examples(file) {
			if example.Output != "" || example.EmptyOutput {
				names = append(names, "Example"+example.Name)
			}
		}
	}
	return names, nil
}
