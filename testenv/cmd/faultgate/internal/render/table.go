package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// MaxWidth is the maximum width of a table or a help text, so that it fits a CI log.
const MaxWidth = evidence.Columns

const minWidth = 60

// readableWidth is the width down to which a text column is narrowed before a long name is broken.
const readableWidth = 14

// tableOf builds a table from cells that are already escaped.
func tableOf(head []string, rows [][]string) table.Writer {
	t := table.NewWriter()
	t.AppendHeader(tableRow(head))
	for _, cells := range rows {
		t.AppendRow(tableRow(cells))
	}
	return t
}

// MarkdownTable returns a table with all of its columns.
func MarkdownTable(head []string, rows [][]string) string {
	return tableOf(head, rows).RenderMarkdown() + "\n"
}

func tableRow(cells []string) table.Row { return seq.Map(cells, func(c string) any { return c }) }

// Table holds cells that are already escaped for the output format. The first column has the verdict.
type Table struct {
	Head []string
	Rows [][]string
	// Shared has the headings of the columns that are printed once above the table if all rows have the same value.
	Shared []string
}

// reduced returns the table without its empty and shared columns, and the shared values with their headings.
func (t Table) reduced() (_ Table, shared []string) {
	kept := Table{Rows: make([][]string, len(t.Rows))}
	for i, name := range t.Head {
		distinct := t.distinct(i)
		switch {
		case len(distinct) == 0 && len(t.Rows) > 0:
		case len(distinct) == 1 && slices.Contains(t.Shared, name):
			shared = append(shared, name+": "+distinct[0])
		default:
			kept.Head = append(kept.Head, name)
			for j, row := range t.Rows {
				kept.Rows[j] = append(kept.Rows[j], row[i])
			}
		}
	}
	return kept, shared
}

func (t Table) distinct(column int) []string {
	values := seq.Distinct(seq.Map(t.Rows, func(row []string) string { return row[column] }))
	return seq.Filter(values, func(value string) bool { return value != "" })
}

// Text returns the table for a terminal or a log, in at most [MaxWidth] columns.
func (t Table) Text() string {
	t, shared := t.reduced()
	above := ""
	if all := strings.Join(shared, "; "); all != "" && text.StringWidth(all) <= MaxWidth {
		shared = []string{all}
	}
	for _, value := range shared {
		above += line("%s", value)
	}
	w := tableOf(t.Head, t.Rows)
	var columns []table.ColumnConfig
	for i, width := range t.widths(MaxWidth) {
		columns = append(columns, table.ColumnConfig{Number: i + 1, WidthMax: width, WidthMaxEnforcer: wrapCell})
	}
	w.SetColumnConfigs(columns)
	w.SetStyle(table.StyleLight)
	w.Style().Format.Header = 0
	return above + w.Render() + "\n"
}

// Markdown returns the table for a page.
func (t Table) Markdown() string {
	t, shared := t.reduced()
	above := ""
	if len(shared) > 0 {
		above = strings.Join(shared, "; ") + "\n\n"
	}
	return above + MarkdownTable(t.Head, t.Rows)
}

// widths returns the width of each column within a limit. Sentences wrap before any name is broken, because readers
// copy names and search logs for them.
func (t Table) widths(limit int) []int {
	widths := make([]int, len(t.Head))
	longestWords := make([]int, len(t.Head))
	for _, row := range append([][]string{t.Head}, t.Rows...) {
		for i, cell := range row {
			widths[i] = max(widths[i], min(text.LongestLineLen(cell), limit))
			for word := range strings.FieldsSeq(cell) {
				longestWords[i] = max(longestWords[i], text.StringWidth(word))
			}
		}
	}
	excess := 3*len(widths) + 1 - limit // Each column has a border and two spaces, and the last one a second border.
	for _, width := range widths {
		excess += width
	}
	for ; excess > 0; excess-- {
		wrappable := slices.Clone(widths)
		for i := range wrappable {
			if widths[i] <= max(longestWords[i], readableWidth) {
				wrappable[i] = 0
			}
		}
		if slices.Max(wrappable) == 0 {
			wrappable = widths
		}
		widths[slices.Index(wrappable, slices.Max(wrappable))]--
	}
	return widths
}

// wrapCell breaks a cell between words, and within a word that is wider than the column.
func wrapCell(cell string, width int) string {
	var lines []string
	for words := range strings.SplitSeq(evidence.Wrap(cell, width, ""), "\n") {
		lines = append(lines, text.WrapText(words, width))
	}
	return strings.Join(lines, "\n")
}

// each returns the cells of a row, escaped with shown.
func each(shown func(string) string, cells ...string) []string { return seq.Map(cells, shown) }

// Columns returns rows below their headings, without borders. The last column wraps between words at the width of a
// terminal, or at [MaxWidth] if that is less or width is 0.
func Columns(head []string, rows [][]string, width int) string {
	rows = append([][]string{head}, rows...)
	last, widths := len(head)-1, make([]int, len(head))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		lead := ""
		for i, cell := range row[:last] {
			lead += fmt.Sprintf("%-*s  ", widths[i], cell)
		}
		b.WriteString(evidence.Wrap(lead+row[last], Limit(width), strings.Repeat(" ", utf8.RuneCountInString(lead))) + "\n")
	}
	return b.String()
}

// Limit returns the width of tables for a terminal's width, which is 0 for a pipe.
func Limit(terminal int) int { return min(max(cmp.Or(terminal, MaxWidth), minWidth), MaxWidth) }

// line formats a line for a terminal. It indents continuation lines, so that a failure's text cannot be mistaken for a
// line of the report.
func line(format string, args ...any) string {
	s := strings.TrimRight(escape.Terminal(fmt.Sprintf(format, args...)), "\n")
	return strings.ReplaceAll(s, "\n", "\n    ") + "\n"
}

func indented(s string) string {
	var b strings.Builder
	for line := range strings.Lines(escape.Terminal(s)) {
		b.WriteString("    " + strings.TrimRight(line, "\n") + "\n")
	}
	return b.String()
}

// item formats an item of a Markdown list.
func item(format string, args ...any) string {
	return "- " + escape.Markdown(strings.TrimSpace(fmt.Sprintf(format, args...))) + "\n"
}

// Labelled formats each label with its value, and leaves out the empty values.
func Labelled(format string, items [][2]string) (text string) {
	for _, item := range items {
		if item[1] != "" {
			text += fmt.Sprintf(format, item[0], item[1])
		}
	}
	return text
}
