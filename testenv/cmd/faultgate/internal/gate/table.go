package gate

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Print writes the verdict table, the reasons below it, and a closing line.
func (r *Report) Print(w io.Writer) error {
	var b strings.Builder
	if len(r.Cells) > 0 {
		b.WriteString(forTerminal(r.table(escape.Terminal)) + "\n")
	}
	runs := map[string]map[string]bool{} // the versions that were asked for, by case
	for _, c := range r.Cells {
		if runs[c.Case] == nil {
			runs[c.Case] = map[string]bool{}
		}
		runs[c.Case][c.With] = true
	}
	for _, c := range r.Cells {
		name := c.Case
		if len(runs[name]) > 1 {
			name += " with " + c.With
		}
		if c.Reason != "" {
			b.WriteString(line("%s: %s: %s", name, c.Verdict, c.Reason))
			b.WriteString(indented(c.Output))
		}
		if len(c.FailedChecks) > 0 {
			b.WriteString(line("%s: failed checks: %s", name, c.CheckLabels()))
		}
		for _, w := range c.Warnings {
			b.WriteString(line("%s: warning: %v: %s", name, w, w.Reason))
		}
		if c.Replay != "" {
			b.WriteString(line("%s: replay: %s", name, c.Replay))
		}
		if c.KnownBad != "" {
			b.WriteString(line("%s: listed as known-bad: %s", name, c.KnownBad))
		}
		if c.Sometimes != "" {
			b.WriteString(line("%s: in some runs only this fails: %s", name, c.Sometimes))
		}
		if c.Helps != "" {
			b.WriteString(line("%s: what helps: %s", name, c.Helps))
		}
		if c.Artifacts != "" && c.Result == failed {
			b.WriteString(line("%s: evidence in %s", name, c.Artifacts))
		}
	}
	b.WriteString(list("failed", r.Failures))
	b.WriteString(list("environment", r.Environment))
	if spent := r.spent(); spent != "" {
		b.WriteString(spent + "\n")
	}
	b.WriteString(r.Closing())
	b.WriteByte('\n')
	_, err := io.WriteString(w, b.String())
	return err
}

// Markdown returns the claim grids, if there are any, a table of the other verdicts, and the
// closing line.
func (r *Report) Markdown() string {
	others := *r
	others.Cells = slices.DeleteFunc(slices.Clone(r.Cells), Cell.Claimed)
	text := r.claimsMarkdown()
	if text == "" || len(others.Cells) > 0 {
		text += others.table(escape.Markdown).RenderMarkdown() + "\n\n"
	}
	for _, f := range r.Environment {
		text += item("no verdict: %s\n%s", strings.TrimSpace(f.Package+" "+f.Test), f.Output)
	}
	return text + r.Closing() + "\n"
}

func (r *Report) table(shown func(string) string) table.Writer {
	rows := make([][]string, len(r.Cells))
	for i, c := range r.Cells {
		rows[i] = each(shown, c.Case, c.client(), version(c.Broker, c.BrokerVersion), c.Runtime, c.Words(), c.recovery())
	}
	return tableOf([]string{"case", "client", "broker", "runtime", "verdict", "recovery of budget"}, rows)
}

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

// line is a line for a terminal. What of it has several lines is indented from the second on,
// so that no reason can pass for a line of the report's own.
func line(format string, args ...any) string {
	text := strings.TrimRight(escape.Terminal(fmt.Sprintf(format, args...)), "\n")
	return strings.ReplaceAll(text, "\n", "\n    ") + "\n"
}

func list(title string, all []Failure) string {
	var b strings.Builder
	for _, f := range all {
		b.WriteString(line("%s", f.heading(title)))
		b.WriteString(indented(f.Output))
	}
	return b.String()
}

// heading returns the title with the test or the package that the failure is of, if there is one.
func (f Failure) heading(title string) string {
	return strings.TrimSuffix(title+": "+strings.TrimSpace(f.Package+" "+f.Test), ": ")
}

