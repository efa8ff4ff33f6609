package findings

import (
	"slices"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/releases/tested"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
)

// TestedReleases returns the versions of a broker that the cases list, and those of the manual's table of tested
// releases, the oldest first.
func (p *Product) TestedReleases() []string {
	all := slices.Concat(p.tested, tested.Releases(p.BrokerName()))
	slices.SortFunc(all, versionrange.Compare)
	return slices.Compact(all)
}

// LacksRelease reports whether a version is missing from the list of releases. It returns false for a version that is
// older than the first listed release, because the list does not cover such versions.
func (p *Product) LacksRelease(version string) bool {
	isCovered := len(p.releases) > 0 && versionrange.Compare(version, p.releases[0]) >= 0
	return isCovered && !slices.Contains(p.releases, version)
}

// IsNewest reports whether a version is at least the newest release of a product that a case lists or that is recommended.
// The product is a library's module, or "kafka", "pulsar" or "rocketmq". IsNewest returns false for any other.
func IsNewest(product, version string) bool {
	p := seq.Find(embedded(), func(p *Product) bool { return p.key() == library.Current(product) })
	if p == nil {
		return false
	}
	newest := slices.MaxFunc(append([]string{p.Recommended}, p.tested...), versionrange.Compare)
	return semver.Compare(canonical(version), canonical(newest)) >= 0
}

// canonical returns the version of a library or a broker as package semver compares it.
func canonical(version string) string {
	if semver.IsValid(version) {
		return version
	}
	return versionrange.OfBroker(version)
}

// CompilesWith reports whether all cases of a client compile with a version.
func (p *Product) CompilesWith(version string) bool {
	versions, _ := versionrange.Parse(p.Compiles) // loading has checked it
	return p.Compiles == "" || versions.Contains(version)
}
