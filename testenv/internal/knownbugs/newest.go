package knownbugs

import (
	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs/versionrange"
)

var newest = load[Release]("newest.json")

// Release is the newest release of a product that brokerfault knows.
type Release struct {
	// Product is a library's module, or "kafka", "pulsar" or "rocketmq".
	Product string `json:"product"`
	Version string `json:"version"`
}

// IsNewest reports whether a version is at least the newest release of the product that brokerfault knows. It returns
// false for an unknown product.
func IsNewest(product, version string) bool {
	for _, r := range newest() {
		if r.Product == library.Current(product) {
			return semver.Compare(canonical(version), canonical(r.Version)) >= 0
		}
	}
	return false
}

// canonical returns the version of a library or a broker as package semver compares it.
func canonical(version string) string {
	if semver.IsValid(version) {
		return version
	}
	return versionrange.OfBroker(version)
}
