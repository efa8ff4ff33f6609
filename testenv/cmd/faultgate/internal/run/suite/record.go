package suite

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/gocmd"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Record has the cases of each of brokerfault's packages that may have any, by import path.
type Record map[string]RecordedPackage

// RecordedPackage has the cases that a package had when its source had a digest.
type RecordedPackage struct {
	Digest string            `json:"digest"`
	Cases  results.Catalogue `json:"cases,omitempty"`
}

// NewRecord returns the record of the brokerfault in dir, which has these cases.
func NewRecord(dir string, cases results.Catalogue) (Record, error) {
	digests, err := digestsIn(os.DirFS(dir))
	record := Record{}
	for pkg, digest := range digests {
		record[pkg] = RecordedPackage{digest, seq.Filter(cases, func(e results.Entry) bool { return e.Package == pkg })}
	}
	return record, err
}

// canUse reports whether a record applies to the suite. Flags, such as build tags, may add or remove cases.
func (s Suite) canUse(record Record) bool {
	isOurs := func(pattern string) bool { return pins.Within(importPattern(pattern), rootModule) }
	hasFlags := len(s.Flags) > 0 || strings.Contains(gocmd.Flags(), "tags")
	return record != nil && s.builtin && !hasFlags && seq.All(s.Packages, isOurs)
}

// listByRecord takes the cases of the unchanged packages from the search's record, and builds the other packages.
func (s Suite) listByRecord(ctx context.Context, search Search) (Listing, error) {
	digests, err := digestsIn(os.DirFS(s.Dir))
	if err != nil {
		return Listing{}, fmt.Errorf("list the cases: %w", err)
	}
	for pkg, recorded := range search.Record {
		if _, exists := digests[pkg]; !exists && pins.Within(pkg, clientsModule) { // The command embeds what a release lacks.
			digests[pkg] = recorded.Digest
		}
	}
	packages := s.searched(search, slices.Sorted(maps.Keys(digests)))
	changed := s
	changed.Packages = seq.Filter(packages, func(pkg string) bool { return digests[pkg] != search.Record[pkg].Digest })
	all := Listing{search: search}
	if len(changed.Packages) > 0 {
		if all, err = changed.listByBuilding(ctx, search); err != nil {
			return all, err
		}
	}
	var recorded results.Catalogue
	for _, pkg := range packages {
		if digests[pkg] == search.Record[pkg].Digest {
			recorded = append(recorded, search.Record[pkg].Cases...)
		}
	}
	recorded, err = s.ofWantedLibraries(ctx, search, recorded)
	all.Cases = append(all.Cases, recorded...)
	return all, err
}

// searched returns those of brokerfault's packages that a search would build.
func (s Suite) searched(search Search, packages []string) []string {
	isNamed := func(pkg string) bool { return built.PackageName(pkg)+"/" == s.nameFilter(search) }
	if slices.ContainsFunc(packages, isNamed) {
		packages = seq.Filter(packages, isNamed)
	}
	return seq.Filter(packages, func(pkg string) bool {
		isSelected := slices.ContainsFunc(s.Packages, func(pattern string) bool { return matchesPackage(importPattern(pattern), pkg) })
		return isSelected && (pins.Within(pkg, clientsModule) || s.mayHaveWanted(search, pkg))
	})
}

// matchesPackage reports whether a pattern of the go command matches an import path.
func matchesPackage(pattern, pkg string) bool {
	expression := strings.ReplaceAll(regexp.QuoteMeta(pattern), `\.\.\.`, `.*`)
	return strings.TrimSuffix(pattern, "/...") == pkg || regexp.MustCompile("^"+expression+"$").MatchString(pkg)
}

