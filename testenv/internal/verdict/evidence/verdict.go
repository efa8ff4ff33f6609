package evidence

import "strings"

// Verdict is the outcome of a case.
type Verdict string

// The four verdicts.
const (
	Recovered    Verdict = "recovered"
	NotRecovered Verdict = "not recovered"
	Environment  Verdict = "environment"
	NotRun       Verdict = "not run"
)

// Inconclusive is what people read in place of [Environment], which reports and histories store.
const Inconclusive = "inconclusive"

// String returns the word that people read.
func (v Verdict) String() string {
	if v == Environment {
		return Inconclusive
	}
	return string(v)
}

// Blame names who is at fault for a case that did not recover.
type Blame string

// The client or the broker is blamed only on direct evidence, by the rules of package verdict. Unknown means that there
// is no such evidence.
const (
	Client  Blame = "client"
	Broker  Blame = "broker"
	Unknown Blame = "unknown"
)

// ReasonKind classifies the reason of a verdict for programs. The reason itself is a text for
// people, whose wording may change.
type ReasonKind string

// The kinds of reasons.
const (
	// WaitFailed is a wait that did not succeed; its claim is reported separately.
	WaitFailed ReasonKind = "wait-failed"
	// Asserted and Panicked are failures of the test's own code; the test's output has the
	// message.
	Asserted ReasonKind = "assertion"
	Panicked ReasonKind = "panic"
	// HoldsThoughListed is a claim that holds for a combination that is listed as known-bad.
	HoldsThoughListed ReasonKind = "known-bad-holds"
	// Skipped is a test that did not run, or not to its end.
	Skipped ReasonKind = "skipped"
	// BadScenario is a test with a mistake in its code, so that it would prove nothing.
	BadScenario ReasonKind = "bad-scenario"
	// BadSettings are invalid settings.
	BadSettings ReasonKind = "bad-settings"
	// NotStarted is a broker that did not start, FaultFailed a fault that did not take effect
	// or was not healed.
	NotStarted  ReasonKind = "broker-not-started"
	FaultFailed ReasonKind = "fault-failed"
	// FaultNotMet is a fault that took effect, but not on the client under test.
	FaultNotMet ReasonKind = "fault-not-met"
	// RecoveryNotSeen is a case whose waits have passed, although its client was not seen to work after the fault.
	RecoveryNotSeen ReasonKind = "recovery-not-seen"
	// CheckSkipped is a case that could not run one of its checks, and has not declared that with Env.MaySkip.
	CheckSkipped ReasonKind = "check-skipped"
	// ProofFailed means that the probe that verifies a fault could not run, so it is unknown whether the fault took
	// effect.
	ProofFailed ReasonKind = "proof-failed"
	// HarnessFailed is a failure of the reference client on a broker that works.
	HarnessFailed ReasonKind = "harness-failed"
	// BeforeFault is a failure before any fault was injected.
	BeforeFault ReasonKind = "before-fault"
	// BrokerExited is a broker that exited unexpectedly.
	BrokerExited ReasonKind = "broker-exited"
	// DependencyDown is a server behind a link that was down although no fault had stopped it.
	DependencyDown ReasonKind = "dependency-down"
	// DiskFull is a disk of this machine, or of its container engine, that was full.
	DiskFull ReasonKind = "disk-full"
	// OutOfTime is the end of go test's own -timeout.
	OutOfTime ReasonKind = "out-of-time"
	// NoVerdict is a test that reported no verdict: it did not run, or its process ended.
	NoVerdict ReasonKind = "no-verdict"
)

// FailsAt reports whether a failure matches the Fails field of a known-bad entry. It matches if fails equals wait, the
// text of the failed wait, or if reason begins with fails and a colon.
func FailsAt(fails, wait, reason string) bool {
	return wait != "" && wait == fails || strings.HasPrefix(reason, fails+": ")
}

// Recovery is the time that a wait took after a fault, and its limit.
type Recovery struct {
	MS       int64 `json:"ms"`
	BudgetMS int64 `json:"budget_ms"`
}
