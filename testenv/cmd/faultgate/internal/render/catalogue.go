package render

import (
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
)

// narrowest is how few characters a column of sentences can be read in.
const narrowest = 24

var catalogueHead = []string{"case", "claim", "known-bad", "known-good", "report"}

// entryRow is for the terminal, or with the functions for Markdown for a page, where the report
// is a link.
func entryRow(e results.Entry, shown, link func(string) string) []string {
	return []string{shown(e.Case), shown(e.Claim), shown(joined(e.KnownBad)), shown(joined(e.KnownGood)), link(e.Issue)}
}

func terminalRow(e results.Entry) []string { return entryRow(e, escape.Terminal, escape.Terminal) }

// CatalogueText is the catalogue for a terminal of so many characters a line; 0 is for no terminal,
// where a line has no end. A table that would be wider has its cells broken into lines,
// but for the names of the cases. Where that leaves no room, each case is a paragraph.
func CatalogueText(c results.Catalogue, width int) string {
	t := catalogueTable(c, escape.Terminal, escape.Terminal)
	if width > 0 {
		most := columnWidth(c, width)
		if most < narrowest {
			return paragraphs(c, width)
		}
		var columns []table.ColumnConfig
		for _, name := range catalogueHead[1:] {
			columns = append(columns, table.ColumnConfig{Name: name, WidthMax: most, WidthMaxEnforcer: text.WrapSoft})
		}
		t.SetColumnConfigs(columns)
	}
	return forTerminal(t) + "\n"
}

// columnWidth is how wide a column beside the first may be, so that the table is not
// wider than the terminal.
func columnWidth(c results.Catalogue, terminal int) int {
	natural := make([]int, len(catalogueHead))
	for i, name := range catalogueHead {
		natural[i] = text.StringWidth(name)
	}
	widest := 0
	for _, e := range c {
		for i, cell := range terminalRow(e) {
			natural[i] = max(natural[i], text.StringWidth(cell))
			widest = max(widest, natural[i])
		}
	}
	lines := 3*len(natural) + 1 // a line before and behind each column, and a space beside each
	for most := widest; most > 0; most-- {
		width := lines + natural[0]
		for _, n := range natural[1:] {
			width += min(n, most)
		}
		if width <= terminal {
			return most
		}
	}
	return 0
}

// paragraphs is the catalogue without columns. What is copied from a terminal, a name or
// an address, is not broken.
func paragraphs(c results.Catalogue, width int) string {
	var b strings.Builder
	for _, e := range c {
		b.WriteString(line("%s", e.Case))
		for i, cell := range terminalRow(e)[1:] {
			switch name := catalogueHead[i+1]; {
			case cell == "":
				continue
			case name != "claim":
				cell = name + ": " + cell
			}
			if cell != "report: "+e.Issue {
				cell = text.WrapSoft(cell, max(width-2, narrowest))
			}
			for line := range strings.Lines(cell) {
				b.WriteString("  " + strings.TrimRight(line, " \n") + "\n")
			}
		}
	}
	return b.String()
}

// CatalogueMarkdown is the catalogue for a page.
func CatalogueMarkdown(c results.Catalogue) string {
	return catalogueTable(c, escape.Markdown, escape.Link).RenderMarkdown() + "\n"
}

func catalogueTable(c results.Catalogue, shown, link func(string) string) table.Writer {
	rows := make([][]string, len(c))
	for i, e := range c {
		rows[i] = entryRow(e, shown, link)
	}
	return tableOf(catalogueHead, rows)
}

func joined(all []results.Combination) string {
	words := make([]string, len(all))
	for i, c := range all {
		words[i] = c.String()
		if c.Open != "" {
			words[i] += " (open)"
		}
		if c.Sometimes {
			words[i] += " (in some runs)"
		}
	}
	return strings.Join(words, "; ")
}
