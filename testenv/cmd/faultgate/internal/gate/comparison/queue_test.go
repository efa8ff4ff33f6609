package comparison

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

func TestLimitedTimeIsSpentByValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{listed: map[string]string{"old-bug": ">=v1.1.0"}}
		result, _ := m.compare(t.Context())
		require.Equal(t, []string{
			"head old-bug", "head feature-codecs", "base feature-codecs", "head " + raceClaim,
			"head core-a", "head core-b", "head rare-a", "head rare-b", "head sweep", "head explore",
		}, slices.Compact(m.runs))
		require.Equal(t, "allow", result.Decision())
		require.Equal(t, "tested within 5m: cases listed as bad (1), features (1), race detector (1), core (2), other cases (2), "+
			"sweep trials (2), episodes (1); left out: nothing", result.Limit.String())
		require.Equal(t, 1, m.maxJobs)
		require.Less(t, m.budget, limit/4)
	})
}

func TestDecisionWithinALimit(t *testing.T) {
	for name, test := range map[string]struct {
		machine  *machine
		decision string
		// says is part of the closing line or of what was tested.
		says string
	}{
		"the core hangs":             {&machine{takes: durations{"core-b": time.Hour}}, "undecided", "5m was too short: a decision needs about --within 7m"},
		"nothing ends":               {&machine{takes: durations{"feature-codecs": time.Hour}}, "undecided", "needs about --within 21m"},
		"another case hangs":         {&machine{takes: durations{"rare-b": time.Hour}}, "allow", "episodes (1); left out: other cases (2)"},
		"the core takes most of it":  {&machine{takes: durations{"core-a": 4 * time.Minute}}, "allow", "left out: other cases, sweep trials, episodes"},
		"the sweep is cut":           {&machine{takes: durations{"sweep": time.Minute}}, "allow", "sweep trials (1), episodes (1); left out: further sweep trials"},
		"the sweep reaches no trial": {&machine{takes: durations{"sweep": 100 * time.Second}}, "allow", "left out: sweep trials"},
		"episodes hang":              {&machine{takes: durations{"explore": time.Hour}}, "allow", "left out: episodes"},
		"a regression in the core":   {&machine{scripts: onHead("core-a")}, "block", "left out: other cases, sweep trials, episodes"},
		"a regression elsewhere":     {&machine{scripts: onHead("rare-a")}, "block", "1 regressed"},
		"a data race":                {&machine{scripts: onHead(raceClaim)}, "block", "1 regressed"},
		"a listed regression":        {&machine{scripts: onHead("old-bug"), listed: map[string]string{"old-bug": ">=v1.1.0"}}, "block", "1 regressed"},
		"a regression before a hang": {&machine{scripts: onHead("core-a"), takes: durations{"core-b": time.Hour}}, "block", "1 regressed"},
		"no time to confirm": {
			&machine{scripts: onHead("core-a"), takes: durations{"core-a": 110 * time.Second}}, "undecided", "1 unconfirmed",
		},
		"a stall that does not recur": {
			&machine{scripts: map[string]script{"core-a": {head: "s."}}}, "allow", "1 flaky",
		},
		"a limit of seconds": {&machine{flags: func(p *Plan) { p.Within = 20 * time.Second }, takes: durations{"feature-codecs": time.Minute}}, "undecided", "needs about --within 6m"},
		"claims that do not apply": {
			&machine{more: []string{"core-unsupported", "feature-unsupported"}, scripts: map[string]script{"core-unsupported": {"n", "n"}, "feature-unsupported": {"n", "n"}}}, "allow", "features (1), race detector (1), core (2), other cases (3)",
		},
		"a failure is confirmed in the reserve although the core is far from done": {
			&machine{scripts: onHead("core-a"), takes: durations{"core-b": time.Hour}, more: strings.Fields("core-c core-d core-e core-f")}, "block", "1 regressed",
		},
		"a late failure is confirmed in the reserve": {
			&machine{scripts: onHead("rare-a"), takes: durations{"core-a": 3 * time.Minute, "rare-a": 25 * time.Second}}, "block", "1 regressed",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				result, took := test.machine.compare(t.Context())
				require.LessOrEqual(t, took, limit+grace)
				require.Zero(t, test.machine.running)
				text := result.Closing() + "; " + result.Limit.String()
				require.Equal(t, test.decision, result.Decision(), text)
				require.Contains(t, text, test.says)
				require.Equal(t, test.decision == "undecided", result.Limit.Missed())
			})
		})
	}
}

