package suite

import (
	"bytes"
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// source is the result of parsing the tests without building them: which packages import testenv, and which of their
// tests may run a case.
type source struct {
	// packages are the import paths of the packages with such tests. Packages that cannot have a case that the
	// search wants are omitted.
	packages []string
	// candidates are like packages, but with those that the name filter omits.
	candidates []string
	// testFiles are the paths of each package's test files.
	testFiles map[string][]string
	// declared are the top-level declarations of each package's tests, by name.
	declared map[string]declarations
	// imported are the packages that the tests are built from, by import path.
	imported map[string]gobuild.Package
	// incidents are the imports of the test packages whose cases derive their client (see [derivesCase]).
	incidents []string
	// built maps the packages that depend on testenv to their names.
	built map[string]string
}

// declarations says for each declared name which other names, and which literals, its declaration mentions.
type declarations map[string]map[string]bool

// usesTestenv represents a reference to testenv or to a package that depends on it.
const usesTestenv = "testenv."

// startsOwnBroker represents a call such as testenv.StartKafka, which only an ordinary test makes.
const startsOwnBroker = "testenv.Start"

// harnessPackage matches the packages whose tests use testenv to test the harness, and have no cases.
var harnessPackage = regexp.MustCompile(`/testenv$|/brokerfault/testenv/(internal/|cmd/|clients/attached$|servicetest$|numbered(/|$))`)

// read asks the go command for the packages and what they import. With the flag -e, it tolerates a missing import, which
// only the service's version of a module may have.
func (s Suite) read(ctx context.Context, search Search, flags ...string) (*source, error) {
	quiet := s.WithoutMessages().Module() // The run repeats any error.
	selected, done, err := quiet.WithClients(ctx, s.Pinned)
	if err != nil {
		return nil, err
	}
	defer done()
	flags = append([]string{"-deps", "-test", "-json=ImportPath,ForTest,Name,Dir,GoFiles,Imports,Module"}, flags...)
	packages, err := quiet.ListPackages(ctx, selected.Env, flags...)
	if err != nil {
		return nil, err
	}
	src := &source{declared: map[string]declarations{}, imported: map[string]gobuild.Package{}, built: map[string]string{}}
	src.testFiles = map[string][]string{}
	named := s.nameFilter(search)
	// The go command lists dependencies first, so linked has a package's imports by the time the loop reaches it.
	linked := src.built
	mentions := map[string]bool{}  // packages that may have a case with the wanted name
	recording := map[string]bool{} // packages whose tests call Attr
	conforms := map[string]bool{}  // packages whose cases are named by a conformance suite
	for _, p := range packages {
		path, _, _ := strings.Cut(p.ImportPath, " ")
		isLinked := func(imported string) bool { return linked[imported] != "" }
		dependsOnTestenv := strings.HasSuffix(path, "/testenv") || slices.ContainsFunc(p.Imports, isLinked)
		if dependsOnTestenv {
			linked[p.ImportPath] = p.Name
		}
		src.imported[p.ImportPath] = p
		hasTests := p.ForTest != "" && (path == p.ForTest || path == p.ForTest+"_test")
		if !hasTests {
			continue
		}
		// A package that is recompiled for a test is named "path [for.test]".
		names := map[string]string{}
		for _, i := range p.Imports {
			imported, _, _ := strings.Cut(i, " ")
			names[imported] = linked[i]
		}
		if src.declared[p.ForTest] == nil {
			src.declared[p.ForTest] = declarations{}
		}
		for _, file := range p.GoFiles {
			text, err := os.ReadFile(filepath.Join(p.Dir, file))
			if err == nil {
				err = src.declared[p.ForTest].parse(file, text, names)
			}
			if err != nil {
				return nil, fmt.Errorf("read the tests of %s: %w", p.ForTest, err)
			}
			mentions[p.ForTest] = mentions[p.ForTest] || bytes.Contains(text, []byte(named)) || derivesName(text, p.ForTest, named)
			if isTestFile(file) {
				src.testFiles[p.ForTest] = append(src.testFiles[p.ForTest], filepath.Join(p.Dir, file))
			}
			if derivesCase(text) {
				src.incidents = append(src.incidents, p.Imports...)
			}
			if bytes.Contains(text, []byte(".Attr(")) {
				recording[p.ForTest] = true
			}
		}
		// A name may come from a package between the test and testenv.
		for _, i := range p.Imports {
			switch {
			case linked[i] == "" || strings.HasSuffix(i, "/testenv"):
			case isConformanceSuite(i):
				conforms[p.ForTest] = true
			case strings.Contains(i, "brokerfault/testenv/"): // another package of brokerfault, such as ledger, names no cases
			default:
				mentions[p.ForTest] = true
			}
		}
		if dependsOnTestenv && !harnessPackage.MatchString(p.ForTest) && s.mayHaveWanted(search, p.ForTest) {
			src.packages = append(src.packages, p.ForTest)
		}
	}
	if len(src.packages) == 0 { // A test can also declare itself a case with t.Attr, without testenv.
		src.packages = slices.Collect(maps.Keys(recording))
	}
	src.packages = seq.Set(src.packages)
	src.candidates = slices.Clone(src.packages)
	// The names of a suite's cases begin with the package name. If no package has the wanted name, it may be the name
	// of a claim.
	isPackage := slices.ContainsFunc(src.packages, func(p string) bool { return built.PackageName(p)+"/" == named })
	if isPackage { // Brokerfault's cases are all named after their package, also if they are run with --own.
		src.packages = slices.DeleteFunc(src.packages, func(p string) bool {
			return (s.builtin || pins.Within(p, rootModule)) && built.PackageName(p)+"/" != named
		})
	}
	for p := range conforms {
		mentions[p] = mentions[p] || !isPackage || strings.Contains(built.PackageName(p)+"/", named)
	}
	if some := slices.DeleteFunc(slices.Clone(src.packages), func(p string) bool { return !mentions[p] }); len(some) > 0 {
		src.packages = some
	}
	return src, nil
}

// derivesCase reports whether a file may call testenv.Begin or testenv.Incident. The source then has neither the name of the
// case nor the module of its client.
func derivesCase(file []byte) bool {
	return bytes.Contains(file, []byte("Begin(")) || bytes.Contains(file, []byte("Incident("))
}

// derivesName reports whether a file may have a case whose name, derived from its package name, contains named.
func derivesName(file []byte, pkg, named string) bool {
	return derivesCase(file) && strings.Contains(built.PackageName(pkg)+"/", named)
}

// isConformanceSuite reports whether a package is one of brokerfault's own, which name the cases of their callers.
func isConformanceSuite(path string) bool {
	return slices.ContainsFunc([]string{"kafkatest", "pulsartest", "rocketmqtest"}, func(suite string) bool {
		return strings.HasSuffix(path, "brokerfault/testenv/"+suite)
	})
}

// parse adds the declarations of a file. names holds the names of the imports that depend on testenv.
func (d declarations) parse(path string, text []byte, names map[string]string) error {
	file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	linked := map[string]bool{}
	for _, i := range file.Imports {
		imported, _ := strconv.Unquote(i.Path.Value)
		name := names[imported]
		if name != "" && i.Name != nil {
			name = i.Name.Name
		}
		linked[name] = name != ""
	}
	for _, decl := range file.Decls {
		names, mentions := DeclaredNames(decl), map[string]bool{}
		ast.Inspect(decl, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Ident:
				mentions[n.Name] = true
				mentions[usesTestenv] = mentions[usesTestenv] || linked[n.Name] || linked["."] || n.Name == "Attr"
			case *ast.SelectorExpr:
				if id, is := n.X.(*ast.Ident); is && id.Name == "testenv" && strings.HasPrefix(n.Sel.Name, "Start") {
					mentions[startsOwnBroker] = true
				}
			case *ast.BasicLit:
				mentions[n.Value] = true
			}
			return true
		})
		for _, name := range names {
			if d[name] == nil {
				d[name] = map[string]bool{}
			}
			maps.Copy(d[name], mentions)
		}
	}
	return nil
}

