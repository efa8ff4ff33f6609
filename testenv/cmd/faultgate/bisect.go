package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/changes"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gobuild"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/selection"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/suite"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/upgrade"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

type bisect struct {
	options
	module, broker, good, bad string
	versions                  []string
}

func newBisect() *cobra.Command {
	var b bisect
	c := &cobra.Command{
		Use:     "bisect --case CASE (--client MODULE | --broker NAME) --good V --bad V [flags] [-- go test flags]",
		Short:   "find the first release of a client or broker that breaks or fixes a case",
		Example: `  faultgate bisect -case 'self-heal$' -client github.com/apache/pulsar-client-go -bad v0.18.0 -good v0.21.0`,
		Args:    noArguments,
		RunE:    b.run,
	}
	b.add(c)
	f := c.Flags()
	f.StringVar(&b.module, "client", "",
		"the client module to bisect; or MODULE=VERSION to fix the client's version while a broker is bisected")
	f.StringVar(&b.broker, "broker", "",
		"the broker to bisect: pulsar, kafka or rocketmq; or NAME=VERSION to fix its version while a client is bisected")
	f.StringVar(&b.good, "good", "", "a version with which the case recovers")
	f.StringVar(&b.bad, "bad", "", "a version with which the case fails")
	f.StringSliceVar(&b.versions, "versions", nil, "the releases to search; by default the go command's list, or the known releases of the broker")
	return c
}

type found struct {
	Case string `json:"case"`
	// Either Client or Broker names what was searched.
	Client string `json:"client,omitempty"`
	Broker string `json:"broker,omitempty"`
	// First is the first release after Last that has the same verdict as the newest release searched.
	First string `json:"first"`
	Last  string `json:"last"`
	// Heals is true if First fixes the case, and false if it breaks the case.
	Heals bool `json:"heals"`
	// Releases are the releases that were searched, oldest first.
	Releases []string `json:"releases"`
	// Untold are the releases between Last and First that could not be run.
	Untold []string `json:"untold,omitempty"`
}

func (f found) String() string {
	word, last := "breaks", "recovers"
	if f.Heals {
		word, last = "fixes", "fails"
	}
	text := fmt.Sprintf("%s: %s %s is the first release that %s it, of %s; %s still %s\n",
		f.Case, f.Client+f.Broker, f.First, word, strings.Join(f.Releases, ", "), f.Last, last)
	if len(f.Untold) > 0 {
		text += fmt.Sprintf("these releases could not be tested: %s\n", strings.Join(f.Untold, ", "))
	}
	return text
}

func (b *bisect) run(c *cobra.Command, goTestFlags []string) error {
	search, err := b.newSearch()
	if err := errors.Join(err, rejectRunFlag(goTestFlags, "bisect, which selects the tests itself")); err != nil {
		return err
	}
	s, err := b.suite(c, goTestFlags)
	if err != nil {
		return err
	}
	cases, err := b.selectCase(c, s, &search)
	if err != nil {
		return err
	}
	releases := search.releases
	if search.broker != "" {
		_, err = fetchBrokers(c, s, suite.Broker{Name: search.broker, Version: b.bad}, suite.Broker{Name: search.broker, Version: b.good})
	} else {
		releases, err = s.Module().Releases(c.Context(), b.module, b.versions, b.good, b.bad)
	}
	if err != nil {
		return err
	}
	only := s.Only(cases)
	recovers := func(version string) (bool, error) {
		return verdictOf(only.Run(c.Context(), search.at(version)))
	}
	last, first, err := firstChange(c.Context(), releases, b.good, recovers)
	if errors.As(err, new(results.FlagsRefused)) {
		return err
	}
	if err != nil {
		return exitEnvironment(c, err)
	}
	result := found{Case: cases[0].Case, Client: search.client, Broker: search.broker, First: releases[first], Last: releases[last], Heals: releases[0] == b.bad,
		Releases: releases, Untold: releases[last+1 : first]}
	return b.print(c, shown{result: result, text: result.String()}, results.ExitOK)
}

