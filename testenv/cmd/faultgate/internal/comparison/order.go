package comparison

import (
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// tier is a group of cases in the order of a comparison with a time limit.
type tier struct {
	name string
	// has selects the cases. A case belongs to the first tier that has it.
	has func(*runner, results.Entry) bool
	// share is the part of the remaining time that an optional tier may take. Zero is a tier that a decision requires.
	share float64
	// bothSides runs the base regardless of the head's results.
	bothSides bool
}

// order has the tiers that are most likely to show a regression for their CPU time first.
var order = []tier{
	{name: "cases listed as bad", has: (*runner).isListedForHead},
	{name: "features", has: func(r *runner, e results.Entry) bool { return e.IsFeature() && !r.raced.Named(e.Case) }, bothSides: true},
	{name: "race detector", has: func(r *runner, e results.Entry) bool { return r.raced.Named(e.Case) }},
	{name: "core", has: (*runner).isCore},
	{name: "other cases", has: func(r *runner, e results.Entry) bool { return !e.IsSweep() && !r.stallsOnBothSides(e) }, share: 0.4},
	{name: "sweep trials", has: func(_ *runner, e results.Entry) bool { return e.IsSweep() && !e.IsExploration() }, share: 0.6},
	{name: "episodes", has: func(_ *runner, e results.Entry) bool { return e.IsExploration() }, share: 1},
	{name: "cases of bugs in both versions", has: func(*runner, results.Entry) bool { return true }, share: 1},
}

const (
	// reserveShare is the part of the limit in which no optional tier runs, so that a difference can be confirmed.
	reserveShare = 0.25
	// minWindow is the least time for which clusters are worth starting, and fairWindow what a tier gets if it can,
	// whatever its share.
	minWindow  = 20 * time.Second
	fairWindow = 45 * time.Second
	// episodeShare is the part of their window in which episodes are drawn. Replays and costs take the rest.
	episodeShare = 0.3
)

// isListedForHead leaves intermittent failures to the core, where they run beside other cases.
func (r *runner) isListedForHead(e results.Entry) bool {
	return !e.IsSweep() && !e.IsFeature() && alwaysFails(e, r.Head.Set) && r.hasNewBug(e)
}

// hasNewBug reports whether a case is known to fail with the head only. Its own list may have single versions.
func (r *runner) hasNewBug(e results.Entry) bool {
	listed := listedAsBad(e, r.Head.Set) && !listedAsBad(e, r.Base.Set)
	return slices.Contains(r.Findings.Added, e.Case) || listed && !slices.Contains(r.Findings.Shared, e.Case)
}

// isCore takes all selected cases if none is in the core, so that "allow" rests on something.
func (r *runner) isCore(e results.Entry) bool {
	switch {
	case e.IsSweep():
		return false
	case !r.hasCore, r.hasNewBug(e):
		return true
	case e.ClaimID == settings.UpgradeClaim:
		return !slices.Equal(r.Base.Brokers, r.Head.Brokers)
	}
	return r.InCore(e) && !r.stallsOnBothSides(e)
}

// stallsOnBothSides reports whether a case is known to wait out a deadline with either version. It takes long, and
// shows little.
func (r *runner) stallsOnBothSides(e results.Entry) bool {
	e.KnownBad = slices.DeleteFunc(slices.Clone(e.KnownBad), func(c results.Combination) bool {
		return c.Symptom != "" && c.Symptom != evidence.Stall
	})
	listed := listedAsBad(e, r.Head.Set) && listedAsBad(e, r.Base.Set)
	return r.Base.Code == r.Head.Code && (listed || slices.Contains(r.Findings.Shared, e.Case))
}
