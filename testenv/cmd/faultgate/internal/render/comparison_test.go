package render

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// An upgrade is allowed although a claim fails, so the output has to say why it does.
func TestClaimThatFailsWithBothIsExplainedUnlessItIsListed(t *testing.T) {
	fails := gate.Cell{Case: "orders/late", Verdict: evidence.NotRecovered, Result: failed, ReasonKind: evidence.WaitFailed, FailedWait: "it sends", Reason: "it sends: not within 5s"}
	both := gate.NewReport()
	both.Cells = []gate.Cell{fails, {Case: "orders/other", Test: "Other", Verdict: evidence.Recovered}}
	c := gate.Compare("base", "head", both, both)
	const why = "orders/late: failing on both sides: the remaining checks did not run: it sends: not within 5s\n"
	require.Equal(t, gate.ExitOK, c.ExitCode())
	require.Contains(t, ComparisonText(c), why)
	require.Contains(t, ComparisonMarkdown(c), why)

	both.Cells[0].Result = skipped
	require.NotContains(t, ComparisonText(gate.Compare("base", "head", both, both)), "not within 5s")
}

func TestInterruptedBaseIsNotExplainedByTheFailureOfTheHead(t *testing.T) {
	b, h := gate.NewReport(), gate.NewReport()
	b.Interrupted = true
	b.Cells = []gate.Cell{{Case: "orders/one", Verdict: evidence.Environment, Reason: "the test did not end"}}
	h.Cells = []gate.Cell{{Case: "orders/one", Verdict: evidence.NotRecovered, Result: skipped, Reason: "it stays silent"}}
	for _, text := range []string{ComparisonText(gate.CompareFailures("old", "new", b, h)), ComparisonMarkdown(gate.CompareFailures("old", "new", b, h))} {
		require.Contains(t, text, "orders/one: environment: the test did not end\n")
		require.NotContains(t, text, "silent")
		require.NotContains(t, text, "no verdict:", "the interrupt is of no single test")
		require.Contains(t, text, "the comparison was interrupted, so this is not all")
	}
}

// Of a test that is run several times the worst counts, whichever came last.
func TestOneFailureOfARepeatedTestIsARegression(t *testing.T) {
	report := func(verdicts ...evidence.Verdict) *gate.Report {
		r := gate.NewReport()
		for _, v := range verdicts {
			r.Cells = append(r.Cells, gate.Cell{Case: "p/c", Package: "p", Test: "T", Verdict: v})
		}
		return r
	}
	good := report(evidence.Recovered, evidence.Recovered)
	for _, head := range []*gate.Report{
		report(evidence.NotRecovered, evidence.Recovered), report(evidence.Recovered, evidence.NotRecovered),
		report(evidence.Environment, evidence.NotRecovered),
	} {
		c := gate.Compare("base", "head", good, head)
		require.Equal(t, gate.ExitFailed, c.ExitCode())
		require.Contains(t, ComparisonText(c), "recovered, 2 of 2 runs")
		require.Contains(t, ComparisonText(c), "not recovered, 1 of 2 runs")
	}
	require.Equal(t, gate.ExitEnvironment, gate.Compare("base", "head", good, report(evidence.Recovered, evidence.Environment, evidence.Recovered)).ExitCode())
	require.Equal(t, gate.ExitOK, gate.Compare("base", "head", good, good).ExitCode())
}