// ofWantedLibraries returns the root module's cases, and those of testenv/clients as [Suite.eachModule] would build them:
// only for the wanted libraries that can be built, and under the wanted module path.
func (s Suite) ofWantedLibraries(ctx context.Context, search Search, cases results.Catalogue) (results.Catalogue, error) {
	isEmbedded := func(e results.Entry) bool { return pins.Within(e.Package, clientsModule) }
	kept := slices.DeleteFunc(slices.Clone(cases), isEmbedded)
	for _, module := range wanted(search.Libraries) {
		own := seq.Filter(cases, func(e results.Entry) bool { return isEmbedded(e) && e.Client == library.Current(module) })
		if len(own) == 0 {
			continue
		}
		if err := s.checkCgo(ctx, module); err != nil {
			if !s.skipsLibrary(search, module, err) {
				return nil, err
			}
			continue
		}
		for _, e := range own {
			e.Client = module
			kept = append(kept, e)
		}
	}
	return kept, nil
}

// claimDirs has the directories that define the claims of the suites.
var claimDirs = []string{
	"testenv/internal/workload/claims", "testenv/internal/workload/conformance", "testenv/internal/workload/features",
	"testenv/kafkatest", "testenv/pulsartest", "testenv/rocketmqtest",
}

// digestsIn returns a digest of each package in brokerfault's source that may have cases, by import path. It covers the
// package's Go files, and for a package that runs a suite also the claims. It asks no go command, which would take seconds.
func digestsIn(source fs.FS) (map[string]string, error) {
	claims := sha256.New()
	for _, dir := range claimDirs {
		files, err := goFiles(source, dir)
		if err != nil {
			return nil, err
		}
		maps.DeleteFunc(files, func(name, _ string) bool { return isTestFile(name) })
		_, _ = fmt.Fprint(claims, files)
	}
	digests := map[string]string{}
	err := fs.WalkDir(source, ".", func(dir string, entry fs.DirEntry, err error) error {
		pkg := path.Join(rootModule, dir)
		switch {
		case err != nil || !entry.IsDir():
			return err
		case dir != "." && !mayHavePackages(source, dir):
			return fs.SkipDir
		case harnessPackage.MatchString(pkg) || pins.Within(pkg, clientsModule) && !isEmbeddedPackage(pkg):
			return nil
		}
		files, err := goFiles(source, dir)
		if err != nil || !slices.ContainsFunc(slices.Collect(maps.Keys(files)), isTestFile) {
			return err
		}
		text := fmt.Sprint(files) // It prints a map in the order of its keys.
		if isConformanceSuite(pkg) || importsSuite.MatchString(text) {
			text += string(claims.Sum(nil))
		}
		digests[pkg] = fmt.Sprintf("%.8x", sha256.Sum256([]byte(text)))
		return nil
	})
	return digests, err
}

var importsSuite = regexp.MustCompile(`/testenv/(kafka|pulsar|rocketmq)test"`)

func isTestFile(name string) bool { return strings.HasSuffix(name, "_test.go") }

func isEmbeddedPackage(pkg string) bool {
	return slices.ContainsFunc(library.All, func(l library.Library) bool { return pkg == clientsModule+"/"+l.Package })
}

// mayHavePackages reports whether the pattern ./... enters a directory, or whether it is testenv/clients.
func mayHavePackages(source fs.FS, dir string) bool {
	name := path.Base(dir)
	if name == "testdata" || name == "vendor" || isHidden(name) {
		return false
	}
	_, err := fs.Stat(source, path.Join(dir, "go.mod"))
	return err != nil || dir == clientsDir
}

// isHidden reports whether the go command ignores a file or a directory.
func isHidden(name string) bool { return name[0] == '.' || name[0] == '_' }

// goFiles returns the text of a directory's Go files, by name.
func goFiles(source fs.FS, dir string) (map[string]string, error) {
	entries, _ := fs.ReadDir(source, dir) // A missing directory has none.
	files := map[string]string{}
	for _, entry := range entries {
		if name := entry.Name(); strings.HasSuffix(name, ".go") && !isHidden(name) && !entry.IsDir() {
			text, err := fs.ReadFile(source, path.Join(dir, name))
			if err != nil {
				return nil, err
			}
			files[name] = string(text)
		}
	}
	return files, nil
}
