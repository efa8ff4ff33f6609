package gate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestChangeIsJudgedByMoreThanItsVerdicts(t *testing.T) {
	recovered := results.Cell{Verdict: evidence.Recovered, Result: "pass"}
	broke := results.Cell{Verdict: evidence.Recovered, Result: "fail"}
	listed := results.Cell{Verdict: evidence.Recovered, Result: "fail", ReasonKind: evidence.HoldsThoughListed}
	fails := func(kind evidence.ReasonKind, wait string) results.Cell {
		return results.Cell{Verdict: evidence.NotRecovered, Result: "fail", ReasonKind: kind, FailedWait: wait}
	}
	sends, reads := fails(evidence.WaitFailed, "it sends"), fails(evidence.WaitFailed, "it reads")
	asserted, asListed := fails(evidence.Asserted, ""), reads
	asListed.Result = "skip"
	untold, leftOut := results.Cell{Verdict: evidence.Environment}, results.Cell{Verdict: evidence.NotRun, Result: "skip"}
	early := results.Cell{Verdict: evidence.Environment, Result: "fail", ReasonKind: evidence.BeforeFault}
	// These runs are listed as flaky: one passed and one failed.
	holdsNow, failsNow := recovered, asListed
	holdsNow.Sometimes, failsNow.Sometimes = "it reads", "it reads"
	for name, test := range map[string]struct {
		base, head []results.Cell
		want       Kind
	}{
		"the test fails behind its verdict":         {[]results.Cell{recovered}, []results.Cell{broke}, Unconfirmed},
		"it holds though listed":                    {[]results.Cell{recovered}, []results.Cell{listed}, Unchanged},
		"both fail in one wait":                     {[]results.Cell{sends}, []results.Cell{sends}, Unchanged},
		"both fail, in other waits":                 {[]results.Cell{sends}, []results.Cell{reads}, Environment},
		"both fail, the new one as listed":          {[]results.Cell{sends}, []results.Cell{asListed}, Unchanged},
		"the new one also fails otherwise":          {[]results.Cell{sends}, []results.Cell{asListed, fails(evidence.WaitFailed, "it commits")}, Environment},
		"only the new one fails, as listed":         {[]results.Cell{recovered}, []results.Cell{asListed}, Unconfirmed},
		"the test's own code fails, then the wait":  {[]results.Cell{asserted}, []results.Cell{sends}, Environment},
		"the test's own code fails with both":       {[]results.Cell{asserted}, []results.Cell{asserted}, Environment},
		"it failed at times, and always does now":   {[]results.Cell{recovered, sends, recovered}, []results.Cell{sends, sends, sends}, Unconfirmed},
		"it held once by chance, and fails always":  {[]results.Cell{sends, recovered, sends}, []results.Cell{sends, sends, sends}, Unchanged},
		"it never held, for want of verdicts":       {[]results.Cell{sends, untold, untold}, []results.Cell{sends, sends, sends}, Unchanged},
		"the new one fails before the fault, once":  {[]results.Cell{recovered}, []results.Cell{early}, Environment},
		"the new one fails before it each time":     {[]results.Cell{recovered, recovered}, []results.Cell{early, early}, Regressed},
		"the old one did":                           {[]results.Cell{early, early}, []results.Cell{recovered, recovered}, Fixed},
		"both do":                                   {[]results.Cell{early, early}, []results.Cell{early, early}, Environment},
		"the new one came to the fault once":        {[]results.Cell{recovered, recovered}, []results.Cell{early, recovered}, Environment},
		"it fails at times with both":               {[]results.Cell{recovered, sends}, []results.Cell{sends, recovered}, Unchanged},
		"it is listed so, and held with the old":    {[]results.Cell{holdsNow}, []results.Cell{reads}, Unchanged},
		"it is listed so, and held with the new":    {[]results.Cell{failsNow}, []results.Cell{recovered}, Unchanged},
		"it is listed so for the new, which held":   {[]results.Cell{reads}, []results.Cell{holdsNow}, Unchanged},
		"it is listed so for the new, which fails":  {[]results.Cell{recovered}, []results.Cell{failsNow}, Unconfirmed},
		"it is listed so, but fails otherwise now":  {[]results.Cell{holdsNow}, []results.Cell{reads, sends}, Unconfirmed},
		"it is listed so, and a run has no verdict": {[]results.Cell{holdsNow}, []results.Cell{reads, untold}, Unchanged},
		"neither can run here":                      {[]results.Cell{leftOut}, []results.Cell{leftOut}, NotRun},
		"the new one cannot do it":                  {[]results.Cell{recovered}, []results.Cell{leftOut}, Environment},
		"the old one could not do it":               {[]results.Cell{leftOut}, []results.Cell{recovered}, Holds},
		"it is listed so, and fails more often":     {[]results.Cell{holdsNow, failsNow}, []results.Cell{reads, reads}, Unchanged},
	} {
		b, h := results.NewReport(), results.NewReport()
		b.Cells, h.Cells = test.base, test.head
		require.Equal(t, test.want, Compare("base", "head", b, h).Changes[0].Kind, name)
	}
}

