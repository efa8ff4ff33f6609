package suite

import (
	"context"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// caseTests returns the test packages that have one of the cases, or may have any. A package that lists no case counts
// too, because the change may be what makes it skip.
func (src *source) caseTests(cases results.Catalogue) (tests []string) {
	packages := seq.Set(src.packages, seq.Map(cases, func(e results.Entry) string { return e.Package }))
	for name, p := range src.imported {
		path, _, _ := strings.Cut(name, " ")
		if slices.Contains(packages, p.ForTest) && strings.TrimSuffix(path, "_test") == p.ForTest {
			tests = append(tests, name)
		}
	}
	return tests
}

// InputModules returns the modules that the tests of the cases are built from, and for each whether it is built from a
// directory. It leaves out the modules that only brokerfault imports, because no code of the user's runs them.
func (s Suite) InputModules(ctx context.Context, from Listing, cases results.Catalogue) (isLocal map[string]bool, err error) {
	src, err := s.read(ctx, from.search, "-e")
	if err != nil {
		return nil, err
	}
	imports := func(name string) []string {
		p := src.imported[name]
		if pins.IsBrokerfault(p.Module.Path) && !p.Module.Main {
			return nil
		}
		return p.Imports
	}
	isLocal = map[string]bool{}
	for _, name := range gobuild.Reachable(src.caseTests(cases), imports) {
		if p := src.imported[name]; p.Module.Path != "" {
			isLocal[p.Module.Path] = p.IsLocal()
		}
	}
	return isLocal, nil
}
