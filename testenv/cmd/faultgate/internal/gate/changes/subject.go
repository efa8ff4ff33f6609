package changes

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/upgrade"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const maxNamed = 3

// Subject returns a headline of what changed, from old to new: "franz-go v1.22.4 → v1.22.5, bus.go".
func (sc *Scope) Subject() string {
	var parts []string
	for _, ch := range sc.changed {
		parts = append(parts, changedModules(ch.base.clients(), ch.head.clients())...)
	}
	for _, u := range sc.untested {
		parts = append(parts, transition(evidence.LibraryName(u.Module), u.Base, u.Head))
	}
	for _, u := range sc.Brokers {
		parts = append(parts, transition(u.Broker, u.From, u.To))
	}
	if sc.code && (len(sc.files) == 0 || sc.Base.IsNew) {
		parts = append(parts, "your code")
	} else {
		parts = append(parts, seq.Map(sc.codeFiles(), filepath.Base)...)
	}
	for _, ch := range slices.Concat(sc.imports, sc.others) {
		parts = append(parts, changedModules(build{ch.base}.clients(), build{ch.head}.clients())...)
	}
	if len(parts) == 0 {
		parts = seq.Map(sc.files, filepath.Base)
	}
	if more := len(parts) - maxNamed; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(parts[:maxNamed], ", "), more)
	}
	return strings.Join(parts, ", ")
}

func changedModules(base, head []suite.ModuleVersion) (parts []string) {
	versionIn := func(side []suite.ModuleVersion, module string) string {
		return seq.Find(side, func(c suite.ModuleVersion) bool { return library.Current(c.Module) == library.Current(module) }).Version
	}
	for _, c := range slices.Concat(head, base) {
		from, to := versionIn(base, c.Module), versionIn(head, c.Module)
		part := transition(evidence.LibraryName(c.Module), from, to)
		if from != to && !slices.Contains(parts, part) {
			parts = append(parts, part)
		}
	}
	if len(parts) == 0 && len(head) > 0 { // Both sides take it from one directory, whose files differ.
		return []string{"the source of " + evidence.LibraryName(head[0].Module)}
	}
	return parts
}

func transition(name, from, to string) string {
	return name + " " + cmp.Or(from, "none") + " → " + cmp.Or(to, "none")
}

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

func (sc *Scope) withoutVerdict(result *gate.Comparison) []gate.Untested {
	var all []gate.Untested
	for _, ch := range slices.Concat(sc.changed, sc.importers()) {
		cases := sc.cases.Of(ch.module())
		reason, judged := "", false
		for _, one := range result.Changes {
			h := one.Head
			if h != nil && (cases.Named(h.SweepCase()) || len(h.VersionsOf(ch.module())) > 0) {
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
		switch {
		case judged:
		case len(cases) == 0 && reason == "":
			all = append(all, ch.untested(sc.noCase(ch)))
		default:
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
			if h == nil || h.Broker != u.Broker {
				return false
			}
			ranOnTarget := u.IsHead(h.BrokerVersion) || u.IsHead(h.BrokerUpgradedTo)
			return ranOnTarget && (ch.Kind == gate.Regressed || h.HasVerdict())
		})
		if !judged {
			reason := "no selected case has a verdict on " + u.To
			untested = append(untested, gate.Untested{Module: u.Broker, Base: u.From, Head: u.To, Reason: reason})
		}
	}
	return untested
}
