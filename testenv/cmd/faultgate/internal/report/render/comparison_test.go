package render

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The upgrade is allowed although a claim fails, so the output must explain the failure.
func TestClaimThatFailsWithBothIsExplainedUnlessItIsListed(t *testing.T) {
	fails := results.Cell{Case: "orders/late", Verdict: evidence.NotRecovered, Result: failed, ReasonKind: evidence.WaitFailed, FailedWait: "it sends", Reason: "it sends: not within 5s"}
	both := results.NewReport()
	both.Cells = []results.Cell{fails, {Case: "orders/other", Test: "Other", Verdict: evidence.Recovered}}
	c := gate.Compare("base", "head", both, both)
	const why = "orders/late: failing on both sides: the remaining checks did not run: it sends: not within 5s\n"
	require.Equal(t, results.ExitOK, c.ExitCode())
	require.Contains(t, ComparisonText(c), why)
	require.Contains(t, ComparisonMarkdown(c), why)

	both.Cells[0].Result = skipped
	require.NotContains(t, ComparisonText(gate.Compare("base", "head", both, both)), "not within 5s")
}

func TestInterruptedBaseIsNotExplainedByTheFailureOfTheHead(t *testing.T) {
	b, h := results.NewReport(), results.NewReport()
	b.Interrupted = true
	b.Cells = []results.Cell{{Case: "orders/one", Verdict: evidence.Environment, Reason: "the test did not end"}}
	h.Cells = []results.Cell{{Case: "orders/one", Verdict: evidence.NotRecovered, Result: skipped, Reason: "it stays silent"}}
	for _, text := range []string{ComparisonText(gate.Decide(gate.Results{Base: b, Head: h}, gate.Policy{Base: "old", Head: "new", Quick: true})), ComparisonMarkdown(gate.Decide(gate.Results{Base: b, Head: h}, gate.Policy{Base: "old", Head: "new", Quick: true}))} {
		require.Contains(t, text, "orders/one: inconclusive: the test did not end\n")
		require.NotContains(t, text, "silent")
		require.NotContains(t, text, "no verdict:", "the interrupt is of no single test")
		require.Contains(t, text, "the comparison was interrupted, so the results are incomplete")
	}
}

// upgrade compares 100 cases of five runs each. The head loses data in the first runs of the first cases;
// failing is the number of those cases, and runs is the number of those runs.
func upgrade(failing, runs int) *gate.Comparison {
	b, h := results.NewReport(), results.NewReport()
	for i := range 100 {
		for run := range 5 {
			name := fmt.Sprintf("p/claim-%02d/bus", i)
			c := results.Cell{Case: name, Test: name, Verdict: evidence.Recovered, Traits: []evidence.Trait{{Name: "Produce acks", Value: "-1"}}}
			b.Cells = append(b.Cells, c)
			c.Traits = []evidence.Trait{{Name: "Produce acks", Value: "1"}}
			if i < failing && run < runs {
				c.Verdict, c.Reason, c.Replay = evidence.NotRecovered, "5 records are lost", "faultgate run -case "+name
				c.FailedChecks = []evidence.FailedCheck{{Check: "topic/no-loss", Symptom: evidence.Loss, Reason: c.Reason}}
			}
			h.Cells = append(h.Cells, c)
		}
	}
	return gate.Compare("old", "new", b, h)
}

func TestLargeComparisonFitsAScreenWithEachCauseOnce(t *testing.T) {
	c := upgrade(30, 5)
	c.Adds = slices.Repeat([]gate.KnownBug{{Product: "bus", Title: "`Close` hangs", Impact: "stall"}}, 20)
	c.Limit = &gate.TimeLimit{WithinMS: 300_000, Stages: []gate.Stage{{Name: "core", Cases: 100, Ran: 100}, {Name: "episodes", Cases: 1}}}
	for _, text := range []string{ComparisonText(c), ComparisonMarkdown(c)} {
		require.Less(t, strings.Count(text, "\n"), 30, text)
		require.Equal(t, 1, strings.Count(text, "replay:"), text)
		require.Equal(t, 1, strings.Count(text, "Produce acks: 1, was -1"), text)
		require.Regexp(t, `(?s)block: .*known bugs that this adds.*Close hangs.*and 16 more.*regressed.*what changes for you.*left out: episodes.*30 regressed`, text)
	}
	require.True(t, strings.HasSuffix(ComparisonText(c), "\nblock: 30 regressed, 70 unchanged\n"), "the end of a log is read first")
}

func TestLargeComparisonNamesEachFixedCase(t *testing.T) {
	base, head := results.NewReport(), results.NewReport()
	for i := range 2 * maxRows {
		cell := results.Cell{Case: fmt.Sprintf("orders/case-%03d", i), Test: fmt.Sprint("Test", i), Verdict: evidence.Recovered}
		head.Cells = append(head.Cells, cell)
		if i < maxRows {
			cell.Verdict = evidence.NotRecovered
			cell.ReasonKind = evidence.WaitFailed
		}
		base.Cells = append(base.Cells, cell)
	}
	c := gate.Compare("base", "head", base, head)
	for _, text := range []string{ComparisonText(c), ComparisonMarkdown(c)} {
		for i, cell := range base.Cells {
			require.Equal(t, i < maxRows, strings.Contains(text, cell.Case), "%s in:\n%s", cell.Case, text)
		}
	}
}

func TestFailureThatWasSeenOnceIsShownWithItsEvidence(t *testing.T) {
	require.Regexp(t, `(?s)^undecided: .*p/claim-00/bus: seen once: lost: .*replay: .*head 1 of 5`, ComparisonText(upgrade(1, 1)))
}

func TestLongScheduleHasAShortID(t *testing.T) {
	ch := gate.Change{Kind: gate.Regressed, Case: "p/explore/bus/producer" + strings.Repeat("_2ms.close", 30)}
	require.Regexp(t, `^p/explore/bus/producer-[0-9a-f]{6}: regressed$`, ExplainChange(ch).Name)
}

func TestCaseThatNeitherSideCanRunHasItsReason(t *testing.T) {
	both := results.NewReport()
	both.Cells = []results.Cell{
		{Case: "orders/disk-full", Test: "Full", Verdict: evidence.NotRun, ReasonKind: evidence.Skipped, Result: skipped, Reason: "it needs containers"},
		{Case: "orders/other", Test: "Other", Verdict: evidence.Recovered},
	}
	require.Contains(t, ComparisonText(gate.Compare("base", "head", both, both)), "orders/disk-full: not run: it needs containers\n")
}
