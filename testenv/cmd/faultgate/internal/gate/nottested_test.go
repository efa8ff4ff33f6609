package gate

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestCaseThatTestsNothingIsNamedAndNoGroundToAllow(t *testing.T) {
	early := func(kind evidence.ReasonKind, reason string) results.Cell {
		return results.Cell{Case: "orders/one", Verdict: evidence.Environment, ReasonKind: kind, Reason: reason}
	}
	type cell = results.Cell
	timeout := early(evidence.BeforeFault, "no send to orders-x1 in 10.2s")
	unapplied, down := early(evidence.FaultFailed, "apply"), early(evidence.NotStarted, "no Java")
	unhealed := early(evidence.FaultFailed, "heal")
	unhealed.Details = runOfLetter('f').Details
	for name, test := range map[string]struct {
		base, head cell
		// other is a further case, which passes.
		other    cell
		decision string
		named    bool
	}{
		"the same wait":             {timeout, early(evidence.BeforeFault, "no send to orders-y2 in 10.4s"), cell{}, "allow", true},
		"the same fault":            {unapplied, unapplied, cell{}, "allow", true},
		"another wait":              {timeout, early(evidence.BeforeFault, "no record"), cell{}, "undecided", false},
		"another kind":              {unapplied, early(evidence.Asserted, "apply"), cell{}, "undecided", false},
		"no broker":                 {down, down, cell{}, "undecided", false},
		"a fault that stays":        {unhealed, unhealed, cell{}, "undecided", false},
		"only another broker works": {timeout, timeout, cell{Broker: "pulsar"}, "undecided", false},
		"no other fault":            {timeout, timeout, cell{NoFault: true}, "undecided", true},
	} {
		test.other.Case, test.other.Test = "orders/other", "TestOther"
		test.other.Verdict = evidence.Recovered
		side := func(c cell) *results.Report { return &results.Report{Cells: []cell{c, c, test.other}} }
		c := Compare("old", "new", side(test.base), side(test.head))
		require.Equal(t, test.decision, c.Decision(), name)
		require.Equal(t, test.named, strings.HasPrefix(strings.Join(c.Remarks(), ""), "not tested: orders/one: "), name)
		if test.named {
			require.Empty(t, c.Needs.Repeats, name)
		}
	}
}
