// Package subject describes what a test is about: its case, and the client library that it was built with.
//
// It is also the only place where the owners of a test's state learn about the sweep and episodes: see [Generated].
package subject

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Case is the form of testenv.Case that the internal packages read. The fields are documented there.
type Case struct {
	Name, Claim, Issue, Broker, Help, Cohort string
	Client                                   Client
	About                                    evidence.About
	NoFault, Shares, Concurrent              bool
	KnownBad, KnownGood                      []evidence.Combination
	// OfSuite means that the test belongs to a suite (hooks.Suite).
	OfSuite bool
	// OfUser says that the test is outside brokerfault's own packages.
	OfUser bool
	// Inference is nil if the case names its client. Otherwise Client is the test's package, and [Case.Tested] is more exact.
	Inference *Inference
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
