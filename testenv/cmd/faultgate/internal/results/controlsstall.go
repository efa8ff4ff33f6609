package results

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// The outcomes of the control in which the client never gets its broker back, besides [NotTold].
const (
	DetectsStall  = "detects a stall"
	MissesStall   = "cannot detect a stall"
	NotApplicable = "does not apply"
)

// WithoutBroker describes the run of that control.
const WithoutBroker = "no broker after the last fault"

const missesStall = "the case passes although its client never gets the broker back; after the last fault, add a wait that " +
	"needs the broker's response, such as Recovers with a synchronous send, or RequireHandled of a numbered topic"

// LockOutsAfter returns the tests of a run to which the control applies.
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

// withoutControl returns an outcome if the usual run of a test rules out its control.
func (c *Cell) withoutControl() (outcome, reason string) {
	switch {
	case c.Verdict == evidence.NotRun:
		return NotApplicable, "the case did not run: " + c.Reason
	case !c.HasVerdict():
		return NotTold, c.Reason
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

// StallControl judges a case by its usual run and by the one without its broker. Its weakest test decides.
func StallControl(name string, usual, stalled *Report) Control {
	worstFirst := []string{MissesStall, NotTold, DetectsStall, NotApplicable, ""}
	c := Control{Case: name, Bad: true, Stall: true}
	for _, cell := range seq.Filter(usual.Cells, func(cell Cell) bool { return cell.Case == name }) {
		outcome, reason := cell.withoutControl()
		if outcome == "" {
			outcome, reason = judgeStalled(cell, stalled)
		}
		if slices.Index(worstFirst, outcome) < slices.Index(worstFirst, c.Outcome) {
			c.Outcome, c.Reason = outcome, reason
		}
	}
	if c.Outcome == "" {
		c.Judge(usual) // It says why no test ran.
	}
	return c
}

func judgeStalled(usual Cell, stalled *Report) (outcome, reason string) {
	outcome, reason = NotTold, "the control did not run"
	for _, cell := range stalled.Cells {
		switch {
		case cell.Case != usual.Case || cell.Test != usual.Test:
		case !cell.HasVerdict() && cell.ReasonKind != evidence.RecoveryNotSeen:
			return NotTold, cell.Reason
		case cell.Details.FaultsEnded < usual.Details.FaultsEnded:
			return NotTold, "the control ended before the last fault: " + cmp.Or(cell.Reason, "it had fewer faults than the first run")
		case cell.Holds():
			return MissesStall, missesStall
		default:
			outcome, reason = DetectsStall, cell.Reason
		}
	}
	return outcome, reason
}
