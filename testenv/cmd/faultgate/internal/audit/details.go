package audit

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/bugs"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/findings"
)

// maxAbsent limits how many bugs of other versions are printed for each text of [View.Show].
const maxAbsent = 5

// search is a text of [View.Show] with the known bugs that it finds.
type search struct {
	text  string
	found []*findings.Finding
}

func (s search) selects(c Client, f Finding) bool {
	return strings.Contains(c.Module, s.text) || slices.ContainsFunc(s.found, func(bug *findings.Finding) bool { return bug.ID() == f.ID })
}

func (p *printer) detailed(r *Report) {
	searches := seq.Map(p.Show, func(text string) search { return search{text, bugs.Search(r.db, text)} })
	for _, c := range r.results() {
		selected := seq.Filter(c.Findings, func(f Finding) bool {
			return p.All || slices.ContainsFunc(searches, func(s search) bool { return s.selects(c, f) })
		})
		if len(selected) > 0 {
			p.line("\n=== %s ===", c.name())
		}
		slices.SortStableFunc(selected, func(a, b Finding) int { return trueFirst(a.Blocking, b.Blocking) })
		for _, f := range selected {
			p.finding(f)
		}
	}
	for _, s := range searches {
		p.absent(r, s)
	}
}

// absent prints the known bugs that a search finds although the audit does not list them. If it also finds a listed bug,
// it prints only those that the text identifies, because a word such as "loss" matches many.
func (p *printer) absent(r *Report, s search) {
	matchesListed := slices.ContainsFunc(r.results(), func(c Client) bool {
		return c.count(func(f Finding) bool { return s.selects(c, f) }) > 0
	})
	absent := seq.Filter(s.found, func(bug *findings.Finding) bool {
		isListed := r.count(func(f Finding) bool { return f.ID == bug.ID() }) > 0
		return !isListed && (!matchesListed || bug.ID() == s.text || bug.HasReport(s.text))
	})
	switch {
	case matchesListed:
	case len(absent) == 0:
		p.line("\nNo known bug matches %q.", s.text)
	default:
		p.line("\nNo bug of these versions matches %q.", s.text)
	}
	if !matchesListed && seq.All(absent, func(bug *findings.Finding) bool { return r.resultOf(bug) == nil }) {
		p.line("Many bugs have no report number, so search by a symptom or a call, such as -show 'commit hangs' or -show Close.")
	}
	slices.SortStableFunc(absent, func(a, b *findings.Finding) int { return trueFirst(r.resultOf(a) != nil, r.resultOf(b) != nil) })
	for _, bug := range absent[:min(len(absent), maxAbsent)] {
		p.line("\n%s", evidence.Wrap(r.whyAbsent(bug)+": "+bug.Title, render.Limit(p.Width), "  "))
		p.field("ID:", bug.ID())
		p.paragraph("Affected:", bug.Product().Name+" "+seq.Join(", with ", bugs.Range(bug), bugs.NeedsBroker(bug)))
		p.paragraph("Needs:", bugs.DescribeNeeds(bug))
		if c := r.resultOf(bug); c != nil && bug.FailsFromAnotherBug(c.Version) {
			p.paragraph("Note:", "Its case fails with "+c.Version+" too, but because of another bug.")
			p.paragraph("Details:", bug.Description)
		}
		for _, url := range bug.Reports {
			p.field("Report:", url)
		}
	}
	if more := len(absent) - maxAbsent; more > 0 {
		p.line("\nNot shown: %s of other versions.", evidence.Plural(more, "more matching bug"))
	}
}

// resultOf returns the result of the client or broker that a bug belongs to, or nil if that is not part of the audit.
func (r *Report) resultOf(bug *findings.Finding) *Client {
	for _, c := range r.results() {
		if c.product == bug.Product() {
			return &c
		}
	}
	return nil
}

func (r *Report) whyAbsent(bug *findings.Finding) string {
	product := bug.Product()
	switch c := r.resultOf(bug); {
	case c == nil && product.Module == "":
		return fmt.Sprintf("Pass -broker %s=VERSION to audit this bug", product.BrokerName())
	case c == nil:
		return product.Name + " is not among the audited clients, and has this bug"
	case c.whyNotAudited() != "":
		return c.name() + " could not be audited for this bug"
	case bug.Affects(c.Version) != findings.Unaffected:
		return c.name() + " does not have this bug with the audited broker"
	default:
		return c.name() + " does not have this bug"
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
	p.line("\n%s", evidence.Wrap("["+f.Impact+"] "+f.Title, render.Limit(p.Width), "  "))
	p.field("ID:", f.ID)
	p.field("Status:", status)
	if !f.Blocking {
		p.paragraph("Exempt:", f.describeExemption())
	}
	p.field("Fix on main:", f.UnreleasedFix)
	p.paragraph("Affected:", f.Affected)
	p.paragraph("Needs:", seq.Join("; ", f.Needs, f.NeedsBroker))
	p.paragraph("Clients lack:", f.ClientsLack)
	switch {
	case f.Reproduced:
		p.paragraph("Confidence:", fmt.Sprintf("%s; reproduced with %s", f.Confidence, f.FailsWith))
		p.paragraph("Details:", f.Description)
	case f.Confidence == findings.Possible:
		p.field("Confidence:", "possible; reported, not reproduced, and not known to be in this version")
	default:
		p.field("Confidence:", "reported, not reproduced")
	}
	p.paragraph("Cause:", bugs.DescribeCause(f.source))
	p.paragraph("Workaround:", f.Workaround)
	p.paragraph("Once fixed:", f.AfterFix)
	p.field("Reproduce:", f.Reproduce)
	for _, url := range f.Reports {
		p.field("Report:", url)
	}
}

func (f Finding) describeExemption() string {
	return map[Exemption]string{
		OnlyDiagnostics: "a bug of diagnostics does not block",
		ReplacedByBug:   "the upgrade only replaces this bug with " + f.source.ReplacedBy,
		OtherClients:    "none of the audited clients can meet this bug",
		OtherLine:       "the bug needs an unusual setting or feature, and your release line has no fix",
		FixAddsLoss:     "every release with the fix adds a loss",
	}[f.Exempt]
}
