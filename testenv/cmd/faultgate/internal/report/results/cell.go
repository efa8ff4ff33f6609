package results

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Cell is the result of one case with one client, broker and runtime.
type Cell struct {
	Case string `json:"case"`
	// Kind says whether the case is, for example, a sweep or a trial. If it is empty, the methods of Cell derive it from
	// the case's name.
	Kind evidence.Kind `json:"kind,omitempty"`
	// Claim is a sentence that states what must hold. Reports of earlier versions have none.
	Claim string `json:"claim,omitempty"`
	// ClaimID and Subject are the short names of the claim and the client, if the case belongs to a conformance suite.
	ClaimID       string `json:"claim_id,omitempty"`
	Subject       string `json:"subject,omitempty"`
	Issue         string `json:"issue"`
	Package       string `json:"package"`
	Test          string `json:"test"`
	Client        string `json:"client"`
	ClientVersion string `json:"client_version"`
	// BuiltOn names the libraries that Client wraps, or that a program or an ordinary test is built with:
	// "MODULE VERSION", joined by ", ".
	BuiltOn       string `json:"built_on,omitempty"`
	Broker        string `json:"broker"`
	BrokerVersion string `json:"broker_version"`
	// BrokerUpgradedTo is the version that the test restarted the broker with, or empty.
	BrokerUpgradedTo string `json:"broker_upgraded_to,omitempty"`
	// ProxyVersion is the version of a Pulsar proxy in front of the broker, or empty.
	ProxyVersion string `json:"proxy_version,omitempty"`
	Runtime      string `json:"runtime"`
	// With names the client and broker versions that the run requested. Empty means the defaults from go.mod and the
	// BROKERFAULT_ settings. A case that always starts the same broker version shows the same result whichever broker
	// version was requested.
	With    string           `json:"with,omitempty"`
	Verdict evidence.Verdict `json:"verdict"`
	AtFault evidence.Blame   `json:"at_fault"`
	// Responsible says how the failing case behaved with other releases, followed by the side at fault if that is still
	// known. It is empty if no other release was compared.
	Responsible string `json:"responsible,omitempty"`
	// NoFault reports whether the case declares that it injects no fault. Reports of earlier versions lack it.
	NoFault bool `json:"no_fault,omitempty"`
	// RecoveryMS is how long the client took to recover. It is nil if the client did not recover, or no time was
	// measured.
	RecoveryMS *int64 `json:"recovery_ms"`
	// BudgetMS is the time allowed for recovery. It is nil if the case never began to wait for recovery.
	BudgetMS *int64 `json:"budget_ms"`
	// Recoveries has the recovery time of each wait, by the wait's label. Reports of earlier versions have none.
	Recoveries map[string]evidence.Recovery `json:"recoveries,omitempty"`
	// KnownBad describes the known bug, if these versions are listed as failing.
	KnownBad string `json:"known_bad,omitempty"`
	// FixedIn is the first release of the client that is known to fix that failure.
	FixedIn string `json:"fixed_in,omitempty"`
	// Helps is the workaround for a listed failure. Reported is the upstream report of an unfixed failure.
	Helps    string `json:"helps,omitempty"`
	Reported string `json:"reported,omitempty"`
	// Sometimes names the wait that fails, if this combination is listed as failing intermittently.
	Sometimes string `json:"sometimes,omitempty"`
	Reason    string `json:"reason,omitempty"`
	// ReasonKind classifies the reason for programs, and FailedWait is the label of the failed wait. Both are empty if
	// testenv did not report them.
	ReasonKind evidence.ReasonKind `json:"reason_kind,omitempty"`
	FailedWait string              `json:"failed_wait,omitempty"`
	// FailedChecks are all failures of the run, in order. Reports of earlier versions have none.
	FailedChecks []evidence.FailedCheck `json:"failed_checks,omitempty"`
	// FailedAt has the file and the line of the first error of an ordinary test, and of each of its subtests that failed.
	FailedAt map[string]string `json:"failed_at,omitempty"`
	// Partial is empty unless a comparison has ended the run after a failure, before its remaining checks.
	Partial Partial `json:"partial,omitempty"`
	// Warnings are the advisory checks that failed.
	Warnings []evidence.FailedCheck `json:"warnings,omitempty"`
	// Omissions are the checks that the run has skipped, and the messages that it has excused.
	Omissions evidence.Omissions `json:"omissions,omitempty"`
	// Traits are the observed behaviors of the client, for a comparison.
	Traits []evidence.Trait `json:"traits,omitempty"`
	// Details explain the verdict.
	Details evidence.Details `json:"details,omitzero"`
	// Replay is the command that reruns a case that failed or warned.
	Replay string `json:"replay,omitempty"`
	// Output is the end of a failed test's output, if the test failed its own assertion.
	Output   string           `json:"output,omitempty"`
	Evidence map[string]int64 `json:"evidence"`
	// SpentMS says where the test's time went: prepare (downloads, images, class
	// archives), queue (other brokers' starts), start, scenario (fault and
	// observation), recovery, cleanup.
	SpentMS map[string]int64 `json:"spent_ms"`
	// Artifacts is the directory of the test's artifacts, or empty.
	Artifacts string `json:"artifacts"`
	// ElapsedMS is how long the test took, the broker's start included; 0 if that is unknown.
	ElapsedMS int64 `json:"elapsed_ms"`
	// Result is the result from go test: pass, fail, skip, or cut off.
	Result string `json:"result"`

	listing listing
	// pairedAs replaces Test when a comparison pairs the cells of base and head. See [Report.PairAcross].
	pairedAs string
	// crashed marks a case that crashed its process. absent marks a placeholder for a case that the base lacks.
	crashed, absent bool
	// missedFault marks a stored run that only warned that its fault had not affected the client, so its pass proves nothing.
	missedFault bool
}

