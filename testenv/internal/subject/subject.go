// Package subject describes what a test is about: its case, and the client library that it was built with.
package subject

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/pins"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// Unversioned is the version of a client that is not built from a release.
const Unversioned = "unversioned"

// Case is the form of testenv.Case that the internal packages read. The fields are documented there.
type Case struct {
	Name, Claim, Issue, Broker, Help, Cohort string
	Client                                   Client
	About                                    evidence.About
	NoFault, Shares, Concurrent              bool
	KnownBad, KnownGood                      []evidence.Combination
	// OfSuite means that the test belongs to a suite (hooks.Suite).
	OfSuite bool
}

// Client is the internal form of testenv.Client.
type Client struct {
	Module string
	Symbol any
	// IsNone is true for testenv.NoClient, and IsProgram for a testenv.Program.
	IsNone, IsProgram bool
}

// IsLibrary reports whether the client is compiled into the test binary.
func (c Client) IsLibrary() bool { return !c.IsNone && !c.IsProgram }

// Version returns the version that the test was built with, or "" if the client is not a library.
func (c Client) Version() string {
	if !c.IsLibrary() {
		return ""
	}
	return versionOf(c.Built().Source())
}

// Built returns the client as the build information of the binary shows it.
func (c Client) Built() built.Client {
	if c.IsProgram {
		return built.Client{}
	}
	return built.Find(c.Module, c.Symbol)
}

func versionOf(s pins.Source) string {
	if s.Version == "" {
		return Unversioned
	}
	return s.String()
}

// CheckBroker returns an error if the case names an unknown broker.
func (c *Case) CheckBroker() error {
	if !slices.Contains(evidence.Brokers, c.Broker) {
		return evidence.Environmentf(evidence.BadScenario, "Case.Broker is %q; it takes kafka, pulsar or rocketmq", c.Broker)
	}
	return nil
}

// CheckKnown returns an error if an entry of KnownBad or KnownGood is invalid.
func (c *Case) CheckKnown() error {
	for _, bad := range c.KnownBad {
		if err := bad.Validate(); err != nil {
			return evidence.Environmentf(evidence.BadScenario, "invalid KnownBad entry (%s): %v", bad.Evidence, err)
		}
	}
	for _, good := range c.KnownGood {
		if good.Versions != "" {
			return evidence.Environmentf(evidence.BadScenario, "invalid KnownGood entry: only KnownBad takes Versions (%s)", good.Versions)
		}
	}
	return nil
}

// SplitName returns the claim or trial in the name of a suite's case, and the name of its client.
func SplitName(name string) (claim, client string) {
	if sweepCase, trial, ok := sweep.SplitCase(name); ok {
		return trial.String(), path.Base(sweepCase)
	}
	return path.Base(path.Dir(name)), path.Base(name)
}

// IsTrial reports whether the case is one of the many trials or episodes that share a broker.
func (c *Case) IsTrial() bool {
	_, _, is := sweep.SplitCase(c.Name)
	return is
}

// IsEpisode reports whether the case is a suite's episode.
func (c *Case) IsEpisode() bool {
	claim, _ := SplitName(c.Name)
	trial, _ := sweep.Parse(claim)
	return c.OfSuite && trial.IsEpisode()
}

// broker returns the broker that the case is about, or "" if neither the case nor its package names one.
func (c *Case) broker() string { return cmp.Or(c.Broker, evidence.BrokerOf(built.TestPackageName())) }

// Library returns the client's module and version. If the client is a wrapper, it returns those of the underlying
// library.
func (c *Case) Library() (module, version string) {
	if !c.Client.IsLibrary() {
		return "", ""
	}
	l := c.Client.Built().Library(c.broker())
	return l.Module, versionOf(l.Source)
}

// BaseRelease returns the release that the library is based on if it is built from a directory or a fork, and otherwise "".
func (c *Case) BaseRelease() string { return built.BaseOf(c.Client.Built().Library(c.broker())) }

// BuiltOn returns the underlying libraries of a wrapper, each as "MODULE VERSION", separated by commas.
func (c *Case) BuiltOn() string {
	under := c.Client.Built().Under(c.broker())
	return strings.Join(seq.Map(under, func(d pins.Dependency) string { return d.Module + " " + versionOf(d.Source) }), ", ")
}

// ChosenClients returns what faultgate chose to build, by module, for the case's client, its underlying libraries, and
// their submodules.
func (c *Case) ChosenClients() map[string]string {
	client := c.Client.Built()
	used := []string{client.Path}
	for _, d := range client.Under(c.broker()) {
		used = append(used, d.Module)
	}
	chosen := evidence.ChosenClients()
	maps.DeleteFunc(chosen, func(module, _ string) bool {
		return !slices.ContainsFunc(used, func(path string) bool {
			return pins.PartOf(library.Current(module), library.Current(path)) || pins.Within(path, module)
		})
	})
	return chosen
}

// CheckVersions returns an error if the result would be about another client or version than the service uses.
func (c *Case) CheckVersions(ctx context.Context) (warning string, err error) {
	client := c.Client.Built()
	if err := client.Validate(); err != nil {
		return "", evidence.Environmentf(evidence.BadScenario, "%v", err)
	}
	if warning, err = client.CheckShipped(ctx, c.broker()); err != nil {
		return "", evidence.Environmentf(evidence.BadSettings, "%v", err)
	}
	return warning, nil
}
