// Package controls verifies that each case can fail: with the versions that it lists, and without its broker.
package controls

import (
	"context"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// Run runs and judges the controls of the cases, and returns them with the report of all runs. With stalls, it also runs each
// case without its broker.
func Run(ctx context.Context, runner suite.Runner, cases results.Catalogue, stalls bool) (results.Controls, *results.Report, error) {
	if err := suite.CheckListed(cases); err != nil {
		return nil, nil, err
	}
	var replays []*group
	// Only explorations need the findings, which do not load between the entry of a new bug and the next go generate.
	if len(cases.Explorations()) > 0 {
		db, err := findings.Load()
		if err != nil {
			return nil, nil, results.EnvironmentError{Err: err}
		}
		replays = replayGroups(db, cases)
	}
	all, report, err := runControls(ctx, runner, cases, replays...)
	if err != nil || !stalls {
		return all, report, err
	}
	more, err := runStallControls(ctx, runner, cases, report)
	return append(all, more...), report, err
}

// group holds the controls that have the same versions, and so can share one run. A control checks that a case fails
// with its known-bad versions, or passes with its known-good ones.
type group struct {
	set      suite.Set
	cases    results.Catalogue
	controls results.Controls
	// episodes has the episode of each control if the group replays findings.
	episodes []*findings.Episode
	report   *results.Report
}

func (g *group) run(ctx context.Context, runner suite.Runner) *results.Report {
	if len(g.episodes) > 0 {
		runner = runner.WithSweep(suite.Sweep{Trials: seq.Map(g.episodes, func(e *findings.Episode) string { return e.Schedule })})
	}
	mustFail := func(name string) bool {
		return slices.ContainsFunc(g.controls, func(c results.Control) bool { return c.Case == name && c.Bad })
	}
	// A slow claim that lists versions has to run with them too.
	names := seq.Map(g.cases, func(e results.Entry) string { return e.ClaimID })
	runner = runner.WithCases(g.cases).WithEnv(evidence.Selection + "=" + strings.Join(seq.Set(names), " "))
	return expectingFailures(runner, mustFail).Run(ctx, g.set)
}

// expectingFailures returns a runner whose progress display does not report the failures of the cases that must fail.
func expectingFailures(runner suite.Runner, mustFail func(caseName string) bool) suite.Runner {
	return runner.WithFinished(func(p results.Progress) {
		p.MustFail = p.Cell != nil && mustFail(p.Cell.Case)
		runner.Finished(p)
	})
}

// concurrentGroups is how many groups run at a time. A known-bad case mostly waits for its time limit.
func concurrentGroups() int { return min(runtime.GOMAXPROCS(0)+1, 4) }

// runGroups sets the report of each group.
func runGroups(ctx context.Context, runner suite.Runner, groups []*group) error {
	running, ctx := errgroup.WithContext(ctx)
	running.SetLimit(concurrentGroups())
	for _, g := range groups {
		running.Go(func() error {
			g.report = results.NewReport()
			g.report.Interrupted = ctx.Err() != nil
			if !g.report.Interrupted {
				g.report = g.run(ctx, runner)
			}
			return g.report.Refused()
		})
	}
	return running.Wait()
}

// runControls runs and judges the controls of cases and of replays, and returns the combined report of their runs.
func runControls(
	ctx context.Context, runner suite.Runner, cases results.Catalogue, replays ...*group,
) (results.Controls, *results.Report, error) {
	groups := append(grouped(cases), replays...)
	if err := runGroups(ctx, runner, groups); err != nil {
		return nil, nil, err
	}
	all, reports := results.Controls{}, results.NewReport()
	for _, g := range groups {
		reports.Add(g.report)
		for i, control := range g.controls {
			if len(g.episodes) > 0 {
				judgeReplay(&control, g.episodes[i], g.report)
			} else {
				control.Judge(g.report)
			}
			all = append(all, control)
		}
	}
	return all, reports, nil
}

// grouping has one group for each set of versions, in the order of their first controls.
type grouping []*group

// add puts a [results.Control] of case e into the group that runs with the same versions, and returns that group.
func (all *grouping) add(e results.Entry, control results.Control) *group {
	set := suite.SetOf(e, control.At)
	g := seq.Find(*all, func(g *group) bool { return g.set.String() == set.String() })
	if g == nil {
		g = &group{set: set}
		*all = append(*all, g)
	}
	if !g.cases.Named(e.Case) {
		g.cases = append(g.cases, e)
	}
	g.controls = append(g.controls, control)
	return g
}

// grouped returns a control for each KnownBad and KnownGood entry of the cases, grouped by versions.
func grouped(cases results.Catalogue) (groups grouping) {
	for _, e := range cases {
		for i, at := range slices.Concat(e.KnownBad, e.KnownGood) {
			groups.add(e, results.Control{Case: e.Case, At: at, Bad: i < len(e.KnownBad)})
		}
	}
	return groups
}

// replayGroups returns the controls that replay the recorded schedules of known bugs. It covers only the libraries
// whose exploration test is among the cases. One process replays all schedules that have the same versions.
func replayGroups(db findings.Database, cases results.Catalogue) (groups []*group) {
	for _, e := range cases.Explorations() {
		p := db.Client(e.Client)
		if p == nil || p.Exploration() != e.Case {
			continue
		}
		var own grouping
		for _, f := range p.Findings {
			for _, control := range replayControls(e.Case, f) {
				g := own.add(e, control)
				g.episodes = append(g.episodes, f.Episode)
			}
		}
		groups = append(groups, own...)
	}
	return groups
}

func replayControls(exploration string, f *findings.Finding) (controls results.Controls) {
	e := f.Episode
	if e == nil || e.Schedule == "" {
		return nil
	}
	versions := slices.Concat(e.Fails, e.Passes)
	if newest := f.Product().Recommended; f.Fixed != "" && !slices.Contains(versions, newest) {
		versions = append(versions, newest)
	}
	for i, version := range versions {
		at := results.Combination{Client: version, Broker: e.Broker, Evidence: "finding " + f.ID(), Sometimes: e.Rare}
		controls = append(controls, results.Control{Case: path.Join(exploration, e.Schedule), At: at, Bad: i < len(e.Fails)})
	}
	return controls
}

// judgeReplay sets the outcome of a control that replays a known bug's schedule. Only the failures and warnings that
// this bug explains count, because a schedule can trigger other bugs too.
func judgeReplay(c *results.Control, e *findings.Episode, r *results.Report) {
	isOwn := func(f evidence.FailedCheck) bool { return e.Explains(f, e.Schedule) }
	played := false
	for i := range r.Cells {
		cell := &r.Cells[i]
		if cell.Case != c.Case {
			continue
		}
		failures := slices.Concat(cell.FailedChecks, cell.Warnings)
		if own := slices.IndexFunc(failures, isOwn); own >= 0 && c.Bad {
			c.Outcome = results.AsListed
			c.Reason = failures[own].Reason
			c.Seen = cell
			return
		} else if own >= 0 {
			c.Outcome = results.NotAsListed
			c.Reason = "listed as known-good, but it failed: " + failures[own].Reason
			return
		}
		played = played || cell.Verdict == evidence.Recovered || cell.Accepted()
	}
	switch {
	case !played: // The run has no verdict, or fails for a cause that no finding explains.
		unmatched := *c
		unmatched.At.Check = "none" // no failure has this ID
		unmatched.Judge(r)
		c.Outcome = unmatched.Outcome
		c.Reason = unmatched.Reason
	case c.Bad && !e.Rare:
		c.Outcome = results.NotAsListed
		c.Reason = "no replay reproduced the " + c.At.Evidence
	default:
		c.Outcome = results.AsListed
	}
}

// runStallControls verifies that each case detects a stall. Only a case that passes can show that, so a case that fails
// with the default versions is run with its newest known-good ones.
func runStallControls(ctx context.Context, runner suite.Runner, cases results.Catalogue, report *results.Report) (results.Controls, error) {
	cases = seq.Filter(cases, func(e results.Entry) bool { return e.Kind == evidence.PlainCase && e.ClaimID == "" })
	if len(cases) == 0 {
		return nil, nil
	}
	controls, usual := runWithoutBroker(ctx, runner, suite.Set{}, cases, report)
	for i, e := range cases {
		fails := func(cell results.Cell) bool { return cell.Case == e.Case && cell.Verdict == evidence.NotRecovered }
		if controls[i].Outcome != results.NotApplicable || len(e.KnownGood) == 0 || !slices.ContainsFunc(usual.Cells, fails) {
			continue
		}
		good := slices.MaxFunc(e.KnownGood, results.ByVersions)
		again, _ := runWithoutBroker(ctx, runner, suite.SetOf(e, good), results.Catalogue{e}, report)
		controls[i] = again[0]
		controls[i].At = good
	}
	return controls, usual.Refused()
}

// runWithoutBroker runs each case normally to find its last fault, and then reruns the passing cases with the broker
// unreachable after that fault. It adds both runs to the report, and returns each case's control and the normal run.
func runWithoutBroker(
	ctx context.Context, runner suite.Runner, set suite.Set, cases results.Catalogue, report *results.Report,
) (results.Controls, *results.Report) {
	usual := runner.WithCases(cases).Run(ctx, set)
	lockOuts := results.LockOutsAfter(usual)
	stalled := results.NewReport()
	if len(lockOuts) > 0 && ctx.Err() == nil {
		_, _ = fmt.Fprintln(runner.Suite.Stderr,
			"running the cases again with the broker unreachable after the last fault, which they have to detect")
		passed := seq.Filter(cases, func(e results.Entry) bool { return lockOuts[e.Case] != nil })
		again := runner.WithCases(passed).WithEnv(lockOuts.Variable())
		stalled = expectingFailures(again, func(string) bool { return true }).Run(ctx, set)
	}
	controls := seq.Map(cases, func(e results.Entry) results.Control { return results.StallControl(e.Case, usual, stalled) })
	for i := range stalled.Cells {
		stalled.Cells[i].With = results.WithoutBroker
	}
	report.Add(usual)
	report.Add(stalled)
	return controls, usual
}
