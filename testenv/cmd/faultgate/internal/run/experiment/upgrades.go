package experiment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/modules/adapters"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/attached"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// Upgrade moves the client or the broker from the failing version to the recommended version.
type Upgrade struct {
	// Side is Client, Wrapper or Broker. Name is the module, or the broker's name.
	Side           Step
	Name, From, To string
	// movedTo is the library's current module path if Name is its former path. To is then the last release under Name.
	movedTo string
}

func (u Upgrade) String() string { return evidence.LibraryName(u.Name) + " " + u.To }

// IsOfReleases reports whether the upgrade starts from a release, and not from an image or a fork, for example.
func (u Upgrade) IsOfReleases() bool {
	if u.Side != Broker {
		return semver.IsValid(u.From) && semver.Prerelease(u.From) == ""
	}
	return u.From != "" && strings.Trim(u.From, "0123456789.") == ""
}

// clientUpgrade returns the upgrade of a failed test's library, and the initial state of its attempt.
func clientUpgrade(db findings.Database, failed results.Cell) (Upgrade, results.Attempt) {
	u := Upgrade{Side: Client}
	u.Name, u.From = libraryOf(failed)
	switch product := db.Client(u.Name); {
	case failed.Client == "":
		return u, results.Attempt{NoUpgrade: "no client is under test"}
	case product == nil:
		return u, results.Attempt{NotTested: "no recommended version of " + failed.Client + " is known"}
	case product.Module != u.Name:
		u.To = adapters.LastRelease(u.Name)
		u.movedTo = product.Module
	default:
		u.To = product.Recommended
	}
	switch order := semver.Compare(u.From, u.To); { // A fork or a directory sorts before any release.
	case order >= 0 && u.movedTo != "":
		return u, results.Attempt{NotTested: u.needsImports()}
	case order >= 0:
		return u, results.Attempt{NoUpgrade: u.isCurrent(order)}
	}
	return u, results.Attempt{Versions: u.String()}
}

// hasWrapper reports whether the client under test is a versioned module that wraps a supported library.
func hasWrapper(c results.Cell) bool {
	module, _ := libraryOf(c)
	return module != "" && module != c.Client && semver.IsValid(c.ClientVersion)
}

// wrapperUpgrade is like clientUpgrade, for a wrapper and its latest release. Both results are zero without a wrapper.
func wrapperUpgrade(latest Latest, failed results.Cell) (Upgrade, results.Attempt) {
	if !hasWrapper(failed) {
		return Upgrade{}, results.Attempt{}
	}
	u := Upgrade{Side: Wrapper, Name: failed.Client, From: failed.ClientVersion}
	var err error
	if u.To, err = latest(u.Name); err != nil {
		return u, results.Attempt{NotTested: "its latest release is unknown, so try one with -client " + u.Name + "=VERSION"}
	}
	if semver.Compare(u.From, u.To) >= 0 {
		return u, results.Attempt{NoUpgrade: fmt.Sprintf("no release after %s %s was found", evidence.LibraryName(u.Name), u.From)}
	}
	return u, results.Attempt{Versions: u.String()}
}

// libraryOf returns the supported library that a test uses, directly or through a wrapper. Both results are empty if
// there is none.
func libraryOf(c results.Cell) (module, version string) {
	for _, entry := range append([]string{c.Client + " " + c.ClientVersion}, strings.Split(c.BuiltOn, ", ")...) {
		module, version, _ = strings.Cut(entry, " ")
		if l, known := library.Of(module); known && version != "" && (l.Broker == c.Broker || c.Broker == "") {
			return module, version
		}
	}
	return "", ""
}

// brokerUpgrade is like clientUpgrade, for the broker.
func brokerUpgrade(db findings.Database, failed results.Cell) (Upgrade, results.Attempt) {
	u := Upgrade{Side: Broker, Name: failed.Broker, From: brokerVersionOf(failed)}
	product := db.Broker(u.Name)
	switch {
	case u.From == attached.Version:
		return u, results.Attempt{NotTested: "the case attaches to a broker whose version faultgate cannot change"}
	case product == nil || u.From == "":
		return u, results.Attempt{NotTested: "the case has started no broker"}
	}
	u.To = product.Recommended
	if order := semver.Compare(versionrange.OfBroker(u.From), versionrange.OfBroker(u.To)); order >= 0 {
		return u, results.Attempt{NoUpgrade: u.isCurrent(order)}
	}
	u.To = product.TestedRecommendation()
	if semver.Compare(versionrange.OfBroker(u.From), versionrange.OfBroker(u.To)) >= 0 {
		const text = "brokerfault could not run the recommended %s %s; try it with -broker"
		return u, results.Attempt{NotTested: fmt.Sprintf(text, u.Name, product.Recommended)}
	}
	return u, results.Attempt{Versions: u.String()}
}

// brokerVersionOf returns the configured broker version, which in a rolling upgrade is the target.
func brokerVersionOf(c results.Cell) string { return cmp.Or(c.BrokerUpgradedTo, c.BrokerVersion) }

func (u Upgrade) isCurrent(order int) string {
	name := evidence.LibraryName(u.Name)
	if order > 0 {
		return fmt.Sprintf("%s %s is newer than the recommended %s", name, u.From, u.To)
	}
	return fmt.Sprintf("%s %s is the recommended version", name, u.From)
}

func (u Upgrade) needsImports() string {
	return fmt.Sprintf("releases after %s need imports of %s", u.To, u.movedTo)
}

// applyTo returns set with only this upgrade applied. A library's submodules follow its new version.
func (u Upgrade) applyTo(set suite.Set) suite.Set {
	if u.Side == Broker {
		others := slices.DeleteFunc(slices.Clone(set.Brokers), func(b suite.Broker) bool { return b.Name == u.Name })
		set.Brokers = append(others, suite.Broker{Name: u.Name, Version: u.To})
		return set
	}
	others := slices.DeleteFunc(slices.Clone(set.Clients), func(c suite.ModuleVersion) bool { return pins.PartOf(c.Module, u.Name) })
	set.Clients = append(others, suite.ModuleVersion{Module: u.Name, Version: u.To})
	return set
}

// whyNotApplied returns an explanation if the runs with a verdict did not use the upgraded version, or else "".
func (u Upgrade) whyNotApplied(r *results.Report) string {
	var versions []string
	for _, c := range r.Cells {
		version := brokerVersionOf(c)
		switch u.Side {
		case Client:
			_, version = libraryOf(c)
		case Wrapper:
			version = c.ClientVersion
		}
		if c.Verdict == evidence.Recovered || hasFailed(c) {
			versions = append(versions, version)
		}
	}
	switch {
	case len(versions) == 0, slices.Contains(versions, u.To) && !slices.Contains(versions, u.From):
		return ""
	case u.Side == Broker:
		return fmt.Sprintf("the case pins its broker's version: set Version in its spec to %q, or leave it empty", u.To)
	}
	return "the tests were not built with " + u.String()
}
