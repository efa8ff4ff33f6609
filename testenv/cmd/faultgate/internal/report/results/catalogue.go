package results

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Entry describes one case in a [Catalogue].
type Entry struct {
	Case    string   `json:"case"`
	Claim   string   `json:"claim"`
	Issue   string   `json:"issue"`
	Package string   `json:"package"`
	Tests   []string `json:"tests"`
	Client  string   `json:"client"`
	// Kind is the same as in [Cell].
	Kind evidence.Kind `json:"kind,omitempty"`
	// BuiltOn lists the client modules that Client wraps, if it is a wrapper.
	BuiltOn []string `json:"built_on,omitempty"`
	// AnyClient marks a test whose libraries only its result names, in [Cell.BuiltOn]: an ordinary test, or a program's case.
	AnyClient bool `json:"-"`
	// Unnamed marks an ordinary test that may have cases, but did not get to name them when it was listed.
	Unnamed bool `json:"-"`
	// Broker is the broker that the case names. If it is empty, the name of the package determines the broker.
	Broker string `json:"broker,omitempty"`
	// About says whether the verdict depends only on the client, only on the broker, or on neither. Empty means both.
	About evidence.About `json:"about,omitempty"`
	// ClaimID and Subject are the same as in [Cell].
	ClaimID   string        `json:"claim_id,omitempty"`
	Subject   string        `json:"subject,omitempty"`
	KnownBad  []Combination `json:"known_bad"`
	KnownGood []Combination `json:"known_good"`
	// KnownTrials has the known failures of a sweep, by the name or pattern of their trials.
	KnownTrials map[string][]Combination `json:"known_trials,omitempty"`
}

// Catalogue lists the available cases, sorted by name.
type Catalogue []Entry

// NewCatalogue builds the catalogue from the report of a listing run.
func NewCatalogue(r *Report) (Catalogue, error) {
	byName := map[string]*Entry{}
	for _, cell := range r.Cells {
		l := cell.listing
		e := byName[cell.Case]
		if e == nil {
			e = &Entry{
				Case:    cell.Case,
				Claim:   cell.Claim,
				Issue:   cell.Issue,
				Package: cell.Package,
				Client:  cell.Client,
				Broker:  cell.Broker,
				ClaimID: cell.ClaimID,
				Subject: cell.Subject,
			}
			e.Kind = cell.Kind
			e.About = l.about
			e.AnyClient = cell.Client != "" && cell.ClientVersion == ""
			byName[cell.Case] = e
			for _, list := range []struct {
				text string
				into any
			}{{l.knownBad, &e.KnownBad}, {l.knownGood, &e.KnownGood}, {l.knownTrials, &e.KnownTrials}} {
				if list.text == "" {
					continue
				}
				if err := json.Unmarshal([]byte(list.text), list.into); err != nil {
					return nil, fmt.Errorf("read the combinations of %s: %w", cell.Case, err)
				}
			}
		}
		if e.Package != cell.Package {
			return nil, fmt.Errorf("the case %s is in %s and in %s: each case needs a unique name", cell.Case, e.Package, cell.Package)
		}
		e.Tests = append(e.Tests, cell.Test)
		slices.Sort(e.Tests) // The rows of a table may run in a random order.
	}
	return seq.Map(slices.Sorted(maps.Keys(byName)), func(name string) Entry { return *byName[name] }), nil
}

// Matching returns the cases whose name contains a match of the pattern, and the unnamed tests, which may have such a case.
func (c Catalogue) Matching(pattern *regexp.Regexp) Catalogue {
	return seq.Filter(c, func(e Entry) bool { return e.Unnamed || pattern.MatchString(e.Case) })
}

