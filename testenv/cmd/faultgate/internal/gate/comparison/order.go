package comparison

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
)

// tier is a priority class of cases in a comparison.
type tier struct {
	name string
	// has reports whether a case belongs to the tier. The first matching tier wins.
	has func(*runner, results.Entry) bool
	// onBase selects the cases that the base runs regardless of the head's results. Nil selects none.
	onBase func(*runner, results.Entry) bool
	// share is the part of the remaining time that an optional tier may take. Zero marks a required tier.
	share float64
	// alone means that first runs of other tiers neither overlap with this tier nor run between it and its repeats.
	alone bool
	// afterSpareRuns means that the spare runs of the user's passing cases go before this tier.
	afterSpareRuns bool
}

// limitedOrder is the order of the tiers in a comparison that has a time limit. The tiers most likely to show a
// regression per CPU second come first.
var limitedOrder = []tier{
	{name: "cases listed as bad", has: func(r *runner, e results.Entry) bool { return r.plan.isListedForHead(e) }, alone: true},
	{name: "features", has: func(r *runner, e results.Entry) bool { return r.isFeature(e) && !r.raced.Named(e.Case) }, onBase: always},
	{name: "measurements", has: (*runner).measures, onBase: always, alone: true},
	{name: "situations", has: (*runner).recordsEndings, onBase: always},
	{name: "race detector", has: func(r *runner, e results.Entry) bool { return r.raced.Named(e.Case) }},
	{name: "core", has: (*runner).isCore},
	{name: "other cases", has: func(r *runner, e results.Entry) bool { return !e.IsSweep() && !r.plan.stallsOnBothSides(e) }, share: 0.4},
	{name: "sweep trials", has: (*runner).sweeps, share: 0.6, afterSpareRuns: true},
	{name: "episodes", has: (*runner).explores, share: 1, alone: true, afterSpareRuns: true},
	{name: "cases of bugs in both versions", has: always, share: 1, afterSpareRuns: true},
}

// fullOrder is the order of the tiers in a comparison without a time limit. Explorations run only as many episodes as
// the machine has time for, and sweeps get the most verdicts out of one broker.
var fullOrder = []tier{
	{
		name: "first suspects", has: func(r *runner, e results.Entry) bool { return r.plan.FailFast && r.plan.isSuspect(e) },
		onBase: (*runner).needsBaseSoon, alone: true,
	},
	{name: "features", has: (*runner).isFeature, onBase: always},
	{name: "measurements", has: (*runner).measures, onBase: always, alone: true},
	{name: "situations", has: (*runner).recordsEndings, onBase: always},
	{name: "episodes", has: (*runner).explores, alone: true},
	{name: "suspects", has: func(r *runner, e results.Entry) bool { return r.plan.isSuspect(e) }, onBase: (*runner).needsBaseSoon},
	{name: "sweep trials", has: (*runner).sweeps},
	{name: "other cases", has: always, onBase: (*runner).needsBaseSoon},
}

// costsClaim is the claim whose measurements other tests would disturb.
const costsClaim = "feature-costs"

// situationsClaim is a claim that times the client's calls, and mostly waits. It therefore runs separately from the
// other fault-free claims, which keep the CPUs busy.
const situationsClaim = "feature-situations"

func always(*runner, results.Entry) bool { return true }

func (r *runner) isFeature(e results.Entry) bool {
	return e.IsFeature() && !r.measures(e) && !r.recordsEndings(e)
}
func (*runner) recordsEndings(e results.Entry) bool { return e.ClaimID == situationsClaim }
func (*runner) measures(e results.Entry) bool       { return e.ClaimID == costsClaim }
func (*runner) sweeps(e results.Entry) bool         { return e.IsSweep() && !e.IsExploration() }
func (*runner) explores(e results.Entry) bool       { return e.IsExploration() }

// needsBaseSoon reports whether the base will probably have to run a case. Waiting for the head's expected failure
// would only delay that run, and need new clusters for each small batch.
func (r *runner) needsBaseSoon(e results.Entry) bool {
	return !r.plan.Quick || r.plan.Parallel > 1 && (r.plan.isSuspect(e) || alwaysFails(e, r.plan.Head.asReleases()))
}

// isCore reports whether a case must run before a time-limited decision. If InCore accepts no selected case with a
// fault, all but sweeps are required, so that "allow" has some evidence.
func (r *runner) isCore(e results.Entry) bool {
	switch {
	case e.IsSweep():
		return false
	case !r.hasCore, r.plan.hasNewBug(e):
		return true
	case e.ClaimID == settings.UpgradeClaim:
		return !slices.Equal(r.plan.Base.Brokers, r.plan.Head.Brokers)
	}
	return r.plan.InCore(e) && !r.plan.stallsOnBothSides(e)
}

type group struct {
	tier
	cases results.Catalogue
}

// groups sorts the cases into the tiers of the comparison's order, and leaves out the tiers without any.
func (r *runner) groups() (groups []*group) {
	order := fullOrder
	left := slices.Concat(r.plan.Cases, r.plan.Added)
	if r.plan.Within > 0 {
		order = limitedOrder
	}
	isCoreWithFault := func(e results.Entry) bool { return !e.IsFeature() && !e.IsOrdinary() && r.plan.InCore(e) }
	r.hasCore = r.plan.InCore != nil && slices.ContainsFunc(left, isCoreWithFault)
	for _, t := range order {
		g := &group{tier: t, cases: seq.Filter(left, func(e results.Entry) bool { return t.has(r, e) })}
		left = seq.Filter(left, func(e results.Entry) bool { return !g.cases.Named(e.Case) })
		if len(g.cases) > 0 {
			groups = append(groups, g)
		}
	}
	return groups
}

func (r *runner) firstRuns(g *group, cases results.Catalogue) []*job {
	added := seq.Filter(cases, func(e results.Entry) bool { return r.plan.Added.Named(e.Case) })
	onHead := seq.Filter(cases, func(e results.Entry) bool { return !added.Named(e.Case) })
	onBase := seq.Filter(onHead, func(e results.Entry) bool { return g.onBase != nil && g.onBase(r, e) })
	paired := r.plan.Within == 0 && r.plan.Parallel > 1 && r.plan.Base.Cache == "" && len(onBase) == len(onHead)
	return r.separateRaces(
		job{side: &r.plan.Head, group: g, share: g.share, cases: onHead, paired: paired},
		job{side: &r.plan.Base, group: g, share: g.share, cases: onBase, paired: paired},
		job{side: &r.plan.Head, group: g, share: g.share, cases: added, added: true},
	)
}

func (r *runner) limit() *gate.Limit {
	if r.plan.Within == 0 {
		return nil
	}
	l := &gate.Limit{Within: r.plan.Within}
	for _, g := range r.planned {
		l.Groups = append(l.Groups, gate.Group{Name: g.name, Cases: g.cases, Required: g.share == 0, BothSides: g.onBase != nil})
	}
	return l
}