func TestFailureThatIsListedForBothSidesIsNotRunOnTheBase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{scripts: map[string]script{"core-a": {"l", "l"}}, listed: map[string]string{"core-a": ">=v1.0.0"}}
		result, _ := m.compare(t.Context())
		require.Equal(t, "allow", result.Decision())
		require.Contains(t, result.Closing(), "1 known failure")
		require.Equal(t, []int{0, 1}, []int{m.count("base core-a"), m.count("head core-a")})
	})
}

func TestCoreHasTheCasesThatCanShowThisUpgrade(t *testing.T) {
	listed := func(c results.Combination) []results.Combination {
		c.Client = "v1.1.0"
		return []results.Combination{c}
	}
	for name, test := range map[string]struct {
		entry     results.Entry
		findings  Findings
		newBroker bool
		tier      string
	}{
		"bad for the head":             {entry: results.Entry{KnownBad: listed(results.Combination{})}, tier: "cases listed as bad"},
		"sometimes bad for the head":   {entry: results.Entry{KnownBad: listed(results.Combination{Sometimes: true})}, tier: "core"},
		"a finding that the head adds": {findings: Findings{Added: []string{"p/case"}}, tier: "core"},
		"a finding of both sides, tested with the head only": {
			entry: results.Entry{KnownBad: listed(results.Combination{})}, findings: Findings{Shared: []string{"p/case"}},
			tier: "cases of bugs in both versions",
		},
		"a stall of both sides": {
			entry: results.Entry{ClaimID: "core-a", KnownBad: listed(results.Combination{Versions: ">=v1.0.0", Symptom: evidence.Stall, Sometimes: true})},
			tier:  "cases of bugs in both versions",
		},
		"a loss of both sides": {
			entry: results.Entry{ClaimID: "core-a", KnownBad: listed(results.Combination{Versions: ">=v1.0.0", Symptom: evidence.Loss})},
			tier:  "core",
		},
		"a rolling upgrade, for a client": {entry: results.Entry{ClaimID: settings.UpgradeClaim}, tier: "other cases"},
		"a rolling upgrade, for a broker": {entry: results.Entry{ClaimID: settings.UpgradeClaim}, newBroker: true, tier: "core"},
	} {
		p := newPlan()
		test.entry.Case, test.entry.Client = "p/case", module
		p.Cases = results.Catalogue{test.entry, {Case: "p/core-b/c", ClaimID: "core-b"}}
		p.Findings = test.findings
		if test.newBroker {
			p.Head.Brokers = []suite.Broker{{Name: "kafka", Version: "4.4.0"}}
		}
		groups := p.newRunner(t.Context()).groups()
		at := slices.IndexFunc(groups, func(g *group) bool { return g.cases.Named(test.entry.Case) })
		require.Equal(t, test.tier, groups[at].name, name)
	}
}

func TestInterruptIsNotTakenForTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		result, took := (&machine{takes: map[string]time.Duration{"rare-a": time.Hour}}).compare(ctx)
		require.Equal(t, time.Minute+grace, took)
		require.Equal(t, "undecided", result.Decision())
		require.False(t, result.Limit.Missed())
	})
}

func TestChangedOwnCodeIsNotExcusedAsASharedBug(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{scripts: onHead("core-a"), listed: map[string]string{"core-a": ">=v1.0.0"}, flags: ownCodeChanged}
		result, _ := m.compare(t.Context())
		require.Equal(t, "block", result.Decision())
	})
}

func TestStallOfBothVersionsStaysInTheCoreIfOwnCodeChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{listed: map[string]string{"core-a": ">=v1.0.0"}, stalls: true, flags: ownCodeChanged}
		result, _ := m.compare(t.Context())
		require.Contains(t, result.Limit.String(), "core (2)")
	})
}

func TestRequiredCaseWithoutAVerdictIsUndecided(t *testing.T) {
	for claim, decision := range map[string]string{"core-a": "undecided", "rare-a": "allow"} {
		synctest.Test(t, func(t *testing.T) {
			result, _ := (&machine{scripts: map[string]script{claim: {head: "h"}}}).compare(t.Context())
			require.Equal(t, decision, result.Decision(), claim)
		})
	}
}