func indented(text string) string {
	var b strings.Builder
	for line := range strings.Lines(escape.Terminal(text)) {
		b.WriteString("    " + strings.TrimRight(line, "\n") + "\n")
	}
	return b.String()
}

// Closing counts the verdicts, in a line.
func (r *Report) Closing() string {
	counts := map[evidence.Verdict]int{}
	for _, c := range r.Cells {
		counts[c.Verdict]++
	}
	parts := []string{}
	for _, v := range []evidence.Verdict{evidence.Recovered, evidence.NotRecovered, evidence.Environment, evidence.NotRun} {
		if counts[v] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", counts[v], v))
		}
	}
	s := strings.Join(parts, ", ")
	if s == "" {
		s = "no case ran"
	}
	if n := len(r.Failures); n > 0 {
		s += fmt.Sprintf("; %d other failures", n)
	}
	if r.Interrupted {
		s += "; interrupted, so this is not all"
	}
	return s
}

// ClientName is the client's name as people say it.
func (c Cell) ClientName() string { return evidence.LibraryName(c.Client) }

// Version returns the client's version, and for a wrapper the libraries under it.
func (c Cell) Version() string {
	if c.BuiltOn == "" {
		return c.ClientVersion
	}
	return version(strings.TrimPrefix(c.ClientVersion, "unversioned"), "with "+c.BuiltOn)
}

func (c Cell) client() string { return version(c.ClientName(), c.Version()) }

func version(name, version string) string { return strings.TrimSpace(name + " " + version) }

// Words are the verdict, who is at fault, and what go test made of it.
func (c Cell) Words() string {
	s := string(c.Verdict)
	if c.AtFault != "" {
		s += fmt.Sprintf(" (%s)", c.AtFault)
	}
	switch {
	case c.Accepted():
		s += ", as listed"
	case c.Verdict == evidence.Recovered && c.ReasonKind == evidence.HoldsThoughListed:
		s += ", though listed as known-bad"
	case c.Verdict == evidence.Recovered && c.Result == failed:
		s += ", but failed"
	case c.Verdict == evidence.Recovered && c.Sometimes != "":
		s += " in this run"
	}
	if len(c.Warnings) > 0 {
		s += ", with warnings"
	}
	return s
}

func (c Cell) recovery() string {
	took, budget := "-", "-"
	if c.RecoveryMS != nil {
		took = milliseconds(*c.RecoveryMS)
	}
	if c.BudgetMS != nil {
		budget = milliseconds(*c.BudgetMS)
	}
	if took == "-" && budget == "-" {
		return ""
	}
	return took + " of " + budget
}

func milliseconds(n int64) string {
	return (time.Duration(n) * time.Millisecond).String()
}

// String is one line: the result, the time, and what it was: a case with its versions and
// verdict, or a test.
func (p Progress) String() string {
	if p.WaitsFor != "" {
		return strings.TrimSuffix(line("wait         %s %s waits for %s", p.Package, p.Test, p.WaitsFor), "\n")
	}
	s := fmt.Sprintf("%-4s %6.1fs ", p.Result, p.Elapsed)
	switch {
	case p.Cell != nil:
		s += p.Cell.Case
		for _, with := range []string{version(p.Cell.ClientName(), p.Cell.ClientVersion), cmp.Or(p.Cell.BuiltOn, p.BuiltOn), version(p.Cell.Broker, p.Cell.BrokerVersion)} {
			if with != "" {
				s += ", " + with
			}
		}
		s += ": " + p.Cell.Words()
		switch {
		case p.Cell.RecoveryMS != nil:
			s += " in " + p.Cell.recovery()
		case p.Cell.BudgetMS != nil:
			s += " within " + milliseconds(*p.Cell.BudgetMS)
		}
	case p.Test != "":
		s += p.Package + " " + p.Test
	default:
		s += p.Package + " does not build"
	}
	return strings.TrimSuffix(line("%s", s), "\n")
}
