// Package render lays out reports, comparisons and catalogues for the terminal and as Markdown.
package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// ReportText returns the verdict table, the failures and a summary, for a terminal.
func ReportText(r *results.Report) string {
	if r.Experiment != nil {
		return experimentText(r)
	}
	var b strings.Builder
	if t := reportTable(r, escape.Terminal); len(t.Rows) > 0 {
		b.WriteString(t.Text() + "\n")
	}
	b.WriteString(failuresText(Failures(r)))
	b.WriteString(sectionsText(OmissionSections(r)))
	b.WriteString(list("failed", r.Failures))
	b.WriteString(list(evidence.Inconclusive, r.Environment))
	for _, text := range Overview(r) {
		b.WriteString(line("%s", text))
	}
	if spent := spentLine(r); spent != "" {
		b.WriteString(spent + "\n")
	}
	for _, counts := range sweepCounts(r) {
		b.WriteString(line("%s", counts))
	}
	return b.String() + summary(r) + "\n"
}

// ReportMarkdown returns the claim grids, a table of the other cases, their failures and a summary. If that exceeds
// [MaxMarkdown], it has no grids, and its table begins with the failures and leaves room for their explanations.
func ReportMarkdown(r *results.Report) string {
	if r.Experiment != nil {
		return experimentMarkdown(r)
	}
	var overview strings.Builder
	for _, text := range Overview(r) {
		overview.WriteString(escape.Markdown(text) + "\n\n")
	}
	grids := claimsMarkdown(r)
	others := *r
	if grids != "" {
		others.Cells = slices.DeleteFunc(slices.Clone(r.Cells), inGrid)
	}
	table := ""
	if t := reportTable(&others, escape.Markdown); len(t.Rows) > 0 || len(r.Cells) == 0 {
		table = t.Markdown() + "\n"
	}
	explained := failuresMarkdown(Failures(&others))
	ending := notesMarkdown(r) + summary(r) + "\n"
	if whole := overview.String() + grids + table + explained + ending; len(whole) <= MaxMarkdown {
		return whole
	}
	if grids != "" {
		explained = failuresMarkdown(Failures(r))
	}
	const part = MaxMarkdown / 3
	return overview.String() + cutMarkdown(worstRows(r).Markdown(), part) + "\n" + cutMarkdown(explained, part) + ending
}

// worstRows returns the table of a report with the worst results first.
func worstRows(r *results.Report) Table {
	sorted := results.Report{Cells: make([]results.Cell, 0, len(r.Cells))}
	for _, outcome := range outcomes {
		for _, c := range r.Cells {
			if c.Outcome() == outcome {
				sorted.Cells = append(sorted.Cells, c)
			}
		}
	}
	return reportTable(&sorted, escape.Markdown)
}

// notesMarkdown returns what a report says besides its cells' verdicts and failures.
func notesMarkdown(r *results.Report) string {
	var b strings.Builder
	b.WriteString(sectionsMarkdown(OmissionSections(r)))
	notes := sweepCounts(r)
	for _, f := range r.Failures {
		notes = append(notes, heading(f, "failed")+"\n"+f.Output)
	}
	for _, f := range r.Environment {
		notes = append(notes, heading(f, "no verdict")+"\n"+f.Output)
	}
	for _, note := range notes {
		b.WriteString(escape.Markdown(strings.TrimSpace(note)) + "\n\n")
	}
	return b.String()
}

func reportTable(r *results.Report, shown func(string) string) Table {
	sweepOf := func(c results.Cell) string {
		return strings.Join([]string{c.SweepCase(), c.With, c.Version(), c.BrokerVersion, c.Runtime}, "\n")
	}
	trials := trialTotals{}
	for i, c := range r.Cells {
		trials.add(sweepOf(c), &r.Cells[i])
	}
	brokers := r.ReleasesOf(evidence.Broker)
	var rows [][]string
	for i, c := range r.Cells {
		if IsTrial(c.Case) {
			continue
		}
		verdict := trials.verdict(sweepOf(c), &r.Cells[i])
		took := ""
		if verdict == "" {
			verdict = Verdict(c) + otherBrokers(brokers, c)
			took = recovery(c)
		}
		rows = append(rows, each(shown, verdict, c.Case, clientOf(c), version(c.Broker, c.BrokerVersions()), c.Runtime, took))
	}
	t := Table{
		Head:   []string{"verdict", "case", "client", "broker", "runtime", "recovery"},
		Rows:   rows,
		Shared: []string{"client", "broker", "runtime"},
	}
	if len(rows) > 1 {
		t.Shared = append(t.Shared, "case")
	}
	return t
}

// otherBrokers returns a clause naming the broker releases on which a failed case always passed with an otherwise
// identical setup, or "".
func otherBrokers(brokers results.Releases, failed results.Cell) string {
	_, passing := brokers.Others(failed)
	if len(passing) == 0 {
		return ""
	}
	named := passing[:min(len(passing), maxRows)]
	releases := seq.Map(named, func(a results.Attempt) string { return strings.TrimPrefix(a.Versions, failed.Broker+" ") })
	if more := len(passing) - len(named); more > 0 {
		releases = append(releases, fmt.Sprintf("and %d more", more))
	}
	return ", but passes on " + version(failed.Broker, strings.Join(releases, ", "))
}

func list(title string, all []results.Failure) string {
	var b strings.Builder
	for _, f := range all {
		b.WriteString(line("%s", heading(f, title)))
		b.WriteString(indented(f.Output))
	}
	return b.String()
}

func heading(f results.Failure, title string) string {
	return strings.TrimSuffix(title+": "+strings.TrimSpace(f.Package+" "+f.Test), ": ")
}

func summary(r *results.Report) string {
	counts := map[evidence.Verdict]int{}
	var symptoms []string
	for _, c := range r.Cells {
		if c.Verdict == evidence.Recovered {
			counts[evidence.Verdict(resultOf(c).What())]++
			continue
		}
		counts[c.Verdict]++
		if c.Verdict == evidence.NotRecovered {
			first, _, _ := strings.Cut(resultOf(c).What(), ", ")
			symptoms = append(symptoms, first)
		}
	}
	parts := []string{}
	order := []evidence.Verdict{evidence.Passed, evidence.Recovered, evidence.NotRecovered, evidence.Environment, evidence.NotRun}
	for _, v := range order {
		if v == evidence.NotRecovered && slices.ContainsFunc(symptoms, func(s string) bool { return s != string(v) }) {
			parts = append(parts, fmt.Sprintf("%d failed (%s)", counts[v], tally(symptoms, ", ")))
		} else if counts[v] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", counts[v], v))
		}
	}
	s := cmp.Or(strings.Join(parts, ", "), "no case ran")
	if n := len(r.Failures); n > 0 {
		s += fmt.Sprintf("; %d other failures", n)
	}
	if r.Interrupted {
		s += "; interrupted, so the results are incomplete"
	}
	return s
}

func milliseconds(n int64) string {
	return (time.Duration(n) * time.Millisecond).String()
}
