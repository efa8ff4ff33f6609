package comparison

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/upgrade"
)

// Untested returns the changed clients and brokers without a verdict. result is nil if no case has run.
func (sc *Scope) Untested(result *gate.Comparison) []gate.Untested {
	if result != nil {
		return slices.Concat(sc.untested, sc.withoutVerdict(result), untestedBrokers(sc.Brokers, result))
	}
	all := append(untestedBrokers(sc.Brokers, nil), sc.untested...)
	for _, ch := range slices.Concat(sc.changed, sc.importers()) {
		all = append(all, ch.untested("its cases did not run"))
	}
	return all
}

// withoutVerdict returns the changed clients of which no case got a verdict on the head.
func (sc *Scope) withoutVerdict(result *gate.Comparison) []gate.Untested {
	var all []gate.Untested
	for _, ch := range slices.Concat(sc.changed, sc.importers()) {
		cases := sc.cases.Of(ch.module())
		reason, judged := "", false
		for _, one := range result.Changes {
			if h := one.Head; h != nil && cases.Named(h.SweepCase()) {
				judged = judged || one.Kind == gate.Regressed || h.HasVerdict()
				if h.Reason != "" {
					reason = cmp.Or(reason, ": "+h.Reason)
				}
			}
		}
		for _, u := range result.Uncompiled {
			if u.Head != "" && slices.ContainsFunc(cases, func(e results.Entry) bool { return e.Package == u.Package }) {
				reason = cmp.Or(reason, ": "+u.Reason())
			}
		}
		if !judged {
			all = append(all, ch.untested("none of its cases has a verdict"+reason))
		}
	}
	return all
}

// untestedBrokers returns the upgrades on whose target no case reached a verdict. result is nil if none ran.
func untestedBrokers(all upgrade.Upgrades, result *gate.Comparison) (untested []gate.Untested) {
	for _, u := range all {
		judged := result != nil && slices.ContainsFunc(result.Changes, func(ch gate.Change) bool {
			h := ch.Head
			return h != nil && h.Broker == u.Broker && (u.IsHead(h.BrokerVersion) || u.IsHead(h.BrokerUpgradedTo)) &&
				(ch.Kind == gate.Regressed || h.HasVerdict())
		})
		if !judged {
			untested = append(untested, gate.Untested{Module: u.Broker, Base: u.From, Head: u.To, Reason: "no selected case has a verdict on " + u.To})
		}
	}
	return untested
}
