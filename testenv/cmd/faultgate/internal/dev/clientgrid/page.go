package clientgrid

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/dev/docgen"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// Section returns the page's conclusion and each broker's grid. Every claim in cases gets a row, even without a
// recorded result.
func (r *Record) Section(cases results.Catalogue) docgen.Section {
	var b strings.Builder
	b.WriteString(r.conclusion(cases) + "\n")
	for _, title := range docgen.BrokerTitles {
		broker := strings.ToLower(title)
		claims := Claims(cases, broker)
		fmt.Fprintf(&b, "## %s\n\n%s%s", title, r.grid(broker, claims), r.brokerTable(broker, claims))
	}
	return docgen.Marked("docs/reference/clients.md", "grid", b.String())
}

func (r *Record) grid(broker string, claims []results.Entry) string {
	rows := [][]string{{"claim"}}
	for _, claim := range claims {
		rows = append(rows, []string{claim.ClaimID})
	}
	columns, failures := [][]string{{"column", "version", "changed client settings"}}, [][]string{{"column", "claim", "first failed check"}}
	origins := map[string]bool{}
	for _, col := range Columns {
		if col.Broker != broker {
			continue
		}
		rows[0] = append(rows[0], col.Name)
		versions := map[string]bool{}
		for i, claim := range claims {
			result := r.current(col, claim)
			rows[i+1] = append(rows[i+1], result.Outcome)
			versions[result.Client], origins[result.Origin] = true, true
			if result.Expected != "" {
				failures = append(failures, []string{col.Name, claim.ClaimID, escape.Markdown(result.Expected)})
			}
		}
		columns = append(columns, []string{col.Name, joined(versions), col.Settings})
	}
	text := docgen.Table(rows) + "\n"
	if on := joined(origins); on != "" {
		text += "Recorded on " + on + ".\n\n"
	}
	if len(failures) > 1 {
		text += folded("The first failed check of each cell", failures)
	}
	return text + docgen.Table(columns) + "\n"
}

// current returns the recorded result, or "not recorded" if the claim or the column's settings have changed since.
func (r *Record) current(col Column, claim results.Entry) Result {
	result := r.Results[col.Name][claim.ClaimID]
	if result.Claim != claim.Claim || result.Settings != col.Settings {
		return Result{Outcome: "not recorded"}
	}
	return result
}

func folded(summary string, rows [][]string) string {
	return "<details><summary>" + summary + "</summary>\n\n" + docgen.Table(rows) + "\n</details>\n\n"
}

func (r *Record) brokerTable(broker string, claims []results.Entry) string {
	users, recorded := map[string][]string{}, 0
	for _, claim := range claims {
		if config := r.Brokers[broker][claim.ClaimID]; config != "" {
			recorded++
			for setting := range strings.SplitSeq(config, "; ") {
				users[setting] = append(users[setting], claim.ClaimID)
			}
		}
	}
	if recorded == 0 {
		return ""
	}
	groups := map[string]map[string]bool{}
	for setting, ids := range users {
		if len(ids) == recorded {
			ids = []string{"(all recorded)"}
		}
		put(groups, strings.Join(ids, ", "), "`"+setting+"`", true)
	}
	rows := [][]string{{"claims", "settings"}}
	for _, ids := range slices.Sorted(maps.Keys(groups)) {
		rows = append(rows, []string{ids, joined(groups[ids])})
	}
	return folded("Broker settings, without addresses and paths", rows)
}

func joined(set map[string]bool) string {
	delete(set, "")
	return strings.Join(slices.Sorted(maps.Keys(set)), ", ")
}