// listing holds the attributes that tests report only when the cases are listed. The combinations are JSON.
type listing struct {
	knownBad, knownGood, knownTrials string
	about                            evidence.About
}

// Accepted reports whether the case did not recover, but go test tolerated that because KnownBad lists the failure as
// an open bug.
func (c Cell) Accepted() bool { return c.Verdict == evidence.NotRecovered && c.Result == skipped }

// Outcome is what a cell means for the run.
type Outcome string

// The outcomes, the worst first.
const (
	Failed        Outcome = "failed"
	Environment           = "environment" // It is untyped, because a control can have this outcome too.
	FailsAsListed Outcome = "fails as listed"
	NotRun        Outcome = "not run"
	Recovered     Outcome = "recovered"
)

// Outcome classifies the cell by its verdict and its go test result.
func (c Cell) Outcome() Outcome {
	switch {
	case c.Accepted():
		return FailsAsListed
	// A claim that holds although it is listed as known-bad fails its test.
	case c.Verdict == evidence.NotRecovered, c.Verdict == evidence.Recovered && c.Result == failed:
		return Failed
	case c.Verdict == evidence.Recovered:
		return Recovered
	case c.Verdict == evidence.NotRun && c.Result != failed:
		return NotRun
	}
	return Environment
}

// IsFaultless reports whether the case injects no fault. The faults of an ordinary test are unknown, so it has none.
func (c Cell) IsFaultless() bool {
	return c.NoFault || c.IsOrdinary() || Entry{ClaimID: c.ClaimID}.IsFeature()
}

// ClientName returns the client's common name.
func (c Cell) ClientName() string { return evidence.LibraryName(c.Client) }

// Version returns the client's version, and for a wrapper the libraries under it.
func (c Cell) Version() string {
	if c.BuiltOn == "" || c.IsOrdinary() {
		return cmp.Or(c.ClientVersion, c.BuiltOn)
	}
	return strings.TrimSpace(strings.TrimPrefix(c.ClientVersion, "unversioned") + " with " + c.BuiltOn)
}

// VersionsOf returns the versions of a module that the run has reported: as its client, or among those that it is built on.
func (c Cell) VersionsOf(module string) (versions []string) {
	for _, built := range append(strings.Split(c.BuiltOn, ", "), c.Client+" "+c.ClientVersion) {
		if version, found := strings.CutPrefix(built, module+" "); found {
			versions = append(versions, version)
		}
	}
	return versions
}

// Claimed reports whether the cell is the result of a conformance suite's claim.
func (c Cell) Claimed() bool { return c.ClaimID != "" && c.Subject != "" }

// TestFailed reports whether go test failed the test.
func (c Cell) TestFailed() bool { return c.Result == failed }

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
// an early report, it derives one from the verdict.
func (c *Cell) Checks() []evidence.FailedCheck {
	if c.IsOrdinary() {
		return c.ordinaryChecks()
	}
	if len(c.FailedChecks) > 0 || !c.Fails() {
		return slices.Concat(c.FailedChecks, c.clientWarnings())
	}
	id := evidence.CheckID(c.FailedWait)
	f := evidence.FailedCheck{
		Check: cmp.Or(id, evidence.ScenarioCheck), Claim: c.FailedWait, Reason: c.Reason,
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
	if c.IsOrdinary() {
		_, hasFailedItself := c.FailedAt[c.Test]
		return hasFailedItself || c.ReasonKind == evidence.Panicked
	}
	failedOutsideChecks := c.Fails() && len(c.FailedChecks) == 0
	return failedOutsideChecks || c.Has(func(f evidence.FailedCheck) bool { return f.Check == evidence.ScenarioCheck })
}

// clientWarnings returns the warnings that are about the client, and not about the case.
func (c *Cell) clientWarnings() []evidence.FailedCheck {
	return seq.Filter(c.Warnings, func(f evidence.FailedCheck) bool {
		return f.Check != evidence.FaultMetCheck && f.Check != evidence.RecoverySeenCheck
	})
}