func TestCaseThatCannotRunHereDoesNotDecide(t *testing.T) {
	holds, leftOut := results.Cell{Case: "p/a", Test: "A", Verdict: evidence.Recovered}, results.Cell{Case: "p/disk", Test: "D", Verdict: evidence.NotRun, Result: "skip"}
	both := results.NewReport()
	both.Cells = []results.Cell{leftOut}
	require.Equal(t, results.ExitNothingRan, Compare("base", "head", both, both).ExitCode())
	both.Cells = append(both.Cells, holds)
	c := Compare("base", "head", both, both)
	require.Equal(t, results.ExitOK, c.ExitCode())
	require.Equal(t, "1 unchanged, 1 not run", c.Closing())
}

func TestOneFailureBeforeTheFaultSaysHowToBeSure(t *testing.T) {
	base, head := results.NewReport(), results.NewReport()
	base.Cells = []results.Cell{{Case: "p/a", Verdict: evidence.Recovered, Result: "pass"}}
	head.Cells = []results.Cell{{Case: "p/a", Verdict: evidence.Environment, ReasonKind: evidence.BeforeFault, Result: "fail"}}
	require.Contains(t, Compare("base", "head", base, head).Closing(),
		"1 inconclusive; one version failed before any fault, and the other recovered: ")
	head.Cells[0].ReasonKind = evidence.NoVerdict
	require.Equal(t, "1 inconclusive", Compare("base", "head", base, head).Closing())
}

func TestSlowerInOneRunMayBeChance(t *testing.T) {
	report := func(ms int64, runs int) *results.Report {
		r := results.NewReport()
		for range runs {
			r.Cells = append(r.Cells, results.Cell{Verdict: evidence.Recovered, Result: "pass", RecoveryMS: &ms})
		}
		return r
	}
	const hint = "1 slower; a single run may be slower by chance"
	require.Contains(t, Compare("old", "new", report(1000, 1), report(3000, 1)).Closing(), hint)
	require.Equal(t, "1 slower", Compare("old", "new", report(1000, 5), report(3000, 5)).Closing())
}

func TestBaseIsNeededOnlyForWhatFailsWithHead(t *testing.T) {
	cell := func(name string, v evidence.Verdict, result string) results.Cell {
		return results.Cell{Case: name, Test: name, Verdict: v, Result: result}
	}
	head := results.NewReport()
	head.Cells = []results.Cell{
		cell("holds", evidence.Recovered, "pass"), cell("fails", evidence.NotRecovered, "fail"), cell("listed", evidence.NotRecovered, "skip"),
		cell("disk", evidence.NotRun, "skip"), cell("untold", evidence.Environment, "fail"),
	}
	require.Equal(t, []string{"fails", "listed"}, needingBase(head))
	base := results.NewReport()
	base.Cells = []results.Cell{cell("fails", evidence.Recovered, "pass"), cell("listed", evidence.NotRecovered, "skip")}
	kinds := map[string]Kind{}
	for _, ch := range Decide(Results{Base: base, Head: head}, Policy{Base: "base", Head: "head", Quick: true}).Changes {
		kinds[ch.Case] = ch.Kind
	}
	require.Equal(t, map[string]Kind{"holds": Holds, "fails": Unconfirmed, "listed": Unchanged, "disk": NotRun, "untold": Environment}, kinds)
}

func needingBase(r *results.Report) (names []string) {
	for _, c := range r.Cells {
		if c.NeedsBase() {
			names = append(names, c.Case)
		}
	}
	return names
}

func TestOfSeveralRecoveriesTheSlowestCounts(t *testing.T) {
	report := func(took ...int64) *results.Report {
		r := results.NewReport()
		for _, ms := range took {
			r.Cells = append(r.Cells, results.Cell{Case: "p/c", Package: "p", Test: "T", Verdict: evidence.Recovered, RecoveryMS: &ms})
		}
		return r
	}
	require.Equal(t, Slower, Compare("base", "head", report(900, 1000), report(1000, 5000, 1000)).Changes[0].Kind)
	require.Equal(t, Unchanged, Compare("base", "head", report(1000, 4000), report(5000, 1000)).Changes[0].Kind)
}

func TestNameOfACaseDoesNotChangeItsDecision(t *testing.T) {
	for kind, decision := range map[evidence.Kind]string{evidence.PlainCase: "allow", evidence.SweepCase: "undecided"} {
		both := &results.Report{Cells: []results.Cell{{Case: "billing/sweep/broker-killed", Kind: kind, Verdict: evidence.Recovered}}}
		require.Equal(t, decision, Compare("base", "head", both, both).Decision(), kind)
	}
}
