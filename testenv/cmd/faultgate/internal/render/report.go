package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// ReportText returns the verdict table, the reasons below it, and a closing line.
func ReportText(r *gate.Report) string {
	var b strings.Builder
	if len(r.Cells) > 0 {
		b.WriteString(forTerminal(reportTable(r, escape.Terminal)) + "\n")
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
		if c.Artifacts != "" && c.TestFailed() {
			b.WriteString(line("%s: evidence in %s", name, c.Artifacts))
		}
	}
	b.WriteString(list("failed", r.Failures))
	b.WriteString(list("environment", r.Environment))
	if spent := spentLine(r); spent != "" {
		b.WriteString(spent + "\n")
	}
	b.WriteString(Summary(r))
	b.WriteByte('\n')
	return b.String()
}

// ReportMarkdown returns the claim grids, if there are any, a table of the other verdicts, and the
// closing line.
func ReportMarkdown(r *gate.Report) string {
	others := *r
	others.Cells = slices.DeleteFunc(slices.Clone(r.Cells), gate.Cell.Claimed)
	text := claimsMarkdown(r)
	if text == "" || len(others.Cells) > 0 {
		text += reportTable(&others, escape.Markdown).RenderMarkdown() + "\n\n"
	}
	for _, f := range r.Environment {
		text += item("no verdict: %s\n%s", strings.TrimSpace(f.Package+" "+f.Test), f.Output)
	}
	return text + Summary(r) + "\n"
}

func reportTable(r *gate.Report, shown func(string) string) table.Writer {
	rows := make([][]string, len(r.Cells))
	for i, c := range r.Cells {
		rows[i] = each(shown, c.Case, clientOf(c), version(c.Broker, c.BrokerVersion), c.Runtime, Verdict(c), recovery(c))
	}
	return tableOf([]string{"case", "client", "broker", "runtime", "verdict", "recovery of budget"}, rows)
}

func list(title string, all []gate.Failure) string {
	var b strings.Builder
	for _, f := range all {
		b.WriteString(line("%s", heading(f, title)))
		b.WriteString(indented(f.Output))
	}
	return b.String()
}

// heading returns the title with the test or the package that the failure is of, if there is one.
func heading(f gate.Failure, title string) string {
	return strings.TrimSuffix(title+": "+strings.TrimSpace(f.Package+" "+f.Test), ": ")
}

// Summary counts the verdicts, in a line.
func Summary(r *gate.Report) string {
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

func clientOf(c gate.Cell) string { return version(c.ClientName(), c.Version()) }

func version(name, version string) string { return strings.TrimSpace(name + " " + version) }

// Verdict are the verdict, who is at fault, and what go test made of it.
func Verdict(c gate.Cell) string {
	s := string(c.Verdict)
	if c.AtFault != "" {
		s += fmt.Sprintf(" (%s)", c.AtFault)
	}
	switch {
	case c.Accepted():
		s += ", as listed"
	case c.Verdict == evidence.Recovered && c.ReasonKind == evidence.HoldsThoughListed:
		s += ", though listed as known-bad"
	case c.Verdict == evidence.Recovered && c.TestFailed():
		s += ", but failed"
	case c.Verdict == evidence.Recovered && c.Sometimes != "":
		s += " in this run"
	}
	if len(c.Warnings) > 0 {
		s += ", with warnings"
	}
	return s
}

func recovery(c gate.Cell) string {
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

// ProgressLine is one line: the result, the time, and what it was: a case with its versions and
// verdict, or a test.
func ProgressLine(p gate.Progress) string {
	if p.WaitsFor != "" {
		return strings.TrimSuffix(line("%s waits for %s", cmp.Or(p.Case, p.Package+" "+p.Test), p.WaitsFor), "\n")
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
		s += ": " + Verdict(*p.Cell)
		switch {
		case p.Cell.RecoveryMS != nil:
			s += " in " + recovery(*p.Cell)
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
