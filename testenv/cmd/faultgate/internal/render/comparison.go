package render

import (
	"fmt"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// ComparisonText returns a comparison for a terminal, where the end is read first.
func ComparisonText(c *gate.Comparison) string {
	var b strings.Builder
	b.WriteString(line("%s", c.Title()) + "\n")
	if t := comparisonTable(c, escape.Terminal); t.Length() > 0 {
		b.WriteString(forTerminal(t) + "\n\n")
	}
	b.WriteString(failuresText(ChangeFailures(c)))
	for _, note := range Notes(c) {
		b.WriteString(line("%s", note))
	}
	b.WriteString(list("no verdict", c.Other))
	b.WriteString(line("%s", c.Closing()))
	return b.String()
}

// ComparisonMarkdown is the comparison for a pull request.
func ComparisonMarkdown(c *gate.Comparison) string {
	var b strings.Builder
	b.WriteString("### " + escape.Markdown(c.Title()) + "\n\n")
	b.WriteString(failuresMarkdown(ChangeFailures(c)))
	if t := comparisonTable(c, escape.Markdown); t.Length() > 0 {
		b.WriteString(t.RenderMarkdown() + "\n\n")
	}
	for _, detail := range Notes(c) {
		b.WriteString(item("%s", detail))
	}
	for _, f := range c.Other {
		b.WriteString(item("%s\n%s", heading(f, "no verdict"), f.Output))
	}
	b.WriteString("\n" + escape.Markdown(c.Closing()) + "\n")
	return b.String()
}

// Notes returns the lines of a comparison that are not part of a failure.
func Notes(c *gate.Comparison) []string {
	notes, labels := c.Remarks(), map[string][]string{}
	for _, ch := range c.Changes {
		if name, _, is := sweep.SplitCase(ch.Case); is {
			labels[name] = append(labels[name], string(ch.Label()))
		} else if !ch.Notable() {
			for _, n := range ch.Checks {
				notes = append(notes, fmt.Sprintf("%s: %v", ch.Case, n))
			}
		}
	}
	return append(notes, trialCounts(labels)...)
}

func comparisonTable(c *gate.Comparison, shown func(string) string) table.Writer {
	var rows [][]string
	for _, ch := range c.Changes {
		if !IsTrial(ch.Case) {
			rows = append(rows, each(shown, string(ch.Label()), ch.Case, brokerOf(ch), verdictOf(ch.Base, ch.BaseRuns), verdictOf(ch.Head, ch.HeadRuns)))
		}
	}
	return tableOf([]string{"change", "case", "broker", "base", "head"}, rows)
}

func brokerOf(ch gate.Change) string {
	for _, c := range []*gate.Cell{ch.Head, ch.Base} {
		if c != nil {
			return version(c.Broker, c.BrokerVersion)
		}
	}
	return ""
}

func verdictOf(c *gate.Cell, runs gate.Runs) string {
	if c == nil {
		return "did not run"
	}
	words := strings.TrimSpace(Verdict(*c) + " " + recovery(*c))
	if runs.All > 1 {
		words += fmt.Sprintf(", %d of %d runs", runs.Worst, runs.All)
	}
	return words
}
