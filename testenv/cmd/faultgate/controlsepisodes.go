package main

import (
	"path"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// replayGroups returns the controls of the findings that have a schedule, for the libraries whose explorations are
// among the cases. One process replays all schedules that have the same versions.
func replayGroups(db findings.Database, cases results.Catalogue) (groups []*group) {
	for _, e := range cases.Explorations() {
		p := db.Client(e.Client)
		if p == nil || p.Exploration() != e.Case {
			continue
		}
		first := len(groups)
		for _, f := range p.Findings {
			for _, control := range replayControls(e.Case, f) {
				set := suite.SetOf(e, control.At)
				i := slices.IndexFunc(groups[first:], func(g *group) bool { return g.set.String() == set.String() })
				if i < 0 {
					i, groups = len(groups)-first, append(groups, &group{set: set, cases: results.Catalogue{e}})
				}
				g := groups[first+i]
				g.controls, g.episodes = append(g.controls, control), append(g.episodes, f.Episode)
			}
		}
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

// judgeReplay says what a report shows of a finding's schedule. Only the finding's own failures count, also as
// warnings, because a schedule can run into other bugs too.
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
			c.Outcome, c.Reason, c.Seen = results.AsListed, failures[own].Reason, cell
			return
		} else if own >= 0 {
			c.Outcome, c.Reason = results.NotAsListed, "listed as known-good, but it failed: "+failures[own].Reason
			return
		}
		played = played || cell.Verdict == evidence.Recovered || cell.Accepted()
	}
	switch {
	case !played: // The run has no verdict, or fails for a cause that no finding explains.
		unmatched := *c
		unmatched.At.Check = "none" // no failure has this ID
		unmatched.Judge(r)
		c.Outcome, c.Reason = unmatched.Outcome, unmatched.Reason
	case c.Bad && !e.Rare:
		c.Outcome, c.Reason = results.NotAsListed, "no replay reproduced the "+c.At.Evidence
	default:
		c.Outcome = results.AsListed
	}
}
