package controls

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestProbeCountsEachRunByItself(t *testing.T) {
	p := Probe{Entry: results.Entry{Case: "p/a"}, At: results.Combination{Client: "v1.2.0", Fails: "it sends", Open: "no release"}}
	passes := results.Cell{Case: "p/a", ClientVersion: "v1.2.0", Verdict: evidence.Recovered, Result: "pass"}
	failsIn := func(wait string) results.Cell {
		cell := passes
		cell.Verdict = evidence.NotRecovered
		cell.ReasonKind = evidence.WaitFailed
		cell.FailedWait = wait
		cell.Result = "fail"
		return cell
	}
	tally := func(cells ...results.Cell) Tally { return p.tally(&results.Report{Cells: cells}) }
	assert.Equal(t, Tally{Shown: 1, Passed: 2}, tally(passes, failsIn("it sends"), passes, results.Cell{Case: "p/b"}))
	assert.Equal(t, results.NotAsListed, tally(failsIn("it receives")).Other.Outcome)
	assert.Equal(t, results.Environment, tally().Other.Outcome)
	passes.ClientVersion = "v1.1.0"
	assert.Zero(t, tally(passes).Passed, "a pass with another version")
}
