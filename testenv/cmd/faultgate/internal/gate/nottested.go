package gate

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/system/logkinds"
)

const (
	// falseStarts is how often each side must fail before the fault. Once may be a busy machine.
	falseStarts = 2
	// reasonWords is how many words of two reasons are compared.
	reasonWords = 100
)

// neverReachesFault reports whether all runs of both sides have failed in the same way before their fault took effect.
// The causes that are the machine's or the broker's have other kinds of reasons.
func (ch Change) neverReachesFault() bool {
	if ch.Base == nil || ch.Head == nil || ch.Trial() != "" {
		return false
	}
	kinds := []evidence.ReasonKind{evidence.BeforeFault, evidence.Asserted, evidence.FaultFailed}
	way := func(c *results.Cell) string { return logkinds.Words(c.Reason+" "+c.Output, reasonWords) }
	runs := slices.Concat(ch.BaseRuns.cells, ch.HeadRuns.cells)
	return slices.Contains(kinds, ch.Head.ReasonKind) && seq.All(runs, func(c *results.Cell) bool {
		isEarly := c.Verdict == evidence.Environment && len(c.Details.Faults) == 0
		return isEarly && c.ReasonKind == ch.Head.ReasonKind && way(c) == way(ch.Head)
	})
}

func (ch Change) hasAllFalseStarts() bool {
	return min(ch.BaseRuns.All, ch.HeadRuns.All) >= falseStarts
}

// markNotTested marks the cases that never reach their fault although their broker is healthy: the same client passes
// another case with it.
func (c *Comparison) markNotTested() {
	for i, ch := range c.Changes {
		showsHealth := func(other Change) bool {
			h := other.Head
			return h.Holds() && h.Client == ch.Head.Client && h.Broker == ch.Head.Broker
		}
		if ch.hasAllFalseStarts() && ch.neverReachesFault() && slices.ContainsFunc(c.Changes, showsHealth) {
			c.Changes[i].Kind = NotTested
		}
	}
}

// missedFault reports whether every run of the head has passed without its client meeting the fault.
func (ch Change) missedFault() bool {
	return ch.Head.MissedFault() && seq.All(ch.HeadRuns.verdicts(), (*results.Cell).MissedFault)
}

// metFault reports whether the head has a verdict from a run with a fault. A sweep's own run has none.
func (ch Change) metFault() bool {
	if !ch.Head.HasVerdict() || ch.missedFault() {
		return false
	}
	return ch.hasFault() && (!ch.Head.IsSweep() || ch.Head.IsExploration())
}

// noFaultMet reports whether a client has cases with a fault, and has met the fault of none.
func (c *Comparison) noFaultMet() bool {
	return slices.ContainsFunc(c.Changes, func(ch Change) bool {
		isUnmet := ch.missedFault() || (ch.Kind == NotTested && ch.hasFault())
		meets := func(other Change) bool { return other.metFault() && other.Head.Client == ch.Head.Client }
		return isUnmet && !slices.ContainsFunc(c.Changes, meets)
	})
}
