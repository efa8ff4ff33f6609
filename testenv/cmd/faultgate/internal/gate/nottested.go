package gate

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/system/logkinds"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const (
	// minEarlyFailures is how often each side must fail before the fault for a case to count as not tested. A busy machine
	// can cause a single failure.
	minEarlyFailures = 2
	// reasonWords is how many words of two failure messages are compared.
	reasonWords = 100
)

// neverReachesFault reports whether all runs of both sides have failed in the same way before their fault took effect.
// Failures that the machine or the broker causes have other reason kinds.
func (ch Change) neverReachesFault() bool {
	if ch.Base == nil || ch.Head == nil || ch.Trial() != "" {
		return false
	}
	kinds := []evidence.ReasonKind{evidence.BeforeFault, evidence.Asserted, evidence.FaultFailed}
	message := func(c *results.Cell) string { return logkinds.Words(c.Reason+" "+c.Output, reasonWords) }
	runs := slices.Concat(ch.BaseRuns.cells, ch.HeadRuns.cells)
	return slices.Contains(kinds, ch.Head.ReasonKind) && seq.All(runs, func(c *results.Cell) bool {
		isEarly := c.Verdict == evidence.Environment && len(c.Details.Faults) == 0
		return isEarly && c.ReasonKind == ch.Head.ReasonKind && message(c) == message(ch.Head)
	})
}

func (ch Change) hasEnoughEarlyFailures() bool {
	return min(ch.BaseRuns.All, ch.HeadRuns.All) >= minEarlyFailures
}

// markNotTested marks the cases that never reach their fault although their broker is healthy: the same client passes
// another case with it.
func (c *Comparison) markNotTested() {
	for i, ch := range c.Changes {
		showsHealth := func(other Change) bool {
			h := other.Head
			return h.Holds() && h.Client == ch.Head.Client && h.Broker == ch.Head.Broker
		}
		if ch.hasEnoughEarlyFailures() && ch.neverReachesFault() && slices.ContainsFunc(c.Changes, showsHealth) {
			c.Changes[i].Kind = NotTested
		}
	}
}

// metFault reports whether the head has a verdict from a run with a fault. A sweep's parent run has no fault.
func (ch Change) metFault() bool {
	if !ch.Head.HasVerdict() {
		return false
	}
	return ch.hasFault() && (!ch.Head.IsSweep() || ch.Head.IsExploration())
}

// noFaultMet reports whether some client has cases with a fault, but was not affected by the fault in any of them.
func (c *Comparison) noFaultMet() bool {
	return slices.ContainsFunc(c.Changes, func(ch Change) bool {
		isUnmet := ch.Kind == NotTested && ch.hasFault()
		meets := func(other Change) bool { return other.metFault() && other.Head.Client == ch.Head.Client }
		return isUnmet && !slices.ContainsFunc(c.Changes, meets)
	})
}

// Uncompiled is a package of tests that does not compile on one side, or on both.
type Uncompiled struct {
	Package string `json:"package"`
	// Base and Head have the compiler's errors on that side. They are empty if there are none.
	Base string `json:"base,omitempty"`
	Head string `json:"head,omitempty"`
	// Required means that the decision cannot be "allow" without the package.
	Required bool `json:"required,omitempty"`
}

// Summary returns a short note that the package was not tested, or not tested on the base.
func (u Uncompiled) Summary() string {
	if u.Head == "" {
		return "not tested on the base: " + u.Package
	}
	return "not tested: " + u.Package
}

// Reason says which sides do not compile, and gives the first error.
func (u Uncompiled) Reason() string {
	sides := "either side"
	switch {
	case u.Base == "":
		sides = "the head"
	case u.Head == "":
		sides = "the base"
	}
	return "it does not compile on " + sides + ": " + results.FirstLine(cmp.Or(u.Head, u.Base))
}

// needsNoBase reports whether the head's failure is a known bug and not a regression, because the base lacks the case
// or the feature. A base that merely cannot compile the case may still work, so in that situation the bug must be open
// and must not be new in the head.
func (ch *Change) needsNoBase() bool {
	if ch.uncompiledOnBase {
		return ch.Head.Accepted() && !ch.showsKnownBug && !ch.forked && ch.headFailsAsListed()
	}
	return ch.showsKnownBug || ch.headFailsAsListed()
}