// DeclaredNames returns the names that refer to a declaration. For a method, they include its receiver type, because
// any value of that type can call it.
func DeclaredNames(decl ast.Decl) []string {
	var names []string
	switch decl := decl.(type) {
	case *ast.FuncDecl:
		names = append(names, decl.Name.Name)
		if decl.Recv != nil {
			ast.Inspect(decl.Recv.List[0].Type, func(n ast.Node) bool {
				if id, is := n.(*ast.Ident); is {
					names = append(names, id.Name)
				}
				return true
			})
		}
	case *ast.GenDecl:
		for _, spec := range decl.Specs {
			switch spec := spec.(type) {
			case *ast.ValueSpec:
				for _, name := range spec.Names {
					names = append(names, name.Name)
				}
			case *ast.TypeSpec:
				names = append(names, spec.Name.Name)
			}
		}
	}
	return names
}

// mayBeCase reports whether a test, or what it calls in its package, uses testenv.
func (src *source) mayBeCase(pkg, test string) bool { return src.mentions(pkg, test, usesTestenv) }

// mayNameCase is like mayBeCase, but excludes the tests that start their own broker.
func (src *source) mayNameCase(pkg, test string) bool {
	return src.mayBeCase(pkg, test) && !src.mentions(pkg, test, startsOwnBroker)
}