// verdictOf reports whether all tests of a report recovered.
func verdictOf(r *results.Report) (bool, error) {
	for _, cell := range r.Cells {
		if cell.Trial() != "" && cell.Outcome() == results.LeftOut {
			continue
		}
		switch cell.Verdict {
		case evidence.NotRecovered:
			return false, nil
		case evidence.Recovered:
		default:
			return false, fmt.Errorf("%s with %s: %s", cell.Case, cell.ClientVersion, cell.Reason)
		}
	}
	if err := r.Refused(); err != nil {
		return false, err
	}
	if len(r.Cells) == 0 {
		if len(r.Environment) > 0 {
			return false, errors.New(r.Environment[0].Output)
		}
		return false, errors.New("no test of the case ran")
	}
	return true, nil
}

// firstChange finds by binary search the first release that behaves like the newest. It returns that index, and the
// index of the latest earlier release that was seen to differ. Releases in between could not be run. It verifies both
// ends first.
func firstChange(ctx context.Context, releases []string, good string, recovers func(string) (bool, error)) (last, first int, err error) {
	low, high := 0, len(releases)-1
	for _, end := range []int{low, high} {
		got, err := recovers(releases[end])
		if err != nil {
			return 0, 0, err
		}
		if want := releases[end] == good; got != want {
			return 0, 0, fmt.Errorf("%s was given as %s", releases[end], map[bool]string{true: "good, but the case does not recover with it", false: "bad, but the case recovers with it"}[want])
		}
	}
	heals, untold := releases[high] == good, map[int]bool{}
	for {
		var left []int
		for i := low + 1; i < high; i++ {
			if !untold[i] {
				left = append(left, i)
			}
		}
		if len(left) == 0 {
			return low, high, nil
		}
		middle := left[len(left)/2]
		switch got, err := recovers(releases[middle]); {
		case ctx.Err() != nil:
			return 0, 0, fmt.Errorf("interrupted between %s and %s", releases[low], releases[high])
		case err != nil:
			untold[middle] = true // the run has already printed the error
		case got == heals:
			high = middle
		default:
			low = middle
		}
	}
}

// search names the client or broker whose releases bisect tries, and the versions that it keeps fixed.
type search struct {
	// One of client and broker is set.
	client, broker string
	fixed          suite.Set
	// releases is nil until the go command has listed those of a client.
	releases []string
}

// newSearch parses --client and --broker. The flag without a version names the client or broker to bisect.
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
		err = gobuild.CheckReleases(b.good, b.bad, b.versions)
	}
	found.fixed = sets[0]
	return found, err
}

// at returns the versions of the run that tests one release.
func (f search) at(version string) suite.Set {
	set := f.fixed
	if f.broker != "" {
		set.Brokers = []suite.Broker{{Name: f.broker, Version: version}}
	} else {
		set.Clients = []suite.Client{{Module: f.client, Version: version}}
	}
	return set
}

// selectCase returns the one case that --case names. A search of broker releases that runs in a service's module uses
// that service's client version.
func (b *bisect) selectCase(c *cobra.Command, s *suite.Suite, f *search) (results.Catalogue, error) {
	query := b.query(c, s)
	var deployed changes.Deployed
	if f.broker != "" {
		var err error
		if deployed, err = query.Deployed(c.Context(), f.fixed); err != nil {
			return nil, exitFor(c, err)
		}
	}
	cases, err := query.Select(c.Context(), f.at(b.good), deployed)
	switch {
	case err != nil:
		return nil, exitFor(c, err)
	case len(cases) > 1:
		return nil, fmt.Errorf("--case %q matches %d cases; bisect needs exactly one, such as ^%s$", b.pattern, len(cases), cases[0].Case)
	case f.broker != "" && !cases[0].About.Broker():
		return nil, fmt.Errorf("%s always starts the same release of its broker", cases[0].Case)
	}
	f.fixed = selection.WithService(f.fixed, deployed, cases)
	return cases, nil
}
