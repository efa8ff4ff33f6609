package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/findings"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

const (
	findingsURL = "https://github.com/brokerfault/brokerfault/blob/main/docs/reference/findings.md"

	labelWidth = 16
	// screenRows is the number of rows after which the list omits unreproduced bugs. It still shows up to minReported
	// of them for each client.
	screenRows, minReported = 36, 3
)

// View selects what is printed below the summary. The zero value prints a list that fits on a screen.
type View struct {
	// Width is the terminal's width, or 0 without a terminal.
	Width int
	// All shows the details of every bug.
	All bool
	// Show shows the details of the bugs whose ID, title, impact or module contains one of these texts.
	Show []string
}

func (v View) details(c Client, f Finding) bool {
	matches := func(text string) bool { return f.source.Matches(text) || strings.Contains(c.Module, text) }
	return v.All || slices.ContainsFunc(v.Show, matches)
}

// Text returns the verdict and the upgrades, and then the bugs.
func (r *Report) Text(v View) string {
	if len(r.results()) == 0 {
		return r.Module + " requires no Kafka, Pulsar or RocketMQ client.\n"
	}
	p := printer{View: v}
	p.line("%s\n", r.conclusion())
	for _, c := range r.results() {
		p.summary(r, c)
	}
	if v.All || len(v.Show) > 0 {
		p.detailed(r)
	} else {
		p.list(r)
	}
	p.line("\nThe list is partial. Reported bugs come from upstream's history: they are model-labelled, and were not reproduced.")
	if len(r.Brokers) == 0 {
		p.line("Brokers are not audited without -broker NAME=VERSION.")
	}
	p.line("Details: -show TEXT, -all, or %s", findingsURL)
	return p.String()
}

func (r *Report) conclusion() string {
	switch r.ExitCode {
	case results.ExitOK:
		verdict := "Passed: no blocking bugs."
		if n := r.count(func(f Finding) bool { return !f.Ignored && !f.source.ReportedOfBroker() }); n > 0 {
			verdict += " With -strict, " + render.Counted(n, "bug") + " would block."
		}
		if r.count(func(f Finding) bool { return f.source.ReportedOfBroker() }) > 0 {
			verdict += " Reported bugs of brokers never block."
		}
		return verdict
	case results.ExitFailed:
		blocking := r.count(func(f Finding) bool { return f.Blocking })
		return fmt.Sprintf("Failed: %s. To accept a bug, pass -ignore ID.", render.Counted(blocking, "blocking bug"))
	}
	return "Incomplete: not everything could be audited. To accept a client or a broker, pass -ignore NAME."
}

type printer struct {
	strings.Builder
	View
}

func (p *printer) line(format string, args ...any) { _, _ = fmt.Fprintf(p, format+"\n", args...) }

// field prints a value on one line, so that it can be copied.
func (p *printer) field(label, value string) {
	if value != "" {
		p.line("%-*s%s", labelWidth, "  "+label, value)
	}
}

func (p *printer) paragraph(label, value string) {
	for line := range strings.Lines(text.WrapSoft(value, render.Limit(p.Width)-labelWidth)) {
		p.field(label, strings.TrimSpace(line))
		label = ""
	}
}

// list prints a row for each bug that is blocking, confirmed or specific to the audited broker, and fills the rest of
// the screen with the worst reported client bugs. Reported broker bugs are only counted, because most need a specific
// feature.
func (p *printer) list(r *Report) {
	always := func(f Finding) bool { return f.Blocking || f.confirmed() || f.known() && f.Pair != "" }
	room, clients := screenRows, 0
	for _, c := range r.results() {
		room -= c.count(always)
	}
	for _, c := range r.Clients {
		clients += min(c.count(func(f Finding) bool { return f.known() && !always(f) }), 1)
	}
	for _, c := range r.results() {
		if len(c.Findings) == 0 {
			continue
		}
		p.line("\n%s", c.name())
		share := max(room/max(clients, 1), minReported)
		var reported, possible []Finding
		var rows [][]string
		for _, f := range c.Findings {
			switch {
			case always(f), c.Coverage == Replaced && f.Reproduced:
				rows = append(rows, f.row())
			case !f.known():
				possible = append(possible, f)
			case share > 0 && !c.isBroker():
				share--
				rows = append(rows, f.row())
			default:
				reported = append(reported, f)
			}
		}
		if len(rows) > 0 {
			p.WriteString(render.Columns(headings, rows, p.Width))
		}
		more := "more reported"
		if c.isBroker() {
			more = "reported"
		}
		if rest := seq.Join(" and ", countByImpact(reported, more), countByImpact(possible, "possible")); rest != "" {
			p.line("%s", render.Wrap("Not listed: "+rest+"; see -show "+c.product.Name, render.Limit(p.Width), "    "))
		}
	}
}

