package render

import (
	"fmt"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

// ComparisonText is the comparison for a terminal.
func ComparisonText(c *gate.Comparison) string {
	var b strings.Builder
	b.WriteString(line("%s", c.Title()) + "\n")
	if len(c.Changes) > 0 {
		b.WriteString(forTerminal(comparisonTable(c, escape.Terminal)) + "\n\n")
	}
	for _, detail := range c.Details() {
		b.WriteString(line("%s", detail))
	}
	b.WriteString(list("no verdict", c.Other))
	b.WriteString(line("%s", c.Closing()))
	return b.String()
}

// ComparisonMarkdown is the comparison for a pull request.
func ComparisonMarkdown(c *gate.Comparison) string {
	var b strings.Builder
	b.WriteString("### " + escape.Markdown(c.Title()) + "\n\n")
	if len(c.Changes) > 0 {
		b.WriteString(comparisonTable(c, escape.Markdown).RenderMarkdown() + "\n\n")
	}
	for _, detail := range c.Details() {
		b.WriteString(item("%s", detail))
	}
	for _, f := range c.Other {
		b.WriteString(item("%s\n%s", heading(f, "no verdict"), f.Output))
	}
	b.WriteString("\n" + escape.Markdown(c.Closing()) + "\n")
	return b.String()
}

func comparisonTable(c *gate.Comparison, shown func(string) string) table.Writer {
	rows := make([][]string, len(c.Changes))
	for i, ch := range c.Changes {
		rows[i] = each(shown, string(ch.Label()), ch.Case, brokerOf(ch), verdictOf(ch.Base, ch.BaseRuns), verdictOf(ch.Head, ch.HeadRuns))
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
