package findings

import (
	_ "embed" // for cases.json
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

//go:embed cases.json
var record []byte

// Case is the part of a catalogue entry that findings depend on.
type Case struct {
	Name      string                 `json:"case"`
	Claim     string                 `json:"claim,omitempty"`
	Package   string                 `json:"package"`
	Client    string                 `json:"client,omitempty"`
	Issue     string                 `json:"issue,omitempty"`
	KnownBad  []evidence.Combination `json:"known_bad,omitempty"`
	KnownGood []evidence.Combination `json:"known_good,omitempty"`
	// OpenBugs is empty unless the case belongs to a library's main adapter.
	OpenBugs []OpenBug `json:"open_bugs,omitempty"`
}

var recorded = sync.OnceValues(Recorded)

// Recorded returns the cases in the embedded cases.json.
func Recorded() (cases []Case, err error) {
	if err := json.Unmarshal(record, &cases); err != nil {
		return nil, fmt.Errorf("read cases.json: %w", err)
	}
	return cases, nil
}

func (p *Product) testedVersions(cases []Case) []string {
	versions := slices.Clone(p.Retested)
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
	slices.SortFunc(versions, versionrange.Compare)
	return slices.Compact(versions)
}

func issues(cases []Case) []string {
	urls := seq.Distinct(seq.Map(cases, func(c Case) string { return c.Issue }))
	return seq.Filter(urls, func(url string) bool { return url != "" })
}
