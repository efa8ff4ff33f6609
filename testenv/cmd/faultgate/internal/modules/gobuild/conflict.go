package gobuild

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// conflict returns an error that names two requirements with which no build can work, or nil if no failure of the build
// is due to versions. rejected are the service's versions that the build lacks, because other packages fail with them.
func (b loadedBuild) conflict(rejected []ModuleVersion) error {
	for _, p := range b.failed() {
		if splits := splitsIn(p.Error.Err); len(splits) > 0 {
			s := splits[0]
			return fmt.Errorf("%s %s conflicts with %s %s, because both contain the package %s.\n"+
				"Upgrade the first in the service: go get %s", s.whole.Module, s.whole.Version, s.part.Module, s.part.Version,
				p.ImportPath, s.remedy())
		}
		suspects := mostLikely(b.suspectGroups(p), rejected)
		if b.isOfHarness(p) {
			suspects = mostLikely(b.suspectGroups(p), b.replaced())
		}
		if len(suspects) > 0 {
			return b.conflictOver(suspects[0])
		}
	}
	return nil
}

// conflictOver returns the error for a version of the service that brokerfault cannot be built with.
func (b loadedBuild) conflictOver(c ModuleVersion) error {
	required := cmp.Or(b.requirementsOf(pins.Harness)[c.Module], b.versions()[c.Module])
	advice := fmt.Sprintf("Upgrade it in the service: go get %s@%s", c.Module, required)
	if oldest := library.Oldest[c.Module]; semver.IsValid(c.Version) && semver.Compare(c.Version, oldest) < 0 {
		advice = fmt.Sprintf("Upgrade it in the service to the oldest supported release or a later one: go get %s@%s", c.Module, oldest)
	} else if semver.Compare(c.Version, required) > 0 {
		advice = "Upgrade brokerfault."
	}
	return fmt.Errorf("the service requires %s %s, and brokerfault requires %s; the tests compile with neither.\n%s",
		c.Module, c.Version, required, advice)
}

// isOfHarness reports whether a package belongs to brokerfault, or is imported by it.
func (b loadedBuild) isOfHarness(p Package) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(b)), func(importer Package) bool {
		return importer.Module.Path == pins.Harness &&
			(importer.ImportPath == p.ImportPath || slices.Contains(importer.Deps, p.ImportPath))
	})
}

// replaced returns the modules of the build that a replace directive applies to, except brokerfault, sorted.
func (b loadedBuild) replaced() []ModuleVersion {
	var modules []string
	for _, p := range b {
		if p.Module.Replace != nil && !pins.IsBrokerfault(p.Module.Path) {
			modules = append(modules, p.Module.Path)
		}
	}
	versions := b.versions()
	return seq.Map(seq.Set(modules), func(module string) ModuleVersion { return ModuleVersion{Module: module, Version: versions[module]} })
}
