package results

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestStallControlCountsOnlyAFailureAfterTheLastFault(t *testing.T) {
	run := func(verdict evidence.Verdict, kind evidence.ReasonKind, faultsEnded int) *Report {
		cell := Cell{Case: "orders/killed", Test: "TestKilled", Client: "bus", Verdict: verdict, ReasonKind: kind, Result: "fail"}
		cell.Details.FaultsEnded = faultsEnded
		if verdict == evidence.Recovered {
			cell.Result = "pass"
		}
		return &Report{Cells: []Cell{cell}}
	}
	green, red := run(evidence.Recovered, "", 2), run(evidence.NotRecovered, evidence.WaitFailed, 2)
	for name, tt := range map[string]struct {
		usual, stalled *Report
		outcome        string
		exit           int
	}{
		"it fails":                 {green, red, DetectsStall, ExitOK},
		"the links see nothing":    {green, run(evidence.Environment, evidence.RecoveryNotSeen, 2), DetectsStall, ExitOK},
		"it still passes":          {green, green, MissesStall, ExitFailed},
		"it fails too early":       {green, run(evidence.NotRecovered, evidence.WaitFailed, 1), NotTold, ExitEnvironment},
		"the broker exits":         {green, run(evidence.Environment, evidence.BrokerExited, 2), NotTold, ExitEnvironment},
		"the control does not run": {green, NewReport(), NotTold, ExitEnvironment},
		"nothing runs":             {NewReport(), NewReport(), NotTold, ExitEnvironment},
		"it always fails":          {red, NewReport(), NotApplicable, ExitNothingRan},
		"it ends during its fault": {run(evidence.Recovered, "", 0), NewReport(), NotApplicable, ExitNothingRan},
	} {
		c := StallControl("orders/killed", tt.usual, tt.stalled)
		assert.Equal(t, tt.outcome, c.Outcome, name)
		assert.Equal(t, tt.exit, Controls{c}.ExitCode(), name)
		assert.Equal(t, tt.usual == green, len(LockOutsAfter(tt.usual)) > 0, name)
	}
}
