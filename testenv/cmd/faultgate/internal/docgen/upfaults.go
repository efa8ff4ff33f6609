package docgen

import (
	"maps"
	"slices"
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

// UpSettingsSection has the settings of up's brokers that differ from their built-in defaults.
func UpSettingsSection() Section {
	rows := [][]string{{"broker", "setting", "stock", "one node", "three nodes", "can fail a test because"}}
	for _, broker := range []string{"kafka", "pulsar", "rocketmq"} {
		byName := map[string][]string{}
		for column, nodes := range map[int]int{3: 1, 4: 3} {
			for _, d := range (up.Spec{Broker: broker, Nodes: nodes}).Differences() {
				if byName[d.Name] == nil {
					byName[d.Name] = []string{broker, "`" + d.Name + "`", d.Stock, d.Stock, d.Stock, d.Risk}
				}
				byName[d.Name][column] = d.Value
			}
		}
		for _, name := range slices.Sorted(maps.Keys(byName)) {
			rows = append(rows, byName[name])
		}
	}
	return Marked("docs/reference/up.md", "settings", Table(rows))
}
