package htmlreport

import (
	"net/url"
	"regexp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
)

// maxFailures is how many failures open the page. The others are among the cases.
const maxFailures = 100

// failure is a card at the top of the page.
type failure struct {
	render.Failure
	Class    mood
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
			return f.Cell.Outcome() == results.LeftOut || f.Cell.Outcome() == results.Held && len(f.Cell.Warnings) == 0
		})
	}
	for _, f := range all[:min(len(all), maxFailures)] {
		card := failure{Failure: f, Class: moods[rankOf(*f.Cell)].Class, Versions: versionsOf(*f.Cell), Chart: chartOf(plotted{Cell: f.Cell})}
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

// fragments splits a text at its web addresses. One with a port is a broker's, and stays text.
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
