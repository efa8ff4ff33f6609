package comparison

import (
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// listedAsBad reports whether a case is known to fail with the set's version of its client or its broker.
func listedAsBad(e results.Entry, set suite.Set) bool {
	broker := slices.IndexFunc(set.Brokers, func(b suite.Broker) bool { return b.Name == suite.BrokerOf(e) })
	return slices.ContainsFunc(e.KnownBad, func(at results.Combination) bool {
		if broker >= 0 && at.Broker != "" {
			if listed := at.Broker == set.Brokers[broker].Version; !listed || at.Client == "" {
				return listed
			}
		}
		return slices.ContainsFunc(set.Clients, func(c suite.ModuleVersion) bool {
			return library.Current(c.Module) == library.Current(e.Client) && at.Covers(c.Version)
		})
	})
}

// alwaysFails is like listedAsBad, but ignores intermittent failures.
func alwaysFails(e results.Entry, set suite.Set) bool {
	e.KnownBad = slices.DeleteFunc(slices.Clone(e.KnownBad), func(c results.Combination) bool { return c.Sometimes })
	return listedAsBad(e, set)
}

// isSuspect reports whether a case is known to fail with the head's versions only, and so should run early. An early
// run needs extra clusters, so intermittent failures count only with FailFast.
func (p *Plan) isSuspect(e results.Entry) bool {
	if e.IsSweep() || p.Base.Cache != "" {
		return false
	}
	head := p.Head.asReleases()
	mayFail := alwaysFails(e, head) || (p.FailFast && listedAsBad(e, head))
	return mayFail && !listedAsBad(e, p.Base.asReleases())
}

// isListedForHead reports whether a case is known to always fail with the head only. Intermittent failures run with the
// core cases.
func (p *Plan) isListedForHead(e results.Entry) bool {
	return !e.IsSweep() && !e.IsFeature() && alwaysFails(e, p.Head.asReleases()) && p.hasNewBug(e)
}

// listedForHead returns the cases that are listed as always failing with the head, and not with the base.
func (p *Plan) listedForHead() map[string]bool {
	names := map[string]bool{}
	if p.hasFork() || p.runs() > 1 { // With -count, the first two runs share a broker.
		return names
	}
	for _, e := range p.Cases {
		names[e.Case] = alwaysFails(e, p.Head.Set) && !listedAsBad(e, p.Base.Set) && p.hasNewBug(e)
	}
	return names
}

// hasNewBug reports whether a case is known to fail with the head only. It also uses the findings, because a case may
// list only single versions.
func (p *Plan) hasNewBug(e results.Entry) bool {
	listed := listedAsBad(e, p.Head.asReleases()) && !listedAsBad(e, p.Base.asReleases())
	return slices.Contains(p.Findings.Added, e.Case) || listed && !slices.Contains(p.Findings.Shared, e.Case)
}

// stallsOnBothSides reports whether a case is known to stall until its deadline with both versions, which is slow and
// uninformative.
func (p *Plan) stallsOnBothSides(e results.Entry) bool {
	e.KnownBad = slices.DeleteFunc(slices.Clone(e.KnownBad), func(c results.Combination) bool {
		return c.Symptom != "" && c.Symptom != evidence.Stall
	})
	listed := listedAsBad(e, p.Head.asReleases()) && listedAsBad(e, p.Base.asReleases())
	return p.Base.Code == p.Head.Code && (listed || slices.Contains(p.Findings.Shared, e.Case))
}

// sharedBugs returns the intermittent bugs with a conclusive symptom, such as data loss, that the claims list for both
// sides' versions. It is empty if the user's code differs too, because that code may be what loses the data.
func (p *Plan) sharedBugs() (bugs []gate.SharedBug) {
	for _, e := range p.Cases {
		for _, bad := range e.KnownBad {
			one := results.Entry{Client: e.Client, KnownBad: []results.Combination{bad}}
			intermittent := e.ClaimID != "" && bad.Sometimes && bad.Symptom.Conclusive() && bad.Check != ""
			if intermittent && p.Base.Code == p.Head.Code && listedAsBad(one, p.Base.Set) && listedAsBad(one, p.Head.Set) {
				bugs = append(bugs, gate.SharedBug{Client: e.Client, Check: bad.Check})
			}
		}
	}
	return bugs
}

// listedForBoth returns the cases whose known failures on the head are all known for the base too. A time-limited
// comparison attributes these failures to both sides without running the base. Explorations are excluded, because they
// do not report their known failures.
func (p *Plan) listedForBoth() map[string]bool {
	names := map[string]bool{}
	if p.Within == 0 || p.Base.Code != p.Head.Code || p.hasFork() {
		return names
	}
	for _, e := range p.Cases {
		names[e.Case] = !e.IsExploration() && !listsOnlyForHead(e, p.Base.Set, p.Head.Set)
	}
	return names
}

// listsNewBug returns the cases that list a failure for the head and not for the base. Explorations do not report their
// known failures, so the findings stand in for those.
func (p *Plan) listsNewBug() map[string]bool {
	names := map[string]bool{}
	// A client that the change adds has no base, and may fail with its open bugs.
	hasBase := func(e results.Entry) bool { return slices.Contains(p.Base.Modules(), e.Client) }
	for _, e := range slices.Concat(p.Cases, seq.Filter(p.Added, hasBase)) {
		names[e.Case] = slices.Contains(p.Findings.Added, e.Case) || listsOnlyForHead(e, p.Base.asReleases(), p.Head.asReleases())
	}
	return names
}

// listsOnlyForHead reports whether a case, or one of its trials, lists a failure for the head and not for the base.
func listsOnlyForHead(e results.Entry, base, head suite.Set) bool {
	ofTrials := slices.Concat(slices.Collect(maps.Values(e.KnownTrials))...)
	return slices.ContainsFunc(append(ofTrials, e.KnownBad...), func(bad results.Combination) bool {
		one := e
		one.KnownBad = []results.Combination{bad}
		return listedAsBad(one, head) && !listedAsBad(one, base)
	})
}
