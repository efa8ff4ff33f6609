package findings

import (
	_ "embed" // for cases.json
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

//go:embed cases.json
var record []byte

// Case is the part of a catalogue entry that findings depend on. The JSON names are those of
// faultgate list.
type Case struct {
	Name      string                `json:"case"`
	Claim     string                `json:"claim,omitempty"`
	Package   string                `json:"package"`
	Client    string                `json:"client,omitempty"`
	Issue     string                `json:"issue,omitempty"`
	KnownBad  []results.Combination `json:"known_bad,omitempty"`
	KnownGood []results.Combination `json:"known_good,omitempty"`
}

// Record returns a catalogue's cases that list known-bad or known-good versions.
func Record(catalogue results.Catalogue) []Case {
	var cases []Case
	for _, e := range catalogue {
		if len(e.KnownBad)+len(e.KnownGood) > 0 {
			if len(e.KnownBad) == 0 {
				e.Claim = "" // Only the export of a bug needs it.
			}
			cases = append(cases, Case{e.Case, e.Claim, e.Package, e.Client, e.Issue, versionsOnly(e.KnownBad), versionsOnly(e.KnownGood)})
		}
	}
	return cases
}

// Recorded returns the cases in the embedded cases.json.
func Recorded() (cases []Case, err error) {
	if err := json.Unmarshal(record, &cases); err != nil {
		return nil, fmt.Errorf("read cases.json: %w", err)
	}
	return cases, nil
}

func versionsOnly(all []results.Combination) []results.Combination {
	return seq.Map(all, func(c results.Combination) results.Combination {
		return results.Combination{Client: c.Client, Broker: c.Broker, Versions: c.Versions, Sometimes: c.Sometimes}
	})
}

func (p *Product) testedVersions(cases []Case) (versions []string) {
	for _, c := range cases {
		// A broker's package names begin with the broker's name.
		about := c.Client == p.Module
		if p.Module == "" {
			about = strings.HasPrefix(c.Name, p.BrokerName())
		}
		if about {
			versions = append(versions, p.VersionsIn(slices.Concat(c.KnownBad, c.KnownGood))...)
		}
	}
	slices.SortFunc(versions, results.ByVersion)
	return slices.Compact(versions)
}

func issues(cases []Case) []string {
	urls := seq.Distinct(seq.Map(cases, func(c Case) string { return c.Issue }))
	return seq.Filter(urls, func(url string) bool { return url != "" })
}
