package render

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
)

// MaxWidth is the most columns that a table or a help text has, so that it fits a CI log.
const MaxWidth = 120

// minWidth is the least that a table is narrowed to.
const minWidth = 60

// tableOf makes a table of cells that were escaped for where it is shown.
func tableOf(head []string, rows [][]string) table.Writer {
	t := table.NewWriter()
	t.AppendHeader(tableRow(head))
	for _, cells := range rows {
		t.AppendRow(tableRow(cells))
	}
	return t
}

func tableRow(cells []string) table.Row {
	row := make(table.Row, len(cells))
	for i, c := range cells {
		row[i] = c
	}
	return row
}

// each is what a function makes of the cells.
func each(shown func(string) string, cells ...string) []string {
	for i, c := range cells {
		cells[i] = shown(c)
	}
	return cells
}

func forTerminal(t table.Writer) string {
	t.SetStyle(table.StyleLight)
	t.Style().Format.Header = 0
	return t.Render()
}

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
		b.WriteString(Wrap(lead+row[last], Limit(width), strings.Repeat(" ", utf8.RuneCountInString(lead))) + "\n")
	}
	return b.String()
}

// Limit returns the width of tables for a terminal's width, which is 0 for a pipe.
func Limit(terminal int) int { return min(max(cmp.Or(terminal, MaxWidth), minWidth), MaxWidth) }

// line is a line for a terminal. What of it has several lines is indented from the second on,
// so that no reason can pass for a line of the report's own.
func line(format string, args ...any) string {
	text := strings.TrimRight(escape.Terminal(fmt.Sprintf(format, args...)), "\n")
	return strings.ReplaceAll(text, "\n", "\n    ") + "\n"
}

func indented(text string) string {
	var b strings.Builder
	for line := range strings.Lines(escape.Terminal(text)) {
		b.WriteString("    " + strings.TrimRight(line, "\n") + "\n")
	}
	return b.String()
}

// item is one of a list in Markdown.
func item(format string, args ...any) string {
	return "- " + escape.Markdown(strings.TrimSpace(fmt.Sprintf(format, args...))) + "\n"
}

// Wrap breaks a line between words so that it fits a width; 0 is no limit. Continuation lines
// start with indent. Long words, such as URLs, stay whole.
func Wrap(s string, width int, indent string) string {
	if width <= 0 {
		return s
	}
	var b strings.Builder
	column := 0
	for i, word := range strings.Split(s, " ") {
		n := utf8.RuneCountInString(word)
		switch {
		case column > len(indent) && column+1+n > width:
			b.WriteString("\n" + indent)
			column = len(indent)
		case i > 0:
			b.WriteByte(' ')
			column++
		}
		b.WriteString(word)
		column += n
	}
	return b.String()
}
