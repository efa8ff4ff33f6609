package comparison

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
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
	type takes = map[string]time.Duration
	for name, test := range map[string]struct {
		machine  *machine
		decision string
		// says is part of the closing line or of what was tested.
		says string
	}{
		"the core hangs":             {&machine{takes: takes{"core-b": time.Hour}}, "undecided", "5m was too short: a decision needs about --within 7m"},
		"nothing ends":               {&machine{takes: takes{"feature-codecs": time.Hour}}, "undecided", "needs about --within 21m"},
		"another case hangs":         {&machine{takes: takes{"rare-b": time.Hour}}, "allow", "episodes (1); left out: other cases (2)"},
		"the core takes most of it":  {&machine{takes: takes{"core-a": 4 * time.Minute}}, "allow", "left out: other cases, sweep trials, episodes"},
		"the sweep is cut":           {&machine{takes: takes{"sweep": time.Minute}}, "allow", "sweep trials (1), episodes (1); left out: further sweep trials"},
		"the sweep reaches no trial": {&machine{takes: takes{"sweep": 100 * time.Second}}, "allow", "left out: sweep trials"},
		"episodes hang":              {&machine{takes: takes{"explore": time.Hour}}, "allow", "left out: episodes"},
		"a regression in the core":   {&machine{scripts: onHead("core-a")}, "block", "left out: other cases, sweep trials, episodes"},
		"a regression elsewhere":     {&machine{scripts: onHead("rare-a")}, "block", "1 regressed"},
		"a data race":                {&machine{scripts: onHead(raceClaim)}, "block", "1 regressed"},
		"a listed regression":        {&machine{scripts: onHead("old-bug"), listed: map[string]string{"old-bug": ">=v1.1.0"}}, "block", "1 regressed"},
		"a regression before a hang": {&machine{scripts: onHead("core-a"), takes: takes{"core-b": time.Hour}}, "block", "1 regressed"},
		"no time to confirm":         {&machine{scripts: onHead("rare-a"), takes: takes{"rare-a": 80 * time.Second}}, "undecided", "1 unconfirmed"},
		"a loss that does not recur": {
			&machine{scripts: map[string]script{"core-a": {head: "l."}}}, "allow", "1 seen once",
		},
		"a limit of seconds": {&machine{flags: func(p *Plan) { p.Within = 20 * time.Second }, takes: takes{"feature-codecs": time.Minute}}, "undecided", "needs about --within 6m"},
		"claims that do not apply": {
			&machine{more: []string{"core-unsupported", "feature-unsupported"}, scripts: map[string]script{"core-unsupported": {"n", "n"}, "feature-unsupported": {"n", "n"}}}, "allow", "features (1), race detector (1), core (2), other cases (3)",
		},
		"a failure is confirmed in the reserve although the core is far from done": {
			&machine{scripts: onHead("core-a"), takes: takes{"core-b": time.Hour}, more: strings.Fields("core-c core-d core-e core-f")}, "block", "1 regressed",
		},
		"a late failure is confirmed in the reserve": {
			&machine{scripts: onHead("rare-a"), takes: takes{"core-a": 3 * time.Minute, "rare-a": 25 * time.Second}}, "block", "1 regressed",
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
		steps := p.newRunner(t.Context(), nil).steps()
		at := slices.IndexFunc(steps, func(s step) bool { return s.cases.Named(test.entry.Case) })
		require.Equal(t, test.tier, steps[at].name, name)
	}
}

func TestFollowUpsWaitUntilTheFirstRunLeavesCPUsIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{scripts: onHead("core-a"), more: strings.Fields("core-c core-d core-e core-f core-g core-h")}
		result, _ := m.compare(t.Context())
		require.Equal(t, "block", result.Decision())
		require.Greater(t, slices.Index(m.runs, "base core-a"), slices.Index(m.runs, "head core-e"))
		require.Less(t, slices.Index(m.runs, "base core-a"), slices.Index(m.runs, "head core-h"))
	})
}

func TestRepeatsOverlapWithinALimitOnlyIfTheyMostlyWait(t *testing.T) {
	for took, jobs := range map[time.Duration]int{time.Second: 1, longWait: 4} {
		synctest.Test(t, func(t *testing.T) {
			m := &machine{scripts: onHead(raceClaim), takes: map[string]time.Duration{raceClaim: took}}
			m.compare(t.Context())
			require.Equal(t, jobs, m.maxJobs)
		})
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
