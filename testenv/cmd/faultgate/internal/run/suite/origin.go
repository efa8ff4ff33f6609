package suite

import (
	"context"
	"path/filepath"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/workspace"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// MayHaveCases reports whether the source of the module in dir has a test that may be a case. It builds nothing.
func (s Suite) MayHaveCases(ctx context.Context, dir string) (bool, error) {
	other := Suite{Packages: []string{"./..."}, Flags: s.Flags, Stderr: s.Stderr}
	src, err := other.withSourceOf(Set{Dir: dir}).read(ctx, Search{}, "-e")
	if err != nil {
		return false, err
	}
	return len(src.packages) > 0, nil
}

// BuiltElsewhere returns a module whose code the tests of the cases do not take from its directory in dirs, and the directory
// of a package that they use instead. The keys of dirs are module paths. Both results are empty if there is no such module.
func (s Suite) BuiltElsewhere(
	ctx context.Context, from Listing, cases results.Catalogue, dirs map[string]string,
) (module, instead string, err error) {
	src, err := s.read(ctx, from.search, "-e")
	if err != nil {
		return "", "", err
	}
	names := gobuild.Reachable(src.caseTests(cases), func(name string) []string { return src.imported[name].Imports })
	for _, name := range seq.Set(names) {
		p := src.imported[name]
		root, isWanted := dirs[p.Module.Path]
		if !isWanted || p.Dir == "" {
			continue
		}
		path, _, _ := strings.Cut(p.ImportPath, " ")
		dir := filepath.Join(root, strings.TrimPrefix(path, p.Module.Path))
		if !workspace.Same(p.Dir, dir) {
			return p.Module.Path, p.Dir, nil
		}
	}
	return "", "", nil
}
