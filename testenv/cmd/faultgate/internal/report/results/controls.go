package results

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Combination is an entry of a case's KnownBad or KnownGood.
type Combination = evidence.Combination

// Control is a combination of versions from a case's KnownBad or KnownGood, with the result of running the case with
// it.
type Control struct {
	Case string      `json:"case"`
	At   Combination `json:"at"`
	// Bad reports whether the case is listed as failing with these versions.
	Bad bool `json:"bad"`
	// Stall marks a control that runs the case with a client that never gets its broker back. Its At is empty, unless
	// the case fails with the default versions and was run with known-good ones.
	Stall bool `json:"stall,omitempty"`
	// Outcome is "as listed", "not as listed", "environment", or an outcome of [StallControl].
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"`
	// Seen is the cell that showed the listed failure; nil if none did.
	Seen *Cell `json:"-"`
}

// Label returns the outcome as people read it.
func (c Control) Label() string { return evidence.Verdict(c.Outcome).String() }

// The outcomes of a control, besides [Environment].
const (
	AsListed    = "as listed"
	NotAsListed = "not as listed"
)

// Judge compares a report with the control's KnownBad or KnownGood entry, and sets Outcome and Reason.
func (c *Control) Judge(r *Report) {
	cells := seq.Filter(r.Cells, func(cell Cell) bool {
		return cell.Case == c.Case && c.At.OnBroker(cell.BrokerVersion) && c.At.Tested(cell.ClientVersion)
	})
	// A flaky failure may be absent from a run that has another listed one.
	bad := slices.IndexFunc(cells, func(cell Cell) bool {
		return cell.Verdict == evidence.NotRecovered && (!c.Bad || !c.At.Sometimes || !cell.Accepted())
	})
	listed := slices.IndexFunc(cells, c.shows)
	heldButFailed := slices.IndexFunc(cells, func(cell Cell) bool { return cell.Verdict == evidence.Recovered && !cell.Holds() })
	noVerdict := slices.IndexFunc(cells, func(cell Cell) bool { return !cell.HasVerdict() })
	switch {
	case len(cells) == 0:
		c.Outcome = Environment
		c.Reason = "no test of the case ran with these versions"
		if len(r.Environment) > 0 {
			c.Reason = strings.TrimSpace(r.Environment[0].Output)
		}
	case c.Bad && listed >= 0:
		c.Outcome = AsListed
		c.Reason = cells[listed].Reason
		c.Seen = &cells[listed]
	case c.Bad && bad >= 0:
		c.Outcome = NotAsListed
		c.Reason = "it fails, but not as listed: " + cells[bad].Reason
	case bad >= 0:
		c.Outcome = NotAsListed
		c.Reason = "listed as holding, but: " + cells[bad].Reason
	case heldButFailed >= 0:
		c.Outcome = NotAsListed
		c.Reason = "the claim held, but the test failed: " + cells[heldButFailed].Reason
	case noVerdict >= 0:
		c.Outcome = Environment
		c.Reason = cells[noVerdict].Reason
	case c.Bad && c.At.Sometimes:
		c.Outcome = AsListed // An intermittent failure need not appear in this run.
	case c.Bad:
		c.Outcome = NotAsListed
		c.Reason = "listed as failing, but it holds: the check or the entry is wrong"
	default:
		c.Outcome = AsListed
	}
}

// shows reports whether the cell failed as listed. A panic or a failed assertion suggests a bug in the test, so it
// counts only if the listing names a matching check or symptom.
func (c *Control) shows(cell Cell) bool {
	switch {
	case cell.Verdict != evidence.NotRecovered:
		return false
	case c.At.Open != "" && !cell.Accepted():
		return false
	case c.At.NamesCheck(), c.At.Symptom != "":
		return cell.Has(c.At.Describes)
	}
	return cell.ReasonKind != evidence.Asserted && cell.ReasonKind != evidence.Panicked
}

// Controls is a list of judged controls.
type Controls []Control

// ExitCode returns 1 if a control is not as listed or misses a stall, 3 if one has no verdict, 4 if none applies, and
// otherwise 0.
func (all Controls) ExitCode() int {
	has := func(outcome string) bool {
		return slices.ContainsFunc(all, func(c Control) bool { return c.Outcome == outcome })
	}
	switch {
	case has(NotAsListed), has(MissesStall):
		return ExitFailed
	case has(Environment):
		return ExitEnvironment
	case !has(AsListed) && !has(DetectsStall):
		return ExitNothingRan
	}
	return ExitOK
}

