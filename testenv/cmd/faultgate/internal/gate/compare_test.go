package gate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

func TestChangeIsJudgedByMoreThanItsVerdicts(t *testing.T) {
	recovered := Cell{Verdict: evidence.Recovered, Result: passed}
	broke := Cell{Verdict: evidence.Recovered, Result: failed}
	listed := Cell{Verdict: evidence.Recovered, Result: failed, ReasonKind: evidence.HoldsThoughListed}
	fails := func(kind evidence.ReasonKind, wait string) Cell {
		return Cell{Verdict: evidence.NotRecovered, Result: failed, ReasonKind: kind, FailedWait: wait}
	}
	sends, reads := fails(evidence.WaitFailed, "it sends"), fails(evidence.WaitFailed, "it reads")
	asserted, asListed := fails(evidence.Asserted, ""), reads
	asListed.Result = skipped
	untold, leftOut := Cell{Verdict: evidence.Environment}, Cell{Verdict: evidence.NotRun, Result: skipped}
	early := Cell{Verdict: evidence.Environment, Result: failed, ReasonKind: evidence.BeforeFault}
	// Listed as failing at times: a run that held, and one that did not.
	holdsNow, failsNow := recovered, asListed
	holdsNow.Sometimes, failsNow.Sometimes = "it reads", "it reads"
	for name, test := range map[string]struct {
		base, head []Cell
		want       Kind
	}{
		"the test fails behind its verdict":         {[]Cell{recovered}, []Cell{broke}, Unconfirmed},
		"it holds though listed":                    {[]Cell{recovered}, []Cell{listed}, Unchanged},
		"both fail in one wait":                     {[]Cell{sends}, []Cell{sends}, Unchanged},
		"both fail, in other waits":                 {[]Cell{sends}, []Cell{reads}, Environment},
		"both fail, the new one as listed":          {[]Cell{sends}, []Cell{asListed}, Unchanged},
		"the new one also fails otherwise":          {[]Cell{sends}, []Cell{asListed, fails(evidence.WaitFailed, "it commits")}, Environment},
		"only the new one fails, as listed":         {[]Cell{recovered}, []Cell{asListed}, Unconfirmed},
		"the test's own code fails, then the wait":  {[]Cell{asserted}, []Cell{sends}, Environment},
		"the test's own code fails with both":       {[]Cell{asserted}, []Cell{asserted}, Environment},
		"it failed at times, and always does now":   {[]Cell{recovered, sends, recovered}, []Cell{sends, sends, sends}, Unconfirmed},
		"it held once by chance, and fails always":  {[]Cell{sends, recovered, sends}, []Cell{sends, sends, sends}, Unchanged},
		"it never held, for want of verdicts":       {[]Cell{sends, untold, untold}, []Cell{sends, sends, sends}, Unchanged},
		"the new one fails before the fault, once":  {[]Cell{recovered}, []Cell{early}, Environment},
		"the new one fails before it each time":     {[]Cell{recovered, recovered}, []Cell{early, early}, Regressed},
		"the old one did":                           {[]Cell{early, early}, []Cell{recovered, recovered}, Fixed},
		"both do":                                   {[]Cell{early, early}, []Cell{early, early}, Environment},
		"the new one came to the fault once":        {[]Cell{recovered, recovered}, []Cell{early, recovered}, Environment},
		"it fails at times with both":               {[]Cell{recovered, sends}, []Cell{sends, recovered}, Unchanged},
		"it is listed so, and held with the old":    {[]Cell{holdsNow}, []Cell{reads}, Unchanged},
		"it is listed so, and held with the new":    {[]Cell{failsNow}, []Cell{recovered}, Unchanged},
		"it is listed so for the new, which held":   {[]Cell{reads}, []Cell{holdsNow}, Unchanged},
		"it is listed so for the new, which fails":  {[]Cell{recovered}, []Cell{failsNow}, Unconfirmed},
		"it is listed so, but fails otherwise now":  {[]Cell{holdsNow}, []Cell{reads, sends}, Unconfirmed},
		"it is listed so, and a run has no verdict": {[]Cell{holdsNow}, []Cell{reads, untold}, Unchanged},
		"neither can run here":                      {[]Cell{leftOut}, []Cell{leftOut}, NotRun},
		"the new one cannot do it":                  {[]Cell{recovered}, []Cell{leftOut}, Environment},
		"the old one could not do it":               {[]Cell{leftOut}, []Cell{recovered}, Holds},
		"it is listed so, and fails more often":     {[]Cell{holdsNow, failsNow}, []Cell{reads, reads}, Unchanged},
	} {
		b, h := NewReport(), NewReport()
		b.Cells, h.Cells = test.base, test.head
		require.Equal(t, test.want, Compare("base", "head", b, h).Changes[0].Kind, name)
	}
}

