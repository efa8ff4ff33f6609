package htmlreport

import (
	"cmp"
	_ "embed" // the template and its style
	"fmt"
	"html/template"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Page is the content of the HTML page.
type Page struct {
	Report *results.Report
	// Title and Code, an exit code, determine the headline. If Title is empty, both are derived from the report.
	Title string
	Code  int
	// Lead holds optional lines below the headline.
	Lead string
	// Comparison is set if the report has the runs of a base and a head.
	Comparison *gate.Comparison
	// Dir is the page's directory, which links to artifacts are relative to. It defaults to the current directory.
	Dir string
	// Made is the creation time. The page omits a zero time.
	Made time.Time
}

var (
	//go:embed page.html
	source string
	//go:embed page.css
	style string

	layout = template.Must(template.New("page").Funcs(template.FuncMap{
		"fragments": fragments,
		"duration":  duration,
		"seconds":   func(ms int64) string { return fmt.Sprintf("%.3f", float64(ms)/1000) },
		"spaced":    strings.NewReplacer("_", " ").Replace,
	}).Parse(source))
)

// Write writes the page.
func Write(w io.Writer, p Page) error {
	dir, err := filepath.Abs(p.Dir)
	if err != nil {
		return fmt.Errorf("find the directory of the page: %w", err)
	}
	return layout.Execute(visibleWriter{escape.HTML(w)}, viewOf(p, dir))
}

// visibleWriter replaces the control characters of logs and messages. It needs no buffer for a character that is split
// between two writes, because a template passes each value to a single Write.
type visibleWriter struct{ io.Writer }

func (w visibleWriter) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.Writer, escape.Visible(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

type view struct {
	Page
	Style     template.CSS
	Notes     []string
	Sections  []render.Section
	Times     []render.Spent
	Mood      cssClass
	Tiles     []tile
	Cards     []failure
	MoreCards int
	Sweeps    []matrix
	Grids     []grid
	Cases     []section
}

// tile is a count of the summary.
type tile struct {
	Mood
	Count int
}

type section struct {
	ID, Name, Issue, Claim string
	// Chart plots the base and the head. Only a comparison has it.
	Chart []panel
	Cells []*cell
}

var conclusions = map[int]struct {
	text string
	mood cssClass
}{
	results.ExitOK:          {"No unexpected failures", good},
	results.ExitFailed:      {"A test that is not a case failed", bad},
	results.ExitEnvironment: {"Inconclusive: a test has no verdict", untold},
	results.ExitNothingRan:  {"No case ran", none},
}

func viewOf(p Page, dir string) view {
	r := p.Report
	if p.Title == "" {
		p.Code = r.ExitCode()
	}
	end := conclusions[p.Code]
	v := view{Page: p, Style: template.CSS(style), Mood: end.mood, Times: render.TotalSpent(r)}
	counts := map[results.Outcome]int{}
	var cells []*cell
	for i, c := range r.Cells {
		counts[c.Outcome()]++
		cells = append(cells, cellOf(c, i+1))
	}
	for _, m := range moods {
		if n := counts[m.outcome]; n > 0 {
			v.Tiles = append(v.Tiles, tile{m, n})
		}
	}
	v.Grids = grids(cells)
	v.Sweeps = matrices(cells)
	detailed := slices.DeleteFunc(slices.Clone(cells), func(c *cell) bool { return c.ID == "" })
	addEvidence(detailed, dir, evidenceBudget)
	v.Cases = sections(detailed)
	v.Cards, v.MoreCards = failuresOf(p, v.Cases)
	v.Sections = render.OmissionSections(r)
	if p.Comparison != nil {
		v.addComparison(p.Comparison)
	}
	if n := counts[results.Failed]; v.Title == "" && n > 0 {
		v.Title = fmt.Sprintf("%d of %s failed", n, evidence.Plural(len(cells), "result"))
	}
	v.Title = cmp.Or(v.Title, end.text)
	return v
}

func (v *view) addComparison(c *gate.Comparison) {
	v.Notes = render.Notes(c)
	v.Tiles = nil // The tiles would mix the runs of both sides.
	v.Sections = render.Sections(c)
	for _, ch := range c.Changes {
		i, found := slices.BinarySearchFunc(v.Cases, ch.Case, func(s section, name string) int { return cmp.Compare(s.Name, name) })
		if found {
			v.Cases[i].Chart = chartOfChange(&ch)
		}
	}
}

func sections(cells []*cell) (all []section) {
	for _, own := range seq.Group(cells, func(c *cell) string { return c.Case }) {
		s := section{ID: "case-of-" + own[0].ID, Name: own[0].Case, Cells: own}
		for _, c := range own {
			s.Claim = cmp.Or(s.Claim, c.Claim, c.claim())
			if strings.HasPrefix(c.Issue, "https://") {
				s.Issue = c.Issue
			}
		}
		all = append(all, s)
	}
	return slices.SortedFunc(slices.Values(all), func(a, b section) int { return cmp.Compare(a.Name, b.Name) })
}
