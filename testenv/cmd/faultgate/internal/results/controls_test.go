package results

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestOnlyTheListedFailureIsAsListed(t *testing.T) {
	fails := func(wait, result string) Cell {
		return Cell{Case: "p/c", Verdict: evidence.NotRecovered, ReasonKind: evidence.WaitFailed, FailedWait: wait, Reason: "reworded", Result: result}
	}
	of := func(kind evidence.ReasonKind) Cell {
		return Cell{Case: "p/c", Verdict: evidence.NotRecovered, ReasonKind: kind, Result: failed}
	}
	// Of a testenv that names no wait, and whose texts begin with its claim.
	older := func(reason string) Cell {
		return Cell{Case: "p/c", Verdict: evidence.NotRecovered, Reason: reason, Result: failed}
	}
	for name, test := range map[string]struct {
		at   Combination
		cell Cell
		want string
	}{
		"the listed wait fails":                       {Combination{Fails: "it sends"}, fails("it sends", failed), AsListed},
		"another wait fails":                          {Combination{Fails: "it sends"}, fails("it receives", failed), NotAsListed},
		"any wait fails where none is named":          {Combination{}, fails("it sends", failed), AsListed},
		"an assertion fails":                          {Combination{}, of(evidence.Asserted), NotAsListed},
		"it panics":                                   {Combination{}, of(evidence.Panicked), NotAsListed},
		"the listed wait fails, reported in words":    {Combination{Fails: "it sends"}, older("it sends: not within 5s"), AsListed},
		"another wait fails, reported in words":       {Combination{Fails: "it sends"}, older("it receives: not within 5s"), NotAsListed},
		"an open one is accepted":                     {Combination{Fails: "it sends", Open: "no release"}, fails("it sends", skipped), AsListed},
		"an open one fails elsewhere":                 {Combination{Fails: "it sends", Open: "no release"}, fails("it receives", failed), NotAsListed},
		"one that fails at times held":                {Combination{Fails: "it sends", Sometimes: true}, Cell{Case: "p/c", Verdict: evidence.Recovered}, AsListed},
		"only another listed one fails":               {Combination{Fails: "it sends", Sometimes: true, Open: "no release"}, fails("it receives", skipped), AsListed},
		"an unlisted one fails in its place":          {Combination{Fails: "it sends", Sometimes: true, Open: "no release"}, fails("it receives", failed), NotAsListed},
		"it holds":                                    {Combination{}, Cell{Case: "p/c", Verdict: evidence.Recovered}, NotAsListed},
		"the environment keeps it from being reached": {Combination{}, Cell{Case: "p/c", Verdict: evidence.Environment}, NotTold},
	} {
		t.Run(name, func(t *testing.T) {
			r := NewReport()
			r.Cells = append(r.Cells, test.cell)
			c := Control{Case: "p/c", At: test.at, Bad: true}
			c.Judge(r)
			require.Equal(t, test.want, c.Outcome, c.Reason)
		})
	}
}
