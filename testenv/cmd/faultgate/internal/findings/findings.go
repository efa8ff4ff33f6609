// Package findings is the database of known client and broker bugs behind faultgate audit and
// docs/findings. findings.yaml has the texts. cases.json is generated from the cases and has the
// versions. Both are embedded, so reading them needs neither a build nor the network.
package findings

import (
	"cmp"
	_ "embed" // for the two data files
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/brokerfault/brokerfault/testenv/internal/library"
)

//go:embed findings.yaml
var texts string

// Impacts lists what a bug can do to a service, the worst first.
var Impacts = []string{"loss", "duplicates", "order", "stall", "errors", "delay", "leak", "diagnostics"}

// Database has the findings of all clients and brokers.
type Database []*Product

// Product is a client library or a broker.
type Product struct {
	Name string
	// Module is a client's current module path. It is empty for a broker.
	Module string
	// Broker is "Kafka", "Pulsar" or "RocketMQ".
	Broker string
	// Recommended is the version to upgrade to: it has all known fixes. It may be empty for a
	// broker without a fixed bug.
	Recommended string
	// Findings are sorted by impact.
	Findings []*Finding

	tested []string // the client versions that any case lists, sorted
}

// Finding is one bug. Its texts are Markdown with no markup except code spans.
type Finding struct {
	Title string
	// Cases reproduce the bug. The first is the finding's ID, and decides which versions pass.
	Cases []string
	// Impact is one of Impacts.
	Impact string
	// Description gives the trigger and what a service observes.
	Description string
	// Workaround works without an upgrade.
	Workaround string
	// AfterFix describes the behavior of fixed versions, if a service must allow for it.
	AfterFix string `yaml:"after_fix"`
	// Design marks intended behavior, such as an unsafe default.
	Design bool
	// Introduced is the first affected version, if it is known and the cases do not show it.
	Introduced string
	// Fixed is the first release known to be fixed. Empty in findings.yaml derives it from the cases.
	Fixed string
	// Reports are the URLs of public reports. Empty in findings.yaml takes the cases' issues.
	Reports []string

	product *Product
	cases   []Case
}

// Load returns the embedded database.
func Load() (Database, error) {
	cases, err := Recorded()
	if err != nil {
		return nil, err
	}
	return With(cases)
}

// With joins the embedded texts with a record of cases.
func With(cases []Case) (Database, error) { return Parse(texts, cases) }

// Parse joins texts in the format of findings.yaml with a record of cases. It returns an error if
// they disagree, or if a recommended version lacks a known fix.
func Parse(text string, cases []Case) (Database, error) {
	var db Database
	decoder := yaml.NewDecoder(strings.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&db); err != nil {
		return nil, fmt.Errorf("read findings.yaml: %w", err)
	}
	if err := db.link(cases); err != nil {
		return nil, fmt.Errorf("findings.yaml: %w", err)
	}
	for _, p := range db {
		p.tested = testedVersions(p.Module, cases)
		slices.SortStableFunc(p.Findings, func(a, b *Finding) int { return ByImpact(a.Impact, b.Impact) })
		for _, f := range p.Findings {
			f.Fixed = cmp.Or(f.Fixed, f.firstFixed())
			if len(f.Reports) == 0 {
				f.Reports = issues(f.cases)
			}
			if f.Fixed != "" && !f.FixedBy(p.Recommended) {
				return nil, fmt.Errorf("findings.yaml: recommended version %q of %s lacks the fix for %s in %s", p.Recommended, p.Name, f.ID(), f.Fixed)
			}
		}
	}
	return db, nil
}

// link assigns each case with a known-bad version to exactly one finding.
func (db Database) link(cases []Case) error {
	var errs []error
	linked := map[string]bool{}
	for _, p := range db {
		if p == nil || slices.Contains(p.Findings, nil) {
			return errors.New("empty list item")
		}
		for _, f := range p.Findings {
			f.product = p
			if len(f.Cases) == 0 || f.Workaround == "" || !slices.Contains(Impacts, f.Impact) {
				errs = append(errs, fmt.Errorf("%q needs cases, a workaround, and one of the impacts %v", f.Title, Impacts))
			}
			for _, name := range f.Cases {
				i := slices.IndexFunc(cases, func(c Case) bool { return c.Name == name && len(c.KnownBad) > 0 })
				switch {
				case i < 0:
					errs = append(errs, fmt.Errorf("%s is not a case with a known-bad version", name))
				case linked[name]:
					errs = append(errs, fmt.Errorf("%s is listed twice", name))
				default:
					f.cases, linked[name] = append(f.cases, cases[i]), true
				}
			}
		}
	}
	for _, c := range cases {
		if len(c.KnownBad) > 0 && !linked[c.Name] {
			errs = append(errs, fmt.Errorf("%s has a known-bad version but no finding", c.Name))
		}
	}
	return errors.Join(errs...)
}

// Client returns the library that has or had a module path, or nil.
func (db Database) Client(module string) *Product {
	for _, p := range db {
		if p.Module != "" && p.Module == library.Current(module) {
			return p
		}
	}
	return nil
}

// Has reports whether a finding has this ID.
func (db Database) Has(id string) bool {
	return slices.ContainsFunc(db, func(p *Product) bool {
		return slices.ContainsFunc(p.Findings, func(f *Finding) bool { return f.ID() == id })
	})
}

// ByImpact orders impacts, the worst first.
func ByImpact(a, b string) int { return slices.Index(Impacts, a) - slices.Index(Impacts, b) }

// Page returns the path of the product's page, relative to docs.
func (p *Product) Page() string { return "findings/" + strings.ToLower(p.Name) + ".md" }

// Tested returns the oldest and the newest client version that any case lists.
func (p *Product) Tested() (oldest, newest string) {
	if len(p.tested) == 0 {
		return "", ""
	}
	return p.tested[0], p.tested[len(p.tested)-1]
}

// ID returns the name of the finding's first case. Case names do not change between releases.
func (f *Finding) ID() string { return f.Cases[0] }

// Status returns "fixed", "open" or "by-design".
func (f *Finding) Status() string {
	switch {
	case f.Fixed != "":
		return "fixed"
	case f.Design:
		return "by-design"
	}
	return "open"
}
