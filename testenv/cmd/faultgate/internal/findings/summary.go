package findings

import (
	"slices"
	"strings"

	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// Fails lists the versions with which the bug was reproduced: "v1.22.3, v1.22.4 on Kafka 3.9.2, 4.4.0".
func (f *Finding) Fails() string {
	all := f.knownBad()
	// A version that is listed for a particular broker need not be repeated without one.
	return f.product.summarize(slices.DeleteFunc(slices.Clone(all), func(c results.Combination) bool {
		return c.Broker == "" && slices.ContainsFunc(all, func(o results.Combination) bool { return o.Broker != "" && o.Client == c.Client })
	}))
}

// Passes lists the tested versions that pass the first case. It is empty if there are none.
func (f *Finding) Passes() string {
	if !f.Reproduced() {
		return ""
	}
	return f.product.summarize(f.cases[0].KnownGood)
}

// LastTested returns the newest release with which the bug was reproduced, or "" for a reported bug.
func (f *Finding) LastTested() string {
	releases := slices.DeleteFunc(f.failing(), module.IsPseudoVersion)
	if len(releases) == 0 {
		return ""
	}
	return slices.MaxFunc(releases, results.ByVersion)
}

// summarize groups the brokers on which the same clients were tested.
func (p *Product) summarize(all []results.Combination) string {
	clientsOn := map[string][]string{}
	for _, c := range all {
		clientsOn[c.Broker] = append(clientsOn[c.Broker], c.Client)
	}
	brokersOf := map[string][]string{}
	for broker, clients := range clientsOn {
		brokersOf[list(clients)] = append(brokersOf[list(clients)], broker)
	}
	var groups []string
	for clients, brokers := range brokersOf {
		switch {
		case slices.Contains(brokers, ""):
			groups = append(groups, clients)
		case clients == "":
			groups = append(groups, p.Broker+" "+list(brokers))
		default:
			groups = append(groups, clients+" on "+p.Broker+" "+list(brokers))
		}
	}
	slices.Sort(groups)
	return strings.Join(groups, "; ")
}

func list(versions []string) string {
	return strings.Join(slices.Compact(slices.SortedFunc(slices.Values(versions), results.ByVersion)), ", ")
}