// Listed returns "failing" for a known-bad combination, and otherwise "holding".
func (c Control) Listed() string {
	if c.Bad {
		return "failing"
	}
	return "holding"
}

// Where describes what the control runs with.
func (c Control) Where() string {
	switch {
	case !c.Stall:
		return c.At.String()
	case c.At == Combination{}:
		return WithoutBroker
	}
	return WithoutBroker + ", with " + c.At.String()
}

// Passed reports whether the case has behaved as it should.
func (c Control) Passed() bool { return c.Outcome == AsListed || c.Outcome == DetectsStall }

// Title returns a headline that counts the passed controls.
func (all Controls) Title() string {
	var parts []string
	count := func(stall bool, what string) {
		some := seq.Filter(all, func(c Control) bool { return c.Stall == stall && c.Outcome != NotApplicable })
		if len(some) > 0 {
			parts = append(parts, fmt.Sprintf("%d of %d %s", len(seq.Filter(some, Control.Passed)), len(some), what))
		}
	}
	count(false, "combinations are as listed")
	count(true, "cases detect a stall")
	return cmp.Or(strings.Join(parts, ", and "), "no control applies")
}

// The outcomes of the control in which the client never gets its broker back, besides [Environment].
const (
	DetectsStall  = "detects a stall"
	MissesStall   = "cannot detect a stall"
	NotApplicable = "does not apply"
)

// WithoutBroker describes the run of a control with [Control.Stall].
const WithoutBroker = "no broker after the last fault"

const missesStall = "the case passes although its client never gets the broker back; after the last fault, add a wait that " +
	"needs the broker's response, such as Recovers with a synchronous send, or RequireHandled of a numbered topic"

// LockOutsAfter takes the report of a normal run, and returns for each eligible test the number of faults after which
// [StallControl]'s run keeps the broker unreachable.
func LockOutsAfter(usual *Report) evidence.LockOuts {
	all := evidence.LockOuts{}
	for _, cell := range usual.Cells {
		if outcome, _ := cell.withoutControl(); outcome != "" {
			continue
		}
		if all[cell.Case] == nil {
			all[cell.Case] = map[string]int{}
		}
		all[cell.Case][cell.Test] = cell.Details.FaultsEnded
	}
	return all
}

// withoutControl returns the outcome and the reason if this normal run makes a test ineligible for the stall control.
// Otherwise both are empty.
func (c *Cell) withoutControl() (outcome, reason string) {
	switch {
	case c.Verdict == evidence.NotRun:
		return NotApplicable, "the case did not run: " + c.Reason
	case !c.HasVerdict():
		return Environment, c.Reason
	case !c.Holds():
		return NotApplicable, "the case fails even with its broker: " + c.Reason
	case c.NoFault:
		return NotApplicable, "the case has no fault"
	case c.Client == "":
		return NotApplicable, "the case has no client under test"
	case c.Details.FaultsEnded == 0:
		return NotApplicable, "the case ends during its fault, so it requires no recovery, or its version of testenv lacks this control"
	}
	return "", ""
}

// StallControl judges whether a case detects a stall, from its normal run and a run in which the client never gets its
// broker back. The test with the worst outcome decides.
func StallControl(name string, usual, stalled *Report) Control {
	worstFirst := []string{MissesStall, Environment, DetectsStall, NotApplicable, ""}
	c := Control{Case: name, Bad: true, Stall: true}
	for _, cell := range seq.Filter(usual.Cells, func(cell Cell) bool { return cell.Case == name }) {
		outcome, reason := cell.withoutControl()
		if outcome == "" {
			outcome, reason = judgeStalled(cell, stalled)
		}
		if slices.Index(worstFirst, outcome) < slices.Index(worstFirst, c.Outcome) {
			c.Outcome = outcome
			c.Reason = reason
		}
	}
	if c.Outcome == "" {
		c.Judge(usual) // Judge sets the reason why no test ran.
	}
	return c
}

func judgeStalled(usual Cell, stalled *Report) (outcome, reason string) {
	outcome = Environment
	reason = "the control did not run"
	for _, cell := range stalled.Cells {
		switch {
		case cell.Case != usual.Case || cell.Test != usual.Test:
		case !cell.HasVerdict() && cell.ReasonKind != evidence.RecoveryNotSeen:
			return Environment, cell.Reason
		case cell.Details.FaultsEnded < usual.Details.FaultsEnded:
			return Environment, "the control ended before the last fault: " + cmp.Or(cell.Reason, "it had fewer faults than the first run")
		case cell.Holds():
			return MissesStall, missesStall
		default:
			outcome = DetectsStall
			reason = cell.Reason
		}
	}
	return outcome, reason
}
