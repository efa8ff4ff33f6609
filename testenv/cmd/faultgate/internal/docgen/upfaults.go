package docgen

import (
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/up"
)

// UpFaultsSection returns the table of the faults that faultgate inject takes.
func UpFaultsSection() Section {
	rows := [][]string{{"fault", "does", "needs", "`-node`", "needs healing"}}
	yes := map[bool]string{true: "yes"}
	for _, d := range up.Describe("") {
		var needs []string
		if d.Brokers != nil {
			needs = append(needs, strings.Join(d.Brokers, " or "))
		}
		if d.Needs != "" {
			needs = append(needs, d.Needs)
		}
		rows = append(rows, []string{"`" + d.Usage + "`", d.Does, strings.Join(needs, ", "), yes[d.TakesNode], yes[!d.OneShot]})
	}
	return Marked("docs/reference/up.md", "faults", Table(rows))
}