// countByImpact returns "4 reported (3 loss, 1 stall)", or "" if there are no bugs.
func countByImpact(bugs []Finding, what string) string {
	if len(bugs) == 0 {
		return ""
	}
	tallies := seq.Map(findings.Impacts, func(impact string) tally {
		return tally{seq.Count(bugs, func(f Finding) bool { return f.Impact == impact }), impact}
	})
	return fmt.Sprintf("%d %s (%s)", len(bugs), what, counts(tallies...))
}

var headings = []string{"result", "impact", "confidence", "fix", "bug (ID)"}

func (f Finding) row() []string {
	result, title := "note", f.Title
	if f.Blocking {
		result = "BLOCKS"
	} else if f.Ignored {
		result = "ignored"
	}
	if broker := cmp.Or(f.Pair, f.NeedsBroker); broker != "" {
		title = "With " + broker + ": " + title
	}
	return []string{result, f.Impact, string(f.Confidence), cmp.Or(f.FixedIn, f.Status), title + " (" + f.ID + ")"}
}

func (p *printer) detailed(r *Report) {
	shown := false
	for _, c := range r.results() {
		selected := slices.DeleteFunc(slices.Clone(c.Findings), func(f Finding) bool { return !p.details(c, f) })
		if len(selected) > 0 {
			p.line("\n=== %s ===", c.name())
			shown = true
		}
		for _, f := range selected {
			p.finding(f)
		}
	}
	if !shown && !p.All {
		p.line("\nNo bug of these versions matches %q.", p.Show)
	}
}

var statusTexts = map[string]string{"open": "no released fix is known", "by-design": "by design"}

func (p *printer) finding(f Finding) {
	status := cmp.Or(statusTexts[f.Status], "fixed in "+f.FixedIn)
	if backports := f.source.Backports; f.Status == "open" && len(backports) > 0 {
		status = "fixed only in the lines of " + strings.Join(backports, ", ")
	}
	if f.Blocking {
		status += " (blocking)"
	} else if f.Ignored {
		status += " (ignored)"
	}
	p.line("\n%s", render.Wrap("["+f.Impact+"] "+f.Title, render.Limit(p.Width), "  "))
	p.field("ID:", f.ID)
	p.field("Status:", status)
	p.field("Fix on main:", f.UnreleasedFix)
	p.paragraph("Affected:", f.Affected)
	p.paragraph("Needs:", seq.Join("; ", f.Needs, f.NeedsBroker))
	switch {
	case f.Reproduced:
		p.paragraph("Confidence:", fmt.Sprintf("%s; reproduced with %s", f.Confidence, f.FailsWith))
		p.paragraph("Details:", f.Description)
	case f.Confidence == findings.Possible:
		p.field("Confidence:", "possible; reported, not reproduced, and not known to be in this version")
	default:
		p.field("Confidence:", "reported, not reproduced")
	}
	p.paragraph("Cause:", f.source.DescribeCause())
	p.paragraph("Workaround:", f.Workaround)
	p.paragraph("Once fixed:", f.AfterFix)
	p.field("Reproduce:", f.Reproduce)
	for _, url := range f.Reports {
		p.field("Report:", url)
	}
}

type tally struct {
	n    int
	what string
}

// counts returns "3 reproduced, 2 reported", without the tallies that are zero.
func counts(tallies ...tally) string {
	var parts []string
	for _, t := range tallies {
		if t.n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", t.n, t.what))
		}
	}
	return strings.Join(parts, ", ")
}
