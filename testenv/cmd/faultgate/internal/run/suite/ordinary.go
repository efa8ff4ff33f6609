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
	named := seq.Filter(r.Listing.Cases, func(e results.Entry) bool { return !e.Unnamed })
	for _, e := range seq.Filter(slices.Concat(named, r.cases), results.Entry.IsOrdinary) {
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

// existingTests returns the value of [results.Collector.Exists] for a run. It is nil unless all tests are known.
func (r moduleRun) existingTests() func(results.TestID) bool {
	if r.source != nil {
		return r.source.mayDeclare
	}
	if !r.Suite.hasOrdinary || r.cases == nil {
		return nil
	}
	exists := map[results.TestID]bool{}
	for _, e := range slices.Concat(r.Listing.Cases, r.cases) {
		for _, test := range e.Tests {
			topLevel, _, _ := strings.Cut(test, "/")
			exists[results.TestID{Package: e.Package, Test: topLevel}] = true
		}
	}
	return func(id results.TestID) bool { return exists[id] }
}

// accountForUnnamed fails the user's tests that a failure has kept from running or from naming their cases. If no listing has
// those cases either, the report says that they are unknown.
func (r moduleRun) accountForUnnamed(report *results.Report) {
	if !r.Suite.hasOrdinary {
		return
	}
	report.FailUnreached()
	for _, e := range seq.Filter(r.cases, func(e results.Entry) bool { return e.Unnamed }) {
		const text = "its cases are unknown, because the test fails before it names them; fix it, or leave it out with -- -skip"
		report.Environment = append(report.Environment, results.Failure{Package: e.Package, Test: e.Tests[0], Output: text})
	}
}

// ordinaryTests returns the entries of the ordinary tests. The listing's report has those of the packages that it has run to
// their end. For the others, the source names them, so that no test runs before its turn in a package that cannot have a case.
func (s Suite) ordinaryTests(src *source, report *results.Report, unnamed []results.TestID) (results.Catalogue, error) {
	tests := slices.Clone(report.WithoutCase)
	for pkg := range src.testFiles {
		if slices.Contains(src.candidates, pkg) && !report.IsCutShort(pkg) {
			continue
		}
		declared, err := s.declaredTests(src, pkg)
		if err != nil {
			return nil, err
		}
		tests = append(tests, declared...)
	}
	// With -short, a test may have ended before the cases that a later run has found.
	tests = slices.DeleteFunc(tests, report.HasCaseIn)
	module := s.modulePath()
	return seq.Map(seq.Distinct(slices.Concat(tests, unnamed)), func(id results.TestID) results.Entry {
		e := results.OrdinaryEntry(module, id)
		e.Unnamed = slices.Contains(unnamed, id)
		return e
	}), nil
}

// unnamedTests returns the tests of a listing's run that may have cases, and that a failure has kept from naming them.
func (s Suite) unnamedTests(src *source, report *results.Report) ([]results.TestID, error) {
	tests := seq.Map(report.Failures, func(f results.Failure) results.TestID { return results.TestID{Package: f.Package, Test: f.Test} })
	for _, f := range report.CutShort {
		declared, err := s.declaredTests(src, f.Package)
		if err != nil {
			return nil, err
		}
		tests = append(tests, slices.DeleteFunc(declared, report.HasCaseIn)...)
	}
	return seq.Filter(seq.Distinct(tests), func(id results.TestID) bool { return src.mayNameCase(id.Package, id.Test) }), nil
}

// declaredTests returns the top-level tests in the source of a package, except for those that the flag -skip excludes.
func (s Suite) declaredTests(src *source, pkg string) ([]results.TestID, error) {
	names, err := testsIn(src.testFiles[pkg])
	names = slices.DeleteFunc(names, s.skips)
	return seq.Map(names, func(name string) results.TestID { return results.TestID{Package: pkg, Test: name} }), err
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
