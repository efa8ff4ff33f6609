package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/upgrade"
	distributions "github.com/brokerfault/brokerfault/testenv/internal/cluster/catalogue"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime/auto"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
)

// newRuntime is replaced by tests whose cases start no broker.
var newRuntime = auto.New

// fetchBrokers downloads brokers, so that a version that does not exist is reported before any test runs. It returns
// the version of each, which for an image is known only now.
func fetchBrokers(c *cobra.Command, s *suite.Suite, brokers ...suite.Broker) (versions []string, err error) {
	in, err := settings.Parse(slices.Concat(os.Environ(), s.Env))
	if err != nil {
		return nil, err
	}
	rt, err := newRuntime(c.Context(), auto.Choice{Runtime: in.Runtime, Cache: in.Cache, BaseImage: in.BaseImage})
	if err != nil {
		return nil, exitEnvironment(c, err)
	}
	for _, b := range brokers {
		bill, err := distributions.Jars(b.Name, b.Version)
		if err != nil {
			return nil, err
		}
		made, err := rt.Prepare(c.Context(), bill, func(format string, args ...any) { _, _ = fmt.Fprintf(s.Stderr, format+"\n", args...) })
		switch {
		case errors.Is(err, dist.ErrNotThere):
			return nil, fmt.Errorf("%s %s is not available: %w", b.Name, b.Version, err)
		case errors.Is(err, dist.ErrImageNeedsContainers):
			return nil, err
		case err != nil:
			return nil, exitEnvironment(c, err)
		}
		versions = append(versions, cmp.Or(bill.Version, made.Version))
	}
	return versions, nil
}

// fetchUpgrades downloads both versions of each broker, and has the suite roll its clusters between them.
func fetchUpgrades(c *cobra.Command, s *suite.Suite, all upgrade.Upgrades) error {
	for i, u := range all {
		// The head is the more likely to be mistyped.
		versions, err := fetchBrokers(c, s, suite.Broker{Name: u.Broker, Version: u.To}, suite.Broker{Name: u.Broker, Version: u.From})
		if err == nil {
			err = all[i].CheckPath(versions[1], versions[0])
		}
		if err != nil {
			return err
		}
	}
	s.Env = append(s.Env, all.Settings()...)
	return nil
}

// fetchDefaultBrokers downloads the brokers that the cases name, in the versions of the settings, so that this takes
// none of a limited time.
func fetchDefaultBrokers(c *cobra.Command, s *suite.Suite, cases gate.Catalogue) error {
	in, err := settings.Parse(slices.Concat(os.Environ(), s.Env))
	if err != nil {
		return err
	}
	var brokers []suite.Broker
	for _, b := range in.Brokers() {
		if slices.ContainsFunc(cases, func(e gate.Entry) bool { return e.Broker == b.Broker || s.Builtin() && suite.BrokerOf(e) == b.Broker }) {
			brokers = append(brokers, suite.Broker{Name: b.Broker, Version: b.Version})
		}
	}
	if len(brokers) > 0 {
		_, err = fetchBrokers(c, s, brokers...)
	}
	return err
}

// upgrades reports whether a client is one of a broker that changes.
func (sc *scope) upgrades(module string) bool {
	return slices.ContainsFunc(sc.brokers, func(u upgrade.Upgrade) bool { return evidence.SpeaksTo(module, u.Broker) })
}

// findBrokerClients sets sc.brokerClients, and returns the libraries whose cases have to be listed for the upgrades.
// The cases about a broker itself lie beside those of its client in brokerfault's own module.
func (sc *scope) findBrokerClients(c *cobra.Command, at *about) (libraries []string) {
	for _, u := range sc.brokers {
		used := slices.DeleteFunc(pathsOf(slices.Concat(sc.changed, sc.same)), func(m string) bool { return !evidence.SpeaksTo(m, u.Broker) })
		builtin := library.All[slices.IndexFunc(library.All, func(l library.Library) bool { return l.Broker == u.Broker && l.Package == "" })].Module
		if len(used) == 0 {
			used = []string{builtin}
			at.note(c, fmt.Sprintf("no client of %s that has cases was found in a go.mod, so brokerfault's version of %s is tested", u.Broker, builtin))
		}
		sc.brokerClients = append(sc.brokerClients, used...)
		libraries = append(append(libraries, used...), builtin)
	}
	return libraries
}

// selectCases returns the cases whose verdict a change of clients or brokers can alter. It notes those that it
// leaves out although they involve a changed client or broker.
func (sc *scope) selectCases(c *cobra.Command, at *about) gate.Catalogue {
	var selected gate.Catalogue
	var ofBroker, pinned []string
	for _, e := range sc.cases {
		one := gate.Catalogue{e}
		u, upgraded := sc.brokers.Of(suite.BrokerOf(e))
		byClient := len(one.Of(pathsOf(sc.changed)...)) > 0
		byBroker := upgraded && (sc.brokerClients == nil || e.TestsBroker() || len(one.Of(sc.brokerClients...)) > 0) ||
			suite.BrokerOf(e) == "" && len(sc.brokers) > 0
		switch {
		case e.ClaimID == settings.UpgradeClaim && u.NotRolled != "":
		case sc.code, byClient && e.About.Client(), byBroker && e.About.Broker():
			selected = append(selected, e)
		case byBroker:
			pinned = append(pinned, e.Case)
		case byClient:
			ofBroker = append(ofBroker, e.Case)
		}
	}
	if ofBroker != nil {
		at.note(c, "not run, because they are about the broker and not the client: "+strings.Join(ofBroker, ", "))
	}
	if pinned != nil {
		at.note(c, "not run, because they always start the same broker release: "+strings.Join(pinned, ", "))
	}
	for _, u := range sc.brokers {
		rolls := slices.ContainsFunc(selected, func(e gate.Entry) bool { return e.ClaimID == settings.UpgradeClaim && e.Broker == u.Broker })
		if !rolls {
			at.note(c, fmt.Sprintf("no running cluster is rolled from %v: %s", u, cmp.Or(u.NotRolled, "no selected case is a suite's claim "+settings.UpgradeClaim)))
		}
	}
	return selected
}

// untestedBrokers returns the upgrades on whose target no case reached a verdict. result is nil if none ran.
func untestedBrokers(all upgrade.Upgrades, result *gate.Comparison) (untested []gate.Untested) {
	for _, u := range all {
		judged := result != nil && slices.ContainsFunc(result.Changes, func(ch gate.Change) bool {
			h := ch.Head
			return h != nil && h.Broker == u.Broker && (u.IsHead(h.BrokerVersion) || u.IsHead(h.BrokerUpgradedTo)) &&
				(ch.Kind == gate.Regressed || h.Verdict == evidence.Recovered || h.Verdict == evidence.NotRecovered)
		})
		if !judged {
			untested = append(untested, gate.Untested{Module: u.Broker, Base: u.From, Head: u.To, Reason: "no selected case has a verdict on " + u.To})
		}
	}
	return untested
}