// mayDeclare reports whether a package declares a name, or its source is unknown.
func (src *source) mayDeclare(id results.TestID) bool {
	declared := src.declared[id.Package]
	return declared == nil || declared[id.Test] != nil
}

// shortened returns the tests that may be cases and that check -short, and their packages.
func (src *source) shortened() (packages, tests []string) {
	for _, pkg := range src.packages {
		for name := range src.declared[pkg] {
			if strings.HasPrefix(name, "Test") && src.mayBeCase(pkg, name) && src.mentions(pkg, name, "Short") {
				packages = append(packages, pkg)
				tests = append(tests, name)
			}
		}
	}
	return packages, tests
}

// mentions reports whether a test, or what it calls in its package, mentions a name.
func (src *source) mentions(pkg, test, name string) bool {
	test, _, _ = strings.Cut(test, "/")
	declared := src.declared[pkg]
	used := gobuild.Reachable([]string{test}, func(user string) []string { return slices.Collect(maps.Keys(declared[user])) })
	return slices.ContainsFunc(used, func(user string) bool { return declared[user][name] })
}

// ClientsInSource returns the clients that the tests name and import, and their submodules, without building anything.
// It returns nil if the source cannot be read.
func (s Suite) ClientsInSource(ctx context.Context) ([]string, gobuild.Parts) {
	if s.builtin {
		return library.Paths(), nil
	}
	src, err := s.read(ctx, Search{}, "-e")
	if err != nil {
		return nil, nil
	}
	imported := map[string]bool{}
	for _, p := range src.imported {
		if p.Module.Path != "" && !p.Module.Main {
			imported[p.Module.Path] = true
		}
	}
	var clients []string
	for _, pkg := range src.packages {
		for _, mentions := range src.declared[pkg] {
			for word := range mentions {
				if path, err := strconv.Unquote(word); err == nil && imported[path] {
					clients = append(append(clients, path), src.builtOn(path)...)
				}
			}
		}
	}
	var ofIncidents []string
	for _, path := range src.incidents {
		switch p := src.imported[path]; {
		case p.Module.Path == "" || pins.IsBrokerfault(p.Module.Path):
		case p.IsLocal(): // It may be the service's wrapper.
			ofIncidents = append(ofIncidents, src.builtOn(path)...)
		case gobuild.IsBrokerClient(p.Module.Path) || slices.Contains(library.Paths(), p.Module.Path):
			ofIncidents = append(append(ofIncidents, p.Module.Path), src.builtOn(p.Module.Path)...)
		}
	}
	return seq.Set(clients, withoutCompanions(ofIncidents)), src.parts()
}
