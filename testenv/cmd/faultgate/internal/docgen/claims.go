package docgen

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// BrokerTitles has the brokers' names as prose spells them, in the order of the pages.
var BrokerTitles = []string{"Kafka", "Pulsar", "RocketMQ"}

// ClaimsSection returns the table of docs/reference/claims.md. A claim has one row, however many clients and
// brokers it runs with, unless its text differs between the brokers.
func ClaimsSection(cases results.Catalogue) Section {
	type claim struct{ id, text string }
	brokers := map[claim][]string{}
	for _, title := range BrokerTitles {
		for _, e := range cases {
			c := claim{e.ClaimID, e.Claim}
			if e.Broker == strings.ToLower(title) && c.id != "" && !sweep.IsKey(c.id) && !slices.Contains(brokers[c], title) {
				brokers[c] = append(brokers[c], title)
			}
		}
	}
	rows := [][]string{{"claim", "brokers", "what must hold"}}
	for _, c := range slices.SortedFunc(maps.Keys(brokers), func(a, b claim) int {
		return cmp.Or(cmp.Compare(a.id, b.id), slices.Compare(brokers[a], brokers[b]), cmp.Compare(a.text, b.text))
	}) {
		rows = append(rows, []string{"`" + c.id + "`", strings.Join(brokers[c], ", "), c.text})
	}
	return Marked("docs/reference/claims.md", "claims", Table(rows))
}
