package changes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate/upgrade"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/run/suite"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// upgrades reports whether the broker of a client module changes.
func (sc *Scope) upgrades(module string) bool {
	return slices.ContainsFunc(sc.Brokers, func(u upgrade.Upgrade) bool { return evidence.SpeaksTo(module, u.Broker) })
}

// findBrokerClients sets sc.brokerClients, and returns the libraries whose cases have to be listed for the upgrades.
// The cases about a broker itself are in brokerfault's root module, with the cases of its client.
func (sc *Scope) findBrokerClients() (libraries []string) {
	for _, u := range sc.Brokers {
		used := seq.Filter(pathsOf(slices.Concat(sc.changed, sc.same)), func(m string) bool { return evidence.SpeaksTo(m, u.Broker) })
		builtin := seq.Find(library.All, func(l library.Library) bool { return l.Broker == u.Broker && l.Package == "" }).Module
		if len(used) == 0 {
			used = []string{builtin}
			sc.Note(fmt.Sprintf("no go.mod has a supported client of %s, so brokerfault's version of %s is tested", u.Broker, builtin))
		}
		sc.brokerClients = append(sc.brokerClients, used...)
		libraries = append(libraries, used...)
		libraries = append(libraries, builtin)
	}
	return libraries
}

// selectCases returns the cases whose verdict a change of clients or brokers can alter, or all of the user's own. It adds
// a note on the omitted cases that involve a changed client or broker.
func (sc *Scope) selectCases() results.Catalogue {
	var selected results.Catalogue
	var ofBroker, pinned []string
	ofImporters := sc.casesOfImporters()
	for _, e := range sc.cases {
		one := results.Catalogue{e}
		u, upgraded := sc.Brokers.Of(suite.BrokerOf(e))
		byClient := len(one.Of(pathsOf(sc.changed)...)) > 0
		testsUpgrade := upgraded && (sc.brokerClients == nil || e.TestsBroker() || len(one.Of(sc.brokerClients...)) > 0)
		// A case whose broker is unknown may use any of the upgraded ones.
		byBroker := testsUpgrade || suite.BrokerOf(e) == "" && len(sc.Brokers) > 0
		switch {
		case e.ClaimID == settings.UpgradeClaim && u.NotRolled != "":
		case sc.Own, ofImporters.Named(e.Case), byClient && e.About.Client(), byBroker && e.About.Broker():
			selected = append(selected, e)
		case byBroker:
			pinned = append(pinned, e.Case)
		case byClient:
			ofBroker = append(ofBroker, e.Case)
		}
	}
	sc.isPartial = sc.isPartial || len(ofBroker)+len(pinned) > 0
	if ofBroker != nil {
		sc.Note("not run, because they are about the broker and not the client: " + strings.Join(ofBroker, ", "))
	}
	if pinned != nil {
		sc.Note("not run, because they always start the same broker release: " + strings.Join(pinned, ", "))
	}
	for _, u := range sc.Brokers {
		rolls := slices.ContainsFunc(selected, func(e results.Entry) bool {
			return e.ClaimID == settings.UpgradeClaim && e.Broker == u.Broker
		})
		if !rolls {
			sc.Note(fmt.Sprintf("no running cluster is rolled from %v: %s", u,
				cmp.Or(u.NotRolled, "no selected case is a suite's claim "+settings.UpgradeClaim)))
		}
	}
	return selected
}
