package controls

import (
	"context"
	"path"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// Probe is a control that looks for one known bug, with versions that need not be listed.
type Probe struct {
	Entry results.Entry
	// At has the versions to run with, and describes the bug's failure.
	At results.Combination
	// Episode, if it is not nil, has the schedule that the entry's exploration replays.
	Episode *findings.Episode
}

// Tally counts the runs of a [Probe].
type Tally struct {
	// Shown counts the runs that showed the bug, and Passed those that passed.
	Shown, Passed int
	// Other is the control of a run that did neither, or nil.
	Other *results.Control
}

func (p Probe) control() results.Control {
	c := results.Control{Case: p.Entry.Case, At: p.At, Bad: true}
	c.At.Open = "" // A version outside the listed range fails the test, and does not skip it.
	if p.Episode != nil {
		c.Case = path.Join(c.Case, p.Episode.Schedule)
	}
	return c
}

// RunProbes runs the probes of one client or broker, and returns a tally for each.
func RunProbes(ctx context.Context, runner suite.Runner, probes []Probe) ([]Tally, error) {
	var cases, replays grouping
	groups := seq.Map(probes, func(p Probe) *group {
		if p.Episode == nil {
			return cases.add(p.Entry, p.control())
		}
		g := replays.add(p.Entry, p.control())
		g.episodes = append(g.episodes, p.Episode)
		return g
	})
	if err := runGroups(ctx, runner, slices.Concat(cases, replays)); err != nil {
		return nil, err
	}
	tallies := make([]Tally, len(probes))
	for i, p := range probes {
		tallies[i] = p.tally(groups[i].report)
	}
	return tallies, ctx.Err()
}

// tally judges each run in a report by itself.
func (p Probe) tally(r *results.Report) (t Tally) {
	name := p.control().Case
	cells := seq.Filter(r.Cells, func(cell results.Cell) bool { return cell.Case == name })
	if len(cells) == 0 {
		return Tally{Other: p.judge(r, false)}
	}
	for _, cell := range cells {
		run := &results.Report{Cells: []results.Cell{cell}}
		switch asGood := p.judge(run, false); {
		case p.judge(run, true).Seen != nil:
			t.Shown++
		case asGood.Passed():
			t.Passed++
		default:
			t.Other = asGood
		}
	}
	return t
}

// judge returns the probe's control, judged as known-bad or as known-good.
func (p Probe) judge(r *results.Report, isBad bool) *results.Control {
	c := p.control()
	c.Bad = isBad
	if p.Episode != nil {
		judgeReplay(&c, p.Episode, r)
	} else {
		c.Judge(r)
	}
	return &c
}
