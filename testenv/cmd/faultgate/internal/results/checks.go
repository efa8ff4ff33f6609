package results

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// HasVerdict reports whether the verdict is "recovered" or "not recovered". c may be nil.
func (c *Cell) HasVerdict() bool {
	return c != nil && (c.Verdict == evidence.Recovered || c.Verdict == evidence.NotRecovered)
}

// Holds reports whether the claim held and the test passed. It is also true if the test failed only because the claim
// held with versions that are listed as known-bad.
func (c *Cell) Holds() bool {
	return c != nil && c.Verdict == evidence.Recovered && (c.Result != failed || c.ReasonKind == evidence.HoldsThoughListed)
}

// Fails reports whether the run has a verdict and the claim did not hold.
func (c *Cell) Fails() bool { return c.HasVerdict() && !c.Holds() }

// IsNotRun reports whether the test itself declared that it cannot run in this environment.
func (c *Cell) IsNotRun() bool { return c != nil && c.Outcome() == NotRun }

// NeedsBase reports whether the run may be a regression, and so must be compared with a run on the base.
func (c *Cell) NeedsBase() bool { return c.Fails() || c.HasVerdict() && len(c.clientWarnings()) > 0 }

// Checks returns the failed checks and warnings of a run. If testenv recorded none, as for an assertion or in
// an older version, it derives one from the verdict.
func (c *Cell) Checks() []evidence.FailedCheck {
	if len(c.FailedChecks) > 0 || !c.Fails() {
		return slices.Concat(c.FailedChecks, c.clientWarnings())
	}
	f := evidence.FailedCheck{
		Check: cmp.Or(evidence.CheckID(c.FailedWait), evidence.ScenarioCheck), Claim: c.FailedWait, Reason: c.Reason,
		Listed: c.Accepted() || c.KnownBad != "",
	}
	if c.ReasonKind == evidence.Panicked || c.ReasonKind == evidence.NoVerdict {
		f.Symptom = evidence.Panic
	}
	return append([]evidence.FailedCheck{f}, c.clientWarnings()...)
}

// CheckLabels lists the recorded failed checks and warnings in one line.
func (c Cell) CheckLabels() string {
	labels := seq.Map(slices.Concat(c.FailedChecks, c.Warnings), evidence.FailedCheck.Label)
	return strings.Join(seq.Distinct(labels), ", ")
}

// Has reports whether one of the run's failed checks or warnings satisfies is.
func (c *Cell) Has(is func(evidence.FailedCheck) bool) bool {
	return slices.ContainsFunc(c.Checks(), is)
}

// EndedEarly reports whether a failure kept the run from its remaining checks.
func (c *Cell) EndedEarly() bool {
	return c.Fails() && len(c.FailedChecks) == 0 || c.Has(func(f evidence.FailedCheck) bool { return f.Check == evidence.ScenarioCheck })
}

// clientWarnings returns the warnings that are about the client, and not about the case.
func (c *Cell) clientWarnings() []evidence.FailedCheck {
	return seq.Filter(c.Warnings, func(f evidence.FailedCheck) bool {
		return f.Check != evidence.FaultMetCheck && f.Check != evidence.RecoverySeenCheck
	})
}

// MissedFault reports whether the run passed without the fault affecting its client, so that it may prove nothing.
func (c *Cell) MissedFault() bool {
	return c.Holds() && slices.ContainsFunc(c.Warnings, func(f evidence.FailedCheck) bool { return f.Check == evidence.FaultMetCheck })
}
