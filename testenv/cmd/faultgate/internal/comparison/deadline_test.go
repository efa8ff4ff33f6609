package comparison

import (
	"cmp"
	"context"
	"io"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

const (
	module = "example.com/client"
	limit  = 5 * time.Minute
	// grace is how long the tests of a machine take to end after an interrupt.
	grace = 5 * time.Second
)

// machine runs the cases of a job one after another, on the clock of a synctest bubble.
type machine struct {
	// takes has the durations of claims. The default is a second.
	takes map[string]time.Duration
	// fails reports whether a claim's nth run on a side fails. It may be nil.
	fails func(claim, side string, n int) bool
	// listed has the claims that are listed as bad, with their versions.
	listed map[string]string
	// more are further claims.
	more []string
	// within replaces the limit, unless it is zero.
	within time.Duration

	mu sync.Mutex
	// runs has "SIDE CLAIM" for each run that has begun.
	runs             []string
	running, maxJobs int
	budget           time.Duration
}

var claims = []string{"explore", "sweep", "rare-a", "rare-b", "core-a", "core-b", raceClaim, "feature-codecs", "old-bug"}

func newPlan() *Plan {
	side := func(name, version string) Side {
		return Side{Name: name, Set: suite.Set{Clients: []suite.Client{{Module: module, Version: version}}}}
	}
	return &Plan{
		Suite: &suite.Suite{Stderr: io.Discard, Episodes: &suite.Episodes{Budget: time.Hour}}, Within: limit, Parallel: 2,
		Base: side("base", "v1.0.0"), Head: side("head", "v1.1.0"),
		InCore: func(e results.Entry) bool { return strings.HasPrefix(e.ClaimID, "core-") },
	}
}

func (m *machine) compare(ctx context.Context) (*gate.Comparison, time.Duration) {
	p := newPlan()
	p.Within = cmp.Or(m.within, p.Within)
	for _, claim := range slices.Concat(claims, m.more) {
		e := results.Entry{Case: "p/" + claim + "/c", ClaimID: claim, Client: module, Tests: []string{"T/" + claim}}
		if versions := m.listed[claim]; versions != "" {
			e.KnownBad = []results.Combination{{Client: "v1.1.0", Versions: versions, Symptom: evidence.Loss}}
		}
		p.Cases = append(p.Cases, e)
	}
	r := p.newRunner(ctx, m.execute)
	r.raced, r.width = p.Cases.Among("p/"+raceClaim+"/c"), 1
	// The costs of episodes are left out: they take real runs.
	ctx, r.stop = context.WithCancel(ctx)
	defer r.stop()
	began := time.Now()
	_ = r.runWithin(ctx)
	return r.result(ctx), time.Since(began)
}

func (m *machine) execute(ctx context.Context, s *suite.Suite, j job) *results.Report {
	m.mu.Lock()
	m.running++
	m.maxJobs = max(m.maxJobs, m.running)
	if len(j.cases.Explorations()) > 0 {
		m.budget = s.Episodes.Budget
	}
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.running--
	}()
	report := results.NewReport()
	for _, e := range slices.Repeat(j.cases, max(1, j.times)) {
		names := []string{e.Case}
		if e.ClaimID == "sweep" {
			// A sweep ends after its trials.
			names = []string{e.Case + "/run.produce.code-1.once", e.Case + "/run.produce.code-2.once", e.Case}
		}
		for _, name := range names {
			cell := m.run(ctx, j, e, name)
			report.Cells = append(report.Cells, cell)
			s.Finished(results.Progress{Cell: &cell})
			if ctx.Err() != nil {
				report.Interrupted = true
				return report
			}
		}
	}
	return report
}

