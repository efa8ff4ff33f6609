package findings

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/releases/tested"
)

// TestedReleases returns the versions of a broker that the cases list, and those of the manual's table of tested
// releases, the oldest first.
func (p *Product) TestedReleases() []string {
	all := slices.Concat(p.tested, tested.Releases(p.BrokerName()))
	slices.SortFunc(all, results.ByVersion)
	return slices.Compact(all)
}

// LacksRelease reports whether the list of releases should have a version and does not. The list says nothing about the
// time before its first release.
func (p *Product) LacksRelease(version string) bool {
	isCovered := len(p.releases) > 0 && results.ByVersion(version, p.releases[0]) >= 0
	return isCovered && !slices.Contains(p.releases, version)
}
