package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/comparison"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/upgrade"
)

// search is what bisect varies, and what it keeps fixed.
type search struct {
	// One of client and broker is set.
	client, broker string
	fixed          suite.Set
	// releases is nil until the go command has listed those of a client.
	releases []string
}

// newSearch reads --client and --broker. The one without a version is searched.
func (b *bisect) newSearch() (search, error) {
	if b.pattern == "" || b.module == "" && b.broker == "" || b.good == "" || b.bad == "" {
		return search{}, errors.New("--case, --good, --bad, and --client or --broker are all needed")
	}
	var found search
	var clients, brokers []string
	if strings.Contains(b.module, "=") {
		clients = []string{b.module}
	} else {
		found.client = b.module
	}
	if strings.Contains(b.broker, "=") {
		brokers = []string{b.broker}
	} else {
		found.broker = b.broker
	}
	switch {
	case found.client != "" && found.broker != "":
		return found, errors.New("bisect searches the releases of a client or of a broker: give the other one a version, " +
			"such as --broker kafka=4.0.0")
	case found.client == "" && found.broker == "" && b.module != "":
		module, _, _ := strings.Cut(b.module, "=")
		return found, fmt.Errorf("--client %q: bisect takes the module alone, %s; its versions go into --good and --bad", b.module, module)
	case found.client == "" && found.broker == "":
		name, _, _ := strings.Cut(b.broker, "=")
		return found, fmt.Errorf("--broker %q: bisect takes the name alone, %s; its versions go into --good and --bad", b.broker, name)
	}
	sets, err := suite.Sets(clients, brokers)
	switch {
	case err != nil:
		return found, err
	case len(sets) > 1:
		return found, errors.New("the client or broker that is not bisected takes only one version")
	case found.broker != "":
		found.releases, err = upgrade.Releases(found.broker, b.good, b.bad, b.versions)
	default:
		err = suite.CheckReleases(b.good, b.bad, b.versions)
	}
	found.fixed = sets[0]
	return found, err
}

// at returns what to run one of the releases with.
func (f search) at(version string) suite.Set {
	set := f.fixed
	if f.broker != "" {
		set.Brokers = []suite.Broker{{Name: f.broker, Version: version}}
	} else {
		set.Clients = []suite.Client{{Module: f.client, Version: version}}
	}
	return set
}

// selectCase returns the one case that --case names. In a service, a search of brokers uses its client's version.
func (b *bisect) selectCase(c *cobra.Command, s *suite.Suite, f *search) (results.Catalogue, error) {
	r := run{options: b.options}
	var deployed comparison.Deployed
	if f.broker != "" {
		var err error
		if deployed, err = r.deployed(c, s, f.fixed); err != nil {
			return nil, err
		}
	}
	cases, err := r.selected(c, s, f.at(b.good), deployed)
	switch {
	case err != nil:
		return nil, err
	case len(cases) > 1:
		return nil, fmt.Errorf("--case %q matches %d cases; bisect needs exactly one, such as ^%s$", b.pattern, len(cases), cases[0].Case)
	case f.broker != "" && !cases[0].About.Broker():
		return nil, fmt.Errorf("%s always starts the same release of its broker", cases[0].Case)
	}
	f.fixed = withService(f.fixed, deployed, cases)
	return cases, nil
}