// waits is the load of a claim that waits for a deadline.
const waits = 0.1

type (
	durations = map[string]time.Duration
	loads     = map[string]float64
)

func TestOptionalTestsUseTheCPUsThatAWaitLeavesIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{takes: durations{"core-b": 200 * time.Second, "rare-a": time.Hour, "sweep": time.Hour}, load: loads{"core-b": waits}}
		result, took := m.compare(t.Context())
		require.Equal(t, "allow", result.Decision())
		require.Contains(t, result.Limit.String(), "left out: other cases")
		require.Contains(t, m.beside["head core-b"], "head rare-a")
		require.Greater(t, m.busy/(cpus*took.Seconds()), 0.75)
	})
}

func TestNothingStartsBesideATestThatNeedsAllCPUs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{takes: durations{"core-b": time.Minute}}
		m.compare(t.Context())
		require.Equal(t, 1, m.maxJobs)
	})
}

func TestIdleCPUsAdmitOnlyAFewFurtherJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{takes: durations{}, load: loads{}}
		for _, claim := range claims {
			m.takes[claim], m.load[claim] = time.Minute, waits
		}
		m.compare(t.Context())
		require.Equal(t, 1+extraFirstRuns, m.maxJobs)
	})
}

func TestMeasurementsAndEpisodesHaveTheMachineToThemselves(t *testing.T) {
	for _, within := range []time.Duration{0, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			m := &machine{
				more: []string{costsClaim}, scripts: map[string]script{costsClaim: {"3", "9"}}, takes: durations{}, load: loads{},
				flags: func(p *Plan) { p.Within = within },
			}
			for _, claim := range append(m.more, claims...) {
				m.takes[claim], m.load[claim] = 20*time.Second, waits
			}
			result, _ := m.compare(t.Context())
			require.Len(t, result.Differences, 1)
			require.Subset(t, []string{"base " + costsClaim}, m.beside["head "+costsClaim])
			require.Empty(t, m.beside["head explore"])
		})
	}
}

func TestRepeatsOfAFlakyCaseFollowTheRequiredTestsAndPrecedeTheOptionalOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{scripts: map[string]script{"feature-codecs": {head: "s."}}}
		result, _ := m.compare(t.Context())
		require.Equal(t, "allow", result.Decision())
		between := m.runs[slices.Index(m.runs, "head core-b")+1 : slices.Index(m.runs, "head rare-a")]
		require.Len(t, between, 4, "the second and third run of each side were immediate")
		require.Subset(t, []string{"base feature-codecs", "head feature-codecs"}, between)
		require.Contains(t, m.beside["head feature-codecs"], "base feature-codecs", "both sides repeat concurrently")
	})
}

func TestOptionalTestDoesNotDelayADecision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{
			scripts: onHead("core-b"), takes: durations{"core-b": 10 * time.Second, "rare-a": time.Hour}, load: loads{"core-b": waits},
		}
		result, took := m.compare(t.Context())
		require.Equal(t, "block", result.Decision())
		require.Contains(t, m.beside["base core-b"], "head rare-a")
		require.Less(t, took, 48*time.Second+grace, "four runs of the case, and the five quick tests before it")
	})
}

func TestRepeatsOnTheHeadOverlapOnlyIfThatDecidesEarlier(t *testing.T) {
	for name, test := range map[string]struct {
		takes    time.Duration
		flags    func(*Plan)
		overlaps bool
	}{
		"a short case":    {time.Second, nil, false},
		"a long wait":     {longWait, nil, true},
		"fail-fast":       {time.Second, func(p *Plan) { p.FailFast = true }, true},
		"one run at once": {longWait, func(p *Plan) { p.Parallel = 1 }, false},
		"no limit":        {longWait, func(p *Plan) { p.Within = 0 }, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := &machine{scripts: onHead("core-a"), takes: durations{"core-a": test.takes}, flags: test.flags}
			result, _ := m.compare(t.Context())
			require.Equal(t, "block", result.Decision(), name)
			require.Equal(t, test.overlaps, slices.Contains(m.beside["head core-a"], "head core-a"), name)
		})
	}
}

