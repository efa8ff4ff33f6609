package audit

import (
	"cmp"
	"fmt"
	"strings"

	"al.essio.dev/pkg/shellescape"
	"github.com/jedib0t/go-pretty/v6/text"
	"golang.org/x/mod/module"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
)

const (
	findingsURL = "https://github.com/brokerfault/brokerfault/blob/main/docs/findings.md"

	minWidth, maxWidth = 60, 120
	labelWidth         = 16
)

var statusTexts = map[string]string{"fixed": "fixed by the upgrade", "open": "no fix released", "by-design": "by design"}

// Text returns the report for a terminal of this width; 0 is unknown. Ignored and merely possible
// findings take one line each, unless all is set. The advice comes last, where it stays on screen.
func (r *Report) Text(width int, all bool) string {
	if len(r.Clients) == 0 {
		return r.Module + " requires no Kafka, Pulsar or RocketMQ client.\n"
	}
	p := printer{width: min(max(cmp.Or(width, maxWidth), minWidth), maxWidth), all: all}
	for _, c := range r.Clients {
		p.findings(c)
	}
	p.line("=== Summary ===\n")
	for _, c := range r.Clients {
		p.summary(c)
	}
	p.line("Brokers are not audited. Their bugs: %s", findingsURL)
	p.line("%s", r.conclusion())
	return p.String()
}

func (r *Report) conclusion() string {
	switch r.ExitCode {
	case gate.ExitOK:
		return "Passed: no blocking bugs. Open and by-design bugs block only with -strict."
	case gate.ExitFailed:
		blocking := 0
		for _, c := range r.Clients {
			blocking += c.count(func(f Finding) bool { return f.Blocking })
		}
		return fmt.Sprintf("Failed: %s. To accept a bug, pass -ignore ID.", counted(blocking, "blocking bug"))
	}
	return "Incomplete: not every client could be audited. To accept a client, pass -ignore MODULE."
}

type printer struct {
	strings.Builder
	width int
	all   bool
}

func (p *printer) line(format string, args ...any) { _, _ = fmt.Fprintf(p, format+"\n", args...) }

// field prints a value on one line, so that it can be copied.
func (p *printer) field(label, value string) { p.line("%-*s%s", labelWidth, "  "+label, value) }

func (p *printer) paragraph(label, value string) {
	for line := range strings.Lines(text.WrapSoft(value, p.width-labelWidth)) {
		p.field(label, strings.TrimSpace(line))
		label = ""
	}
}

func (p *printer) findings(c Client) {
	if len(c.Findings) == 0 {
		return
	}
	p.line("=== %s %s ===\n", c.Module, c.Version)
	var possible, ignored []Finding
	for _, f := range c.Findings {
		switch {
		case p.all, f.Blocking, f.known() && !f.Ignored:
			p.finding(f)
		case f.Ignored:
			ignored = append(ignored, f)
		default:
			possible = append(possible, f)
		}
	}
	p.titles("Possible: found in newer versions, not tested with this one (-all shows details):", possible)
	p.titles("Ignored:", ignored)
}

func (p *printer) finding(f Finding) {
	p.line("[%s] %s", f.Impact, f.Title)
	p.field("ID:", f.ID)
	status := statusTexts[f.Status]
	if f.Blocking {
		status += " (blocking)"
	} else if f.Ignored {
		status += " (ignored)"
	}
	p.field("Status:", status)
	p.paragraph("Confidence:", fmt.Sprintf("%s; reproduced with %s", f.Confidence, f.FailsWith))
	p.paragraph("Details:", f.Description)
	p.paragraph("Workaround:", f.Workaround)
	p.paragraph("Once fixed:", f.AfterFix)
	p.field("Reproduce:", f.Reproduce)
	for _, url := range f.Reports {
		p.field("Report:", url)
	}
	p.line("")
}

func (p *printer) titles(heading string, all []Finding) {
	if len(all) == 0 {
		return
	}
	p.line("%s", heading)
	for _, f := range all {
		p.line("  [%s] %s (%s)", f.Impact, f.Title, f.ID)
	}
	p.line("")
}

func (p *printer) summary(c Client) {
	heading := strings.TrimSpace(c.Module + " " + c.Version)
	if c.Ignored {
		heading += " (ignored)"
	}
	p.line("%s", heading)
	switch c.Coverage {
	case NoData:
		p.paragraph("Not audited:", "its path suggests a broker client or a wrapper, but there is no data for it")
	case Unresolved:
		p.field("Not audited:", c.Error)
	case Replaced:
		p.field("Not audited:", "replaced by "+c.Replacement)
		p.field("Test it:", "faultgate run -client "+shellescape.Quote(c.Module+"="+c.Replacement))
	default:
		p.totals(c)
		p.upgrade(c)
	}
	p.line("")
}

func (p *printer) totals(c Client) {
	known := c.count(Finding.known)
	totals := fmt.Sprintf("%d known, of which an upgrade fixes %d", known, c.count(Finding.fixable))
	if possible := len(c.Findings) - known; possible > 0 {
		totals += fmt.Sprintf("; %d more possible", possible)
	}
	p.field("Bugs:", totals)
	if c.Coverage == Older {
		p.paragraph("Note:", fmt.Sprintf("older than the oldest tested version, %s; bugs fixed before that are not listed", c.OldestTested))
	}
	if c.Coverage == Newer {
		p.paragraph("Note:", fmt.Sprintf("newer than the newest tested version, %s; a newer faultgate may have data for it", c.NewestTested))
	}
	if module.IsPseudoVersion(c.Version) {
		p.paragraph("Note:", "a commit is ordered by the tag before it, so it may already have fixes and bugs of later releases")
	}
}

func (p *printer) upgrade(c Client) {
	if c.Upgrade == nil {
		p.field("Upgrade:", "none; this version has all known fixes")
		return
	}
	p.field("Upgrade:", "go get "+c.Upgrade.Module+"@"+c.Upgrade.Version)
	if c.Pinned {
		p.paragraph("", "Also remove the replace directive that pins "+c.Version+".")
	}
	if c.Upgrade.Module != c.Module {
		p.paragraph("", "The module has moved: change your imports too.")
	}
	for _, f := range c.Upgrade.Introduces {
		p.paragraph("", fmt.Sprintf("Adds an open bug: [%s] %s (%s)", f.Impact, f.Title, f.ID))
	}
}

func (c *Client) count(matches func(Finding) bool) (n int) {
	for _, f := range c.Findings {
		if matches(f) {
			n++
		}
	}
	return n
}

func counted(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
