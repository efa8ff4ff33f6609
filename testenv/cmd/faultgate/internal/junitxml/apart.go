package junitxml

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// ranAs is a case with the versions, runtime and request of its run.
type ranAs struct{ pkg, name, client, broker, runtime, with string }

func ranAsOf(c results.Cell) ranAs {
	return ranAs{
		c.Package, c.Case, strings.TrimSpace(c.ClientName() + " " + c.Version()),
		strings.TrimSpace(c.Broker + " " + c.BrokerVersion), c.Runtime, c.With,
	}
}

// versionsApart returns the suffixes of test names for cases that ran with several versions: "
// [franz-go v1.22.3, kafka 4.0.0]". GitLab and Jenkins identify a test by class and name only,
// and would confuse such tests. The runtime and the requested versions are included if they
// differ between runs.
func versionsApart(cells []results.Cell) map[ranAs]string {
	type test struct{ pkg, name string }
	ran := map[test][]ranAs{}
	for _, c := range cells {
		t, r := test{c.Package, c.Case}, ranAsOf(c)
		if !slices.Contains(ran[t], r) {
			ran[t] = append(ran[t], r)
		}
	}
	apart := map[ranAs]string{}
	for _, all := range ran {
		if len(all) == 1 {
			continue
		}
		runtimes := slices.ContainsFunc(all, func(r ranAs) bool { return r.runtime != all[0].runtime })
		for _, r := range all {
			words := []string{r.client, r.broker}
			if runtimes {
				words = append(words, r.runtime)
			}
			// A case that names its own broker has the same versions, whichever were requested.
			if slices.ContainsFunc(all, func(other ranAs) bool { return other.with != r.with && sameVersions(other, r) }) {
				words = append(words, "asked for "+cmp.Or(r.with, "nothing"))
			}
			words = slices.DeleteFunc(words, func(w string) bool { return w == "" })
			if len(words) > 0 {
				apart[r] = " [" + strings.Join(words, ", ") + "]"
			}
		}
	}
	return apart
}

func sameVersions(a, b ranAs) bool {
	a.with = b.with
	return a == b
}