func TestFailFastStopsOnceOneCaseHasAllItsRepeats(t *testing.T) {
	for base, regressed := range map[string]string{".": "p/core-a/c", "..l": "p/core-b/c"} {
		synctest.Test(t, func(t *testing.T) {
			m := &machine{
				scripts: map[string]script{"core-a": {base, "lll."}, "core-b": {head: "l"}}, takes: durations{"core-b": time.Minute},
				flags: func(p *Plan) { p.Within, p.FailFast = 0, true },
			}
			result, _ := m.compare(t.Context())
			require.True(t, result.Stopped)
			require.Len(t, result.Confirmed(), 1)
			require.Equal(t, regressed, result.Confirmed()[0].Case)
			require.Equal(t, 3, result.Confirmed()[0].BaseRuns.All)
		})
	}
}

func TestFollowUpWithoutResultsIsNotTriedForever(t *testing.T) {
	p, runs := newPlan(), 0
	p.Within, p.Parallel, p.Cases = 0, 1, results.Catalogue{{Case: "p/sweep/c", Tests: []string{"T"}}}
	p.Execute = func(context.Context, *Side, results.Catalogue) *results.Report {
		runs++
		if runs > 1 {
			return results.NewReport()
		}
		return &results.Report{Cells: []results.Cell{{Case: "p/sweep/c/" + failingTrial, Verdict: evidence.NotRecovered}}}
	}
	result, _, err := p.Run(t.Context())
	require.NoError(t, err)
	require.Equal(t, "undecided", result.Decision())
	require.Equal(t, 2, runs)
}

func TestSharedBugCostsOneRunOnEachSide(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{scripts: map[string]script{"core-a": {"s", "c"}}}
		result, _ := m.compare(t.Context())
		require.Equal(t, "allow", result.Decision())
		require.Equal(t, []int{1, 1}, []int{m.count("base core-a"), m.count("head core-a")})
	})
}

func TestOptionalTestsDoNotStartInALullOfTheRequiredOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{more: strings.Fields("core-c core-d core-e core-f"), takes: durations{"core-a": time.Minute}, load: loads{"core-a": waits}}
		m.compare(t.Context())
		require.Empty(t, m.beside["head core-a"])
	})
}

func TestRepeatIsNotJudgedBeforeTheSlowerBaseHasHadItsChance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{
			scripts: map[string]script{"core-a": {"...l", "l.ll."}}, takes: durations{"base core-a": 10 * time.Second},
			flags: func(p *Plan) { p.FailFast = true },
		}
		result, _ := m.compare(t.Context())
		require.Equal(t, "allow", result.Decision())
	})
}

// A confirmation ends all jobs, including those whose results it rests on.
func TestConfirmedRegressionBlocksWhicheverSideEndsLast(t *testing.T) {
	for _, claim := range []string{"core-a", "rare-a", "sweep", "explore"} {
		for _, slower := range []string{"base", "head"} {
			for _, failure := range []string{"l", "s"} {
				t.Run(claim+" "+slower+" "+failure, func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						m := &machine{scripts: map[string]script{claim: {head: failure}}}
						m.takes = durations{slower + " " + claim: 3 * time.Second}
						result, _ := m.compare(t.Context())
						require.Equal(t, "block", result.Decision())
					})
				})
			}
		}
	}
}

func TestCaseThatIsKnownToFailOnTheHeadRunsFirst(t *testing.T) {
	for _, parallel := range []int{1, 2} {
		result := compared(t, &machine{
			scripts: onHead("old-bug"), listed: map[string]string{"old-bug": ">=v1.1.0"},
			flags: func(p *Plan) {
				p.Within = 0
				p.FailFast = true
				p.Parallel = parallel
			},
		})
		require.Equal(t, "block", result.Decision())
		require.Len(t, result.Changes, 1)
		require.Equal(t, "p/old-bug/c", result.Changes[0].Case)
	}
}

func TestQuickComparisonBeginsWithTheBaseWhileTheHeadContinues(t *testing.T) {
	m := &machine{scripts: onHead("core-a"), takes: durations{"core-b": time.Minute}, flags: modes["-quick"]}
	require.Contains(t, compared(t, m).Closing(), "1 regressed")
	require.Contains(t, m.beside["base core-a"], "head core-b")
}
