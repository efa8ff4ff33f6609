package results

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// TestsBroker reports whether a case can find a broker bug that would affect any client library.
func (e Entry) TestsBroker() bool {
	if e.Client == "" || e.About == evidence.AboutBroker {
		return true
	}
	namesOnlyBroker := func(bad Combination) bool { return bad.Broker != "" && bad.Client == "" }
	return e.ClaimID == "" && !e.IsSweep() && slices.ContainsFunc(e.KnownBad, namesOnlyBroker)
}

// BrokerVersions returns the broker's version, or both versions of an upgrade: "3.9.2 to 4.0.0". A proxy's version
// follows in parentheses.
func (c Cell) BrokerVersions() string {
	text := c.BrokerVersion
	if c.BrokerUpgradedTo != "" && c.BrokerUpgradedTo != c.BrokerVersion {
		text += " to " + c.BrokerUpgradedTo
	}
	if c.ProxyVersion != "" {
		text += " (proxy " + c.ProxyVersion + ")"
	}
	return text
}

// PairAcross makes a comparison ignore a broker version in the names of subtests, so that "TestA/on_3.9.2" is
// compared with "TestA/on_4.0.0". For an image the version is empty, and go test calls an empty name "#00".
func (r *Report) PairAcross(version string) {
	for i, c := range r.Cells {
		if test, subtest, found := strings.Cut(c.PairingName(), "/"); found {
			r.Cells[i].pairedAs = test + "/" + strings.TrimPrefix(strings.ReplaceAll(subtest, version, ""), "#00")
		}
	}
}

// PairingName returns the test name by which a comparison pairs the cells of base and head.
func (c Cell) PairingName() string { return cmp.Or(c.pairedAs, c.Test) }

// ByVersion compares semantic versions by semver rules. It compares others, such as Kafka's 0.8.2.1, part by part,
// numerically if both parts are numbers.
func ByVersion(a, b string) int {
	va := "v" + strings.TrimPrefix(a, "v")
	vb := "v" + strings.TrimPrefix(b, "v")
	if semver.IsValid(va) && semver.IsValid(vb) {
		return semver.Compare(va, vb)
	}
	return slices.CompareFunc(strings.Split(va[1:], "."), strings.Split(vb[1:], "."), func(x, y string) int {
		nx, errX := strconv.Atoi(x)
		ny, errY := strconv.Atoi(y)
		if errX == nil && errY == nil {
			return cmp.Compare(nx, ny)
		}
		return cmp.Compare(x, y)
	})
}

// ByVersions compares combinations by the client's version, and then by the broker's.
func ByVersions(a, b Combination) int {
	return cmp.Or(ByVersion(a.Client, b.Client), ByVersion(a.Broker, b.Broker))
}
