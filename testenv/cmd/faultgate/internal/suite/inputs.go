package suite

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
)

// Inputs returns those of the files, given by absolute paths, that can change what the cases do: the Go files that
// their tests are built from, and data files in the same modules, which the code may embed or read. Module files
// are not among them, because versions are compared separately.
func (s *Suite) Inputs(ctx context.Context, cases results.Catalogue, files []string) ([]string, error) {
	one := s.Only(cases)
	src, err := one.read(ctx)
	if err != nil {
		return nil, err
	}
	built, tested, modules := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, p := range src.imported {
		if !p.isLocal() {
			continue
		}
		dir, errDir := filepath.EvalSymlinks(p.Dir)
		root, errRoot := filepath.EvalSymlinks(cmp.Or(p.Module.Dir, p.Dir))
		if err := cmp.Or(errDir, errRoot); err != nil {
			return nil, fmt.Errorf("find the source of %s: %w", p.ImportPath, err)
		}
		built[dir], modules[root] = true, true
		tested[dir] = tested[dir] || slices.Contains(one.Packages, p.ImportPath)
	}
	isInput := func(file string) bool {
		switch dir, name := filepath.Dir(file), filepath.Base(file); {
		case strings.HasSuffix(name, "_test.go"):
			return tested[dir]
		case strings.HasSuffix(name, ".go"):
			return built[dir]
		case strings.HasSuffix(name, ".md"), slices.Contains([]string{"go.mod", "go.sum", "go.work", "go.work.sum", "modules.txt"}, name):
			return false
		}
		for root := range modules {
			if pins.Within(root, file) || pins.Within(file, root) && !strings.HasPrefix(file, root+"/.git") { // The first is a submodule.
				return true
			}
		}
		return false
	}
	return slices.DeleteFunc(slices.Clone(files), func(file string) bool { return !isInput(file) }), nil
}