// NamedAs returns the cases with each unnamed test replaced by what another listing has in that test, if anything.
func (c Catalogue) NamedAs(other Catalogue) Catalogue {
	named := seq.Filter(c, func(e Entry) bool { return !e.Unnamed })
	for _, unnamed := range seq.Filter(c, func(e Entry) bool { return e.Unnamed }) {
		isInside := func(test string) bool { return IsWithin(test, unnamed.Tests[0]) }
		inside := seq.Filter(other, func(e Entry) bool { return e.Package == unnamed.Package && slices.ContainsFunc(e.Tests, isInside) })
		if len(inside) == 0 {
			inside = Catalogue{unnamed}
		}
		for _, e := range inside {
			e.Tests = seq.Filter(e.Tests, isInside)
			if i := slices.IndexFunc(named, func(own Entry) bool { return own.Case == e.Case }); i >= 0 {
				named[i].Tests = seq.Set(named[i].Tests, e.Tests)
			} else {
				named = append(named, e)
			}
		}
	}
	return named
}

// Beginning returns the cases whose names begin with text.
func (c Catalogue) Beginning(text string) Catalogue {
	return seq.Filter(c, func(e Entry) bool { return strings.HasPrefix(e.Case, text) })
}

// Of returns the cases whose client is one of the modules, wraps one of them, or uses one for its encoding or transport
// (see [library.Library]).
func (c Catalogue) Of(modules ...string) Catalogue {
	return seq.Filter(c, func(e Entry) bool {
		return slices.ContainsFunc(append([]string{e.Client}, e.BuiltOn...), func(client string) bool {
			lib, _ := library.Of(client)
			return slices.ContainsFunc(modules, func(m string) bool { return m == client || slices.Contains(lib.Carriers, m) })
		})
	})
}

// MayUse is like [Catalogue.Of], and also returns the tests with [Entry.AnyClient].
func (c Catalogue) MayUse(modules ...string) Catalogue {
	return seq.Filter(c, func(e Entry) bool { return e.AnyClient || len(Catalogue{e}.Of(modules...)) > 0 })
}

// Among returns the cases with these names.
func (c Catalogue) Among(names ...string) Catalogue {
	return seq.Filter(c, func(e Entry) bool { return slices.Contains(names, e.Case) })
}

// Clients returns the modules under test and the modules that they wrap, sorted.
func (c Catalogue) Clients() []string {
	var all []string
	for _, e := range c {
		if e.Client != "" {
			all = append(append(all, e.Client), e.BuiltOn...)
		}
	}
	return seq.Set(all)
}

// Named reports whether there is a case of this name.
func (c Catalogue) Named(name string) bool {
	return slices.ContainsFunc(c, func(e Entry) bool { return e.Case == name })
}

// Keep removes the cells whose cases are not in the catalogue.
func (r *Report) Keep(c Catalogue) {
	r.Cells = slices.DeleteFunc(r.Cells, func(cell Cell) bool { return !c.Named(cell.SweepCase()) })
}

// AddNew adds the other report's cells for the tests that have no cell in this report.
func (r *Report) AddNew(other *Report) {
	r.WithoutCase = append(r.WithoutCase, other.WithoutCase...)
	has := map[key]bool{}
	for _, c := range r.Cells {
		has[key{c.Package, c.Test}] = true
	}
	for _, c := range other.Cells {
		if !has[key{c.Package, c.Test}] {
			r.Cells = append(r.Cells, c)
		}
	}
}

// Add appends another report to this one.
func (r *Report) Add(other *Report) {
	r.Cells = append(r.Cells, other.Cells...)
	r.Origins = append(r.Origins, other.Origins...)
	r.Failures = append(r.Failures, other.Failures...)
	r.Environment = append(r.Environment, other.Environment...)
	r.Uncompiled = append(r.Uncompiled, other.Uncompiled...)
	r.BuildMS += other.BuildMS
	r.Interrupted = r.Interrupted || other.Interrupted
	r.flagsRefused = cmp.Or(r.flagsRefused, other.flagsRefused)
}

// IsFeature reports whether the case is a conformance test that injects no fault.
func (e Entry) IsFeature() bool { return strings.HasPrefix(e.ClaimID, "feature-") }