func (m *machine) run(ctx context.Context, j job, e results.Entry, name string) results.Cell {
	run := j.side.Name + " " + e.ClaimID
	m.mu.Lock()
	m.runs = append(m.runs, run)
	n := m.count(run)
	m.mu.Unlock()
	took := max(time.Second, m.takes[e.ClaimID])
	cell := results.Cell{Case: name, Test: path.Join(e.Tests[0], name), Client: module, Verdict: evidence.Recovered, ElapsedMS: took.Milliseconds()}
	select {
	case <-time.After(took):
	case <-ctx.Done():
		time.Sleep(grace)
		cell.Verdict, cell.Reason = evidence.NotRecovered, "interrupted"
		return cell
	}
	if strings.HasSuffix(e.ClaimID, "-unsupported") {
		cell.Verdict = evidence.NotRun
	}
	// Only the race detector sees a race, and only once in a process.
	if m.fails != nil && m.fails(e.ClaimID, j.side.Name, n) && (e.ClaimID != raceClaim || j.race && j.times <= 1) {
		cell.Verdict, cell.FailedChecks = evidence.NotRecovered, []evidence.FailedCheck{{Check: "topic/no-loss", Symptom: evidence.Loss}}
		if m.listed[e.ClaimID] != "" {
			cell.Result, cell.FailedChecks[0].Listed = "skip", true
		}
	}
	return cell
}

func (m *machine) count(run string) int {
	return len(slices.DeleteFunc(slices.Clone(m.runs), func(other string) bool { return other != run }))
}

func onHead(failing string) func(string, string, int) bool {
	return func(claim, side string, _ int) bool { return claim == failing && side == "head" }
}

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
		"the sweep is cut":           {&machine{takes: takes{"sweep": time.Minute}}, "allow", "sweep trials (2), episodes (1); left out: further sweep trials"},
		"the sweep reaches no trial": {&machine{takes: takes{"sweep": 3 * time.Minute}}, "allow", "left out: sweep trials"},
		"episodes hang":              {&machine{takes: takes{"explore": time.Hour}}, "allow", "left out: episodes"},
		"a regression in the core":   {&machine{fails: onHead("core-a")}, "block", "left out: other cases, sweep trials, episodes"},
		"a regression elsewhere":     {&machine{fails: onHead("rare-a")}, "block", "1 regressed"},
		"a data race":                {&machine{fails: onHead(raceClaim)}, "block", "1 regressed"},
		"a listed regression":        {&machine{fails: onHead("old-bug"), listed: map[string]string{"old-bug": ">=v1.1.0"}}, "block", "1 regressed"},
		"a regression before a hang": {&machine{fails: onHead("core-a"), takes: takes{"core-b": time.Hour}}, "block", "1 regressed"},
		"no time to confirm":         {&machine{fails: onHead("rare-a"), takes: takes{"rare-a": 80 * time.Second}}, "undecided", "1 unconfirmed"},
		"a loss that does not recur": {
			&machine{fails: func(claim, side string, n int) bool { return onHead("core-a")(claim, side, n) && n == 1 }}, "allow", "1 seen once",
		},
		"a limit of seconds": {&machine{within: 20 * time.Second, takes: takes{"feature-codecs": time.Minute}}, "undecided", "needs about --within 6m"},
		"claims that do not apply": {
			&machine{more: []string{"core-unsupported", "feature-unsupported"}}, "allow", "features (1), race detector (1), core (2), other cases (3)",
		},
		"a failure is confirmed in the reserve although the core is far from done": {
			&machine{fails: onHead("core-a"), takes: takes{"core-b": time.Hour}, more: strings.Fields("core-c core-d core-e core-f")}, "block", "1 regressed",
		},
		"a late failure is confirmed in the reserve": {
			&machine{fails: onHead("rare-a"), takes: takes{"core-a": 3 * time.Minute, "rare-a": 25 * time.Second}}, "block", "1 regressed",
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
		m := &machine{fails: func(claim, _ string, _ int) bool { return claim == "core-a" }, listed: map[string]string{"core-a": ">=v1.0.0"}}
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
		m := &machine{fails: onHead("core-a"), more: strings.Fields("core-c core-d core-e core-f core-g core-h")}
		result, _ := m.compare(t.Context())
		require.Equal(t, "block", result.Decision())
		require.Greater(t, slices.Index(m.runs, "base core-a"), slices.Index(m.runs, "head core-e"))
		require.Less(t, slices.Index(m.runs, "base core-a"), slices.Index(m.runs, "head core-h"))
	})
}

func TestRepeatsOverlapWithinALimitOnlyIfTheyMostlyWait(t *testing.T) {
	for took, jobs := range map[time.Duration]int{time.Second: 1, longWait: 4} {
		synctest.Test(t, func(t *testing.T) {
			m := &machine{fails: onHead(raceClaim), takes: map[string]time.Duration{raceClaim: took}}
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
