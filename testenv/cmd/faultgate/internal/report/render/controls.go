package render

import (
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
)

// ControlsText returns a table for a terminal, followed by the reasons of the controls that did not pass.
func ControlsText(all results.Controls) string {
	return controlsTable(all, escape.Terminal).Text() + controlReasons(all, line)
}

// ControlsMarkdown is like [ControlsText], in Markdown.
func ControlsMarkdown(all results.Controls) string {
	text := "### " + all.Title() + "\n\n" + controlsTable(all, escape.Markdown).Markdown()
	if reasons := controlReasons(all, item); reasons != "" {
		text += "\n" + reasons
	}
	return text
}

func controlsTable(all results.Controls, shown func(string) string) Table {
	rows := make([][]string, len(all))
	for i, c := range all {
		listed := c.Listed()
		if c.Stall {
			listed = ""
		}
		rows[i] = each(shown, c.Label(), c.Case, c.Where(), listed)
	}
	return Table{Head: []string{"outcome", "case", "at", "listed as"}, Rows: rows}
}

func controlReasons(all results.Controls, written func(format string, args ...any) string) string {
	var b strings.Builder
	for _, c := range all {
		switch {
		case c.Passed():
		case c.Stall:
			b.WriteString(written("%s: %s: %s", c.Case, c.Label(), c.Reason))
		default:
			b.WriteString(written("%s at %s: %s: %s", c.Case, c.Where(), c.Label(), c.Reason))
		}
	}
	return b.String()
}