func TestCaseThatCannotRunHereDoesNotDecide(t *testing.T) {
	holds, leftOut := Cell{Case: "p/a", Test: "A", Verdict: evidence.Recovered}, Cell{Case: "p/disk", Test: "D", Verdict: evidence.NotRun, Result: skipped}
	both := NewReport()
	both.Cells = []Cell{leftOut}
	require.Equal(t, ExitNothingRan, Compare("base", "head", both, both).ExitCode())
	both.Cells = append(both.Cells, holds)
	c := Compare("base", "head", both, both)
	require.Equal(t, ExitOK, c.ExitCode())
	require.Equal(t, "1 unchanged, 1 not run", c.Closing())
}

func TestOneFailureBeforeTheFaultSaysHowToBeSure(t *testing.T) {
	base, head := NewReport(), NewReport()
	base.Cells = []Cell{{Case: "p/a", Verdict: evidence.Recovered, Result: passed}}
	head.Cells = []Cell{{Case: "p/a", Verdict: evidence.Environment, ReasonKind: evidence.BeforeFault, Result: failed}}
	require.Contains(t, Compare("base", "head", base, head).Closing(), "1 environment; one version failed before any fault, where the other recovers: ")
	head.Cells[0].ReasonKind = evidence.NoVerdict
	require.Equal(t, "1 environment", Compare("base", "head", base, head).Closing())
}

func TestSlowerInOneRunMayBeChance(t *testing.T) {
	report := func(ms int64, runs int) *Report {
		r := NewReport()
		for range runs {
			r.Cells = append(r.Cells, Cell{Verdict: evidence.Recovered, Result: passed, RecoveryMS: &ms})
		}
		return r
	}
	const hint = "1 slower; a single run may be slower by chance"
	require.Contains(t, Compare("old", "new", report(1000, 1), report(3000, 1)).Closing(), hint)
	require.Equal(t, "1 slower", Compare("old", "new", report(1000, 5), report(3000, 5)).Closing())
}

func TestBaseIsNeededOnlyForWhatFailsWithHead(t *testing.T) {
	cell := func(name string, v evidence.Verdict, result string) Cell {
		return Cell{Case: name, Test: name, Verdict: v, Result: result}
	}
	head := NewReport()
	head.Cells = []Cell{
		cell("holds", evidence.Recovered, passed), cell("fails", evidence.NotRecovered, failed), cell("listed", evidence.NotRecovered, skipped),
		cell("disk", evidence.NotRun, skipped), cell("untold", evidence.Environment, failed),
	}
	require.Equal(t, []string{"fails", "listed"}, needingBase(head))
	base := NewReport()
	base.Cells = []Cell{cell("fails", evidence.Recovered, passed), cell("listed", evidence.NotRecovered, skipped)}
	kinds := map[string]Kind{}
	for _, ch := range CompareFailures("base", "head", base, head).Changes {
		kinds[ch.Case] = ch.Kind
	}
	require.Equal(t, map[string]Kind{"holds": Holds, "fails": Unconfirmed, "listed": Unchanged, "disk": NotRun, "untold": Environment}, kinds)
}

func TestTestThatRanLessOftenThanItShouldHasNoVerdict(t *testing.T) {
	r := NewReport()
	r.Cells = []Cell{{Case: "p/a", Test: "T", Verdict: evidence.Recovered}, {Case: "p/new", Test: "N", Verdict: evidence.Recovered}}
	listed := Catalogue{{Case: "p/a", Tests: []string{"T"}}}
	r.Account(listed, 2, false)
	require.Len(t, r.Cells, 3)
	require.Equal(t, "the test ran 1 times instead of 2", r.Cells[1].Reason)
	r.Expect(listed)
	require.Len(t, r.Environment, 1)
	require.Contains(t, r.Environment[0].Output, "the case p/new was not named when the cases were listed")
}

// A case that is shown on several versions has one subtest where a version is chosen.
func TestOneVersionIsEnoughWhereItIsChosen(t *testing.T) {
	listed := Catalogue{{Case: "p/a", Tests: []string{"T/3.9.2", "T/4.4.0", "U"}}}
	for chosen, want := range map[bool]int{true: 2, false: 3} {
		r := NewReport()
		r.Cells = []Cell{{Case: "p/a", Test: "T/3.9.2", Verdict: evidence.Recovered}}
		r.Account(listed, 1, chosen)
		require.Len(t, r.Cells, want)
	}
}

func needingBase(r *Report) (names []string) {
	for _, c := range r.Cells {
		if c.NeedsBase() {
			names = append(names, c.Case)
		}
	}
	return names
}
