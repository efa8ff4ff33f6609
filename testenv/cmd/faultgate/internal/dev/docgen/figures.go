package docgen

import (
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// FigureSections returns the passages whose figures are counted from the findings and from the benchmarks' results.
func FigureSections(root string, db findings.Database) ([]Section, error) {
	pairs, errPairs := readRows(root + "testenv/testdata/regressions.tsv")
	fixes, errFixes := readRows(root + "testenv/testdata/reverted-fixes.tsv")
	generated, errGenerated := readRows(root + "testenv/testdata/generated-cases.tsv")
	if err := errors.Join(errPairs, errFixes, errGenerated); err != nil {
		return nil, err
	}
	const benchmark = "docs/reference/benchmark.md"
	unseen := pairs.where("set", "unseen")
	newestFixes := fixes.where("set", fixes[0]["set"])
	return []Section{
		Marked("README.md", "findings", findingCounts(db)),
		Marked("README.md", "regressions", unseenRegressions(unseen, generated)),
		Marked("docs/running.md", "audit", auditSample(db)),
		Marked(benchmark, "unseen", pairsTable(unseen)),
		Marked(benchmark, "generated", generatedTable(generated)),
		Marked(benchmark, "seen", seenRegressions(pairs.where("set", "seen", "tuned"), pairs.where("set", "clean"))),
		Marked(benchmark, "reverted", revertedFixes(newestFixes)),
	}, nil
}

func findingCounts(db findings.Database) string {
	reproduced := seq.Filter(db.Findings(), (*findings.Finding).Reproduced)
	open := seq.Count(reproduced, func(f *findings.Finding) bool { return f.Status() == "open" })
	byDesign := seq.Count(reproduced, func(f *findings.Finding) bool { return f.Status() == "by-design" })
	clients := seq.Count(db, func(p *findings.Product) bool { return p.Module != "" })
	return fmt.Sprintf("brokerfault has reproduced %d [bugs and unsafe defaults](docs/reference/findings.md) "+
		"in %d Go clients and %d brokers. Of these, %d have no known released fix, and another %d are by design.\n",
		len(reproduced), clients, len(db)-clients, open, byDesign)
}

// auditSample returns the first rows and the advice of an audit.
func auditSample(db findings.Database) string {
	const broker, shownRows = "3.9.2", 3
	client := audit.Dependency{Module: "github.com/twmb/franz-go", Version: "v1.22.3"}
	text := audit.Run(db, []audit.Dependency{client}, map[string]string{"kafka": broker}, audit.Policy{}).Text(audit.View{})
	var shown []string
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		rows := auditRow.FindAllStringIndex(paragraph, shownRows+1)
		if len(rows) > 0 && !strings.Contains(paragraph, "\nBLOCKS ") {
			break
		}
		if len(rows) > shownRows {
			paragraph = paragraph[:rows[shownRows][0]] + "..."
		}
		shown = append(shown, paragraph)
	}
	return "```console\n$ faultgate audit -broker kafka=" + broker + "\n" + strings.Join(shown, "\n\n") + "\n...\n```\n"
}

var auditRow = regexp.MustCompile(`(?m)^(BLOCKS|note) `)

func unseenRegressions(pairs, generated rows) string {
	return fmt.Sprintf("Of [real regressions](docs/reference/benchmark.md) that were unknown when the tests were written, "+
		"the built-in cases blocked %d of %d with `-within 5m`, and listed %d more as a change. "+
		"The cases of `faultgate new` caught %d of %d others. "+
		"Of the %d that were repeated with today's cases, those catch %d and warn of %d, "+
		"but that figure is not blind, because their faults were chosen with those bugs at hand.\n",
		pairs.count("first_try", "blocks"), len(pairs), pairs.count("first_try", "lists a change"),
		generated.count("first_try", "caught"), len(generated), len(generated)-generated.count("after_tuning", "not run"),
		generated.count("after_tuning", "caught"), generated.count("after_tuning", "a warning"))
}

// generatedTable returns a table of what the cases of faultgate new have made of each regression.
func generatedTable(pairs rows) string {
	table := [][]string{{"upgrade", "regression", "blind", "today, not blind", "details"}}
	for _, pair := range pairs {
		table = append(table, []string{upgradeOf(pair), pair["regression"], pair["first_try"], pair["after_tuning"], pair["details"]})
	}
	return "\n" + Table(table) + "\n"
}

func upgradeOf(pair map[string]string) string {
	return fmt.Sprintf("%s %s → %s", evidence.LibraryName(pair["module"]), pair["base"], pair["head"])
}

// pairsTable returns a table of the gate's first-try result for each benchmark upgrade.
func pairsTable(pairs rows) string {
	outcomes := map[string]string{"blocks": "caught", "lists a change": "listed as a change", "missed": "missed"}
	table := [][]string{{"upgrade", "decision", "the regression was", "details"}}
	for _, pair := range pairs {
		details := pair["evidence, or the missed regression"]
		table = append(table, []string{upgradeOf(pair), pair["decision"], outcomes[pair["first_try"]], details})
	}
	return "\n" + Table(table) + "\n"
}

func seenRegressions(seen, clean rows) string {
	return fmt.Sprintf("Of %d other regressions, with which its tests were written or tuned, "+
		"the gate blocks %d, lists %d as a change, and misses %d. It allows %d of %d harmless upgrades.\n",
		len(seen), seen.count("after_tuning", "blocks"), seen.count("after_tuning", "lists a change"), seen.count("after_tuning", "missed"),
		clean.count("after_tuning", "clean"), len(clean))
}

func revertedFixes(fixes rows) string {
	byEpisodes := fixes.count("outcome", "noticed by episodes")
	bySweep := fixes.count("outcome", "noticed by the sweep")
	low, high := wilsonInterval(byEpisodes+bySweep, len(fixes))
	return fmt.Sprintf("Of %d bugs that were brought back by reverting their fixes, [episodes](episodes.md) noticed %d, "+
		"and the [sweep](episodes.md#the-sweep) noticed %d more. "+
		"The 95 %% confidence interval of their combined share is %.0f to %.0f %%.\n",
		len(fixes), byEpisodes, bySweep, 100*low, 100*high)
}

// wilsonInterval returns the 95 % Wilson score interval of a share.
func wilsonInterval(hits, total int) (low, high float64) {
	const z = 1.96
	k, n := float64(hits), float64(total)
	center := (k + z*z/2) / (n + z*z)
	margin := z * math.Sqrt(k*(n-k)/n+z*z/4) / (n + z*z)
	return center - margin, center + margin
}

// rows is a table. Each row maps column headings to values.
type rows []map[string]string

// readRows reads a file of tab-separated values with a header and at least one row.
func readRows(file string) (rows, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	r := csv.NewReader(f)
	r.Comma = '\t'
	r.Comment = '#'
	r.LazyQuotes = true
	records, err := r.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	if len(records) < 2 {
		return nil, fmt.Errorf("%s has no rows", file)
	}
	var all rows
	for _, record := range records[1:] {
		row := map[string]string{}
		for i, value := range record {
			row[records[0][i]] = value
		}
		all = append(all, row)
	}
	return all, nil
}

func (r rows) where(column string, values ...string) rows {
	return seq.Filter(r, func(row map[string]string) bool { return slices.Contains(values, row[column]) })
}

func (r rows) count(column, value string) int { return len(r.where(column, value)) }
