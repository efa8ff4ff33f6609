package htmlreport

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

type cssClass string

const (
	good   cssClass = "good"
	bad    cssClass = "bad"
	untold cssClass = "untold"
	listed cssClass = "listed"
	none   cssClass = "none"
)

// Mood is an outcome's CSS class, symbol and label. It never relies on color alone.
type Mood struct {
	Class      cssClass
	Mark, Word string
	outcome    results.Outcome
}

var moods = []Mood{
	{bad, "✗", "failed", results.Failed},
	{untold, "!", evidence.Inconclusive, results.Environment},
	{listed, "≈", "fails as listed", results.FailsAsListed},
	{none, "–", "not run", results.NotRun},
	{good, "✓", "recovered", results.Recovered},
}

// cell is a result together with the content of its artifacts.
type cell struct {
	results.Cell
	// ID is the HTML anchor. It is empty for a trial shown only in its sweep's matrix.
	ID          string
	Explanation *evidence.Explanation
	Chart       []panel
	Mood        Mood
	rank        int
	// Versions are the client and the broker, in words.
	Versions  string
	Recovery  *meter
	Times     []render.Spent
	Artifacts artifacts
	Timeline  *timeline
	// TimelineText holds all entries of the timeline, or the read error.
	TimelineText string
	// Requests holds the log of the requests, or the read error.
	Requests string
}

// meter shows a recovery time relative to its budget.
type meter struct {
	Text string
	// Width is the bar's width, as a percentage of the budget.
	Width string
	Mood  cssClass
}

func rankOf(c results.Cell) int {
	return slices.IndexFunc(moods, func(m Mood) bool { return m.outcome == c.Outcome() })
}

func versionsOf(c results.Cell) string {
	client := strings.TrimSpace(c.ClientName() + " " + c.Version())
	broker := strings.TrimSpace(c.Broker + " " + c.BrokerVersions())
	return seq.Join(" on ", client, broker)
}

func cellOf(c results.Cell, number int) *cell {
	v := &cell{Cell: c, rank: rankOf(c), Versions: versionsOf(c), Recovery: meterOf(c), Times: render.SpentBy(c)}
	v.Mood = moods[v.rank]
	if !render.IsQuietTrial(c) {
		v.ID = fmt.Sprintf("cell-%d", number)
	}
	if render.NeedsExplanation(c) {
		v.Explanation = new(render.Explain(c))
	}
	return v
}

// RecoveryTime returns "1.87 s of 30 s", or "".
func (c *cell) RecoveryTime() string {
	if c.RecoveryMS == nil || c.BudgetMS == nil {
		return ""
	}
	return duration(*c.RecoveryMS) + " of " + duration(*c.BudgetMS)
}

func (c *cell) claim() string {
	if c.Timeline == nil {
		return ""
	}
	for _, e := range c.Timeline.Entries {
		if claim, is := strings.CutPrefix(e.Text, c.Case+": "); is && e.Kind == "case" {
			return claim
		}
	}
	return ""
}

func meterOf(c results.Cell) *meter {
	if c.BudgetMS == nil || *c.BudgetMS <= 0 {
		return nil
	}
	budget := *c.BudgetMS
	switch {
	case c.RecoveryMS != nil:
		share := 100 * float64(*c.RecoveryMS) / float64(budget)
		return &meter{
			Text:  fmt.Sprintf("recovered in %s of %s, %.0f%% of the budget", duration(*c.RecoveryMS), duration(budget), share),
			Width: percent(min(share, 100)), Mood: good,
		}
	case render.MissedBudget(c):
		return &meter{Text: "not recovered within " + duration(budget), Width: "100%", Mood: bad}
	}
	return nil
}

func percent(f float64) string { return fmt.Sprintf("%.2f%%", f) }

// duration formats ms as "940 ms", "12.3 s" or "4 min 18 s", with non-breaking spaces.
func duration(ms int64) string {
	const space = "\u00a0"
	d := time.Duration(ms) * time.Millisecond
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d"+space+"ms", ms)
	case d < 10*time.Second:
		return fmt.Sprintf("%.2f"+space+"s", d.Seconds())
	case d < 2*time.Minute:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", d.Seconds()), ".0") + space + "s"
	}
	d = d.Round(time.Second)
	words := fmt.Sprintf("%d"+space+"min", d/time.Minute)
	if s := d % time.Minute; s > 0 {
		words += fmt.Sprintf(space+"%d"+space+"s", s/time.Second)
	}
	return words
}

// Words returns the verdict as the tables show it.
func (c *cell) Words() string { return render.Verdict(c.Cell) }

// maxFailures limits the failures at the top of the page. The others appear with their cases.
const maxFailures = 100

// failure is a card at the top of the page.
type failure struct {
	render.Failure
	Class    cssClass
	Versions string
	Chart    []panel
	// Section is the ID of the case's section, or empty.
	Section string
}

// failuresOf returns the failures that decide the result, and how many more there are.
func failuresOf(p Page, cases []section) (cards []failure, more int) {
	var all []render.Failure
	if p.Comparison != nil {
		all = render.ChangeFailures(p.Comparison)
	} else {
		all = slices.DeleteFunc(render.Failures(p.Report), func(f render.Failure) bool {
			return f.Cell.Outcome() == results.NotRun || f.Cell.Outcome() == results.Recovered && len(f.Cell.Warnings) == 0
		})
	}
	for _, f := range all[:min(len(all), maxFailures)] {
		card := failure{Failure: f, Class: moods[rankOf(*f.Cell)].Class, Versions: versionsOf(*f.Cell),
			Chart: chartOf(plotted{Cell: f.Cell})}
		if card.Class == good {
			card.Class = untold
		}
		if f.Change != nil {
			card.Chart = chartOfChange(f.Change)
			if f.Change.Kind == gate.Regressed {
				card.Class = bad // also for a warning, which blocks if only the head has it
			}
		}
		card.Section = seq.Find(cases, func(s section) bool { return s.Name == f.Cell.Case }).ID
		cards = append(cards, card)
	}
	return cards, len(all) - len(cards)
}

// fragment is a piece of text, followed by a link if URL is not empty.
type fragment struct{ Text, URL string }

var address = regexp.MustCompile(`https://[^\s<>"]*[\w/]`)

// fragments splits a text at its web addresses. An address with a port belongs to a broker, and is not linked.
func fragments(text string) []fragment {
	var all []fragment
	from := 0
	for _, at := range address.FindAllStringIndex(text, -1) {
		if u, err := url.Parse(text[at[0]:at[1]]); err == nil && u.Port() == "" {
			all = append(all, fragment{text[from:at[0]], text[at[0]:at[1]]})
			from = at[1]
		}
	}
	return append(all, fragment{Text: text[from:]})
}
