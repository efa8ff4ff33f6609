package findings

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v4"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/support/versionrange"
)

var (
	//go:embed reproduced/*.yaml
	reproducedFiles embed.FS
	//go:embed reported.yaml
	reportedText string
	//go:embed reportedbrokers/*.yaml
	reportedBrokerFiles embed.FS
)

// products names the files in reproduced, in the order of the database.
var products = []string{
	"pulsar-client-go", "pulsar",
	"franz-go", "sarama", "kafka-go", "confluent-kafka-go", "kafka",
	"rocketmq-clients", "rocketmq-client-go", "rocketmq",
}

// history is a client's entry in reported.yaml, or a broker's file in reportedbrokers.
type history struct {
	// Searched says in one or two sentences which of a broker's sources were read.
	Searched string
	Releases []string
	Findings []*Finding
}

// Load returns the embedded database. Its callers share it, and must not change it. If the findings are invalid
// or disagree with cases.json, Load returns an error together with all that it could read.
var Load = sync.OnceValues(func() (Database, error) {
	cases, err := recorded()
	if err != nil {
		return nil, err
	}
	return With(cases)
})

// embedded returns the database for a running test. It ignores errors, which the tests of this package report, so that the
// cases still run between an edit of the findings and go generate.
func embedded() Database {
	db, _ := Load()
	return db
}

// With is like [Load], with the given cases instead of cases.json.
func With(cases []Case) (Database, error) {
	reproduced, err := reproducedText()
	if err != nil {
		return nil, err
	}
	histories, err := embeddedHistories()
	if err != nil {
		return nil, err
	}
	return join(reproduced, histories, cases)
}

func reproducedText() (string, error) {
	var all []byte
	for _, name := range products {
		text, err := reproducedFiles.ReadFile("reproduced/" + name + ".yaml")
		if err != nil {
			return "", err
		}
		all = append(all, text...)
	}
	return string(all), nil
}

// embeddedHistories returns the reported bugs of clients and brokers, by the product's name in lower case.
func embeddedHistories() (histories map[string]history, err error) {
	if err := decode("reported.yaml", reportedText, &histories); err != nil {
		return nil, err
	}
	files, _ := fs.Glob(reportedBrokerFiles, "reportedbrokers/*.yaml") // The pattern is valid.
	for _, file := range files {
		text, err := reportedBrokerFiles.ReadFile(file)
		if err != nil {
			return nil, err
		}
		var h history
		if err := decode(file, string(text), &h); err != nil {
			return nil, err
		}
		if h.Searched == "" || len(h.Releases) == 0 {
			return nil, fmt.Errorf("%s needs searched and releases", file)
		}
		histories[strings.TrimSuffix(path.Base(file), ".yaml")] = h
	}
	return histories, nil
}

// Parse builds a database from cases and from texts in the formats of reproduced/*.yaml and reported.yaml. It returns
// an error if they disagree, or if a recommended version lacks a required fix.
func Parse(reproduced, reported string, cases []Case) (Database, error) {
	var histories map[string]history
	if err := decode("reported.yaml", reported, &histories); err != nil {
		return nil, err
	}
	return join(reproduced, histories, cases)
}

func join(reproduced string, histories map[string]history, cases []Case) (Database, error) {
	var db Database
	if err := decode("reproduced/*.yaml", reproduced, &db); err != nil {
		return nil, err
	}
	if err := db.merge(histories); err != nil {
		return nil, err
	}
	errLink := db.link(cases)
	var errs []error
	for _, p := range db {
		if _, err := versionrange.Parse(p.Compiles); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", p.Name, err))
		}
		p.tested = p.testedVersions(cases)
		slices.SortStableFunc(p.Findings, func(a, b *Finding) int { return ByImpact(a.Impact, b.Impact) })
		for _, f := range p.Findings {
			f.fixDerived = len(f.Fixes()) == 0
			if f.fixDerived {
				f.Fixed = f.firstFixed()
			}
			if len(f.Reports) == 0 {
				f.Reports = issues(f.cases)
			}
			if c := f.Conditions; c != nil && f.Seen != nil && f.Seen.Check != "" {
				c.Checks = append(c.Checks, f.Seen.Check)
			}
			if err := f.validate(); err != nil {
				errs = append(errs, fmt.Errorf("finding %q: %w", cmp.Or(f.ID(), f.Title), err))
			}
			f.Workaround = seq.Join(" ", f.Workaround, f.WorkaroundRun)
			if f.ReplacedBy != "" && db.Finding(f.ReplacedBy) == nil {
				errs = append(errs, fmt.Errorf("finding %q is replaced by %s, which is not the ID of a finding", f.ID(), f.ReplacedBy))
			}
		}
		errs = append(errs, p.validateReports(), db.validateNeeds(p))
	}
	return db, cmp.Or(errLink, errors.Join(errs...)) // A missing case causes further errors, which would mislead.
}

func decode[T any](file, text string, into *T) error {
	if err := yaml.Load([]byte(text), into, yaml.WithKnownFields()); err != nil {
		return fmt.Errorf("read %s: %w", file, err)
	}
	return nil
}

func (db Database) merge(histories map[string]history) error {
	for _, p := range db {
		if p == nil {
			return errors.New("reproduced/*.yaml has an empty product")
		}
		name := strings.ToLower(p.Name)
		h := histories[name]
		delete(histories, name)
		p.searched = h.Searched
		if len(h.Releases) > 0 {
			p.reviewed = slices.MaxFunc(h.Releases, versionrange.Compare)
		}
		p.releases = slices.SortedFunc(slices.Values(seq.Set(h.Releases, p.Retested)), versionrange.Compare)
		p.Findings = append(p.Findings, h.Findings...)
		if slices.Contains(p.Findings, nil) {
			return fmt.Errorf("%s has an empty finding", p.Name)
		}
	}
	for name := range histories {
		return fmt.Errorf("there are reported bugs of %q, which reproduced/*.yaml lacks", name)
	}
	return nil
}

// link assigns each case with a known-bad version to exactly one finding.
func (db Database) link(cases []Case) error {
	var errs []error
	linked := map[string]bool{}
	claim := func(name string) {
		if linked[name] {
			errs = append(errs, fmt.Errorf("%s is listed twice", name))
		}
		linked[name] = true
	}
	for _, p := range db {
		for _, f := range p.Findings {
			f.product = p
			if f.Name != "" {
				claim(f.Name)
			}
			for _, name := range f.Cases {
				claim(name)
				if i := slices.IndexFunc(cases, func(c Case) bool { return c.Name == name && len(c.KnownBad) > 0 }); i >= 0 {
					f.cases = append(f.cases, cases[i])
				} else {
					const advice = "if it is new, run: go generate ./testenv/cmd/faultgate"
					errs = append(errs, fmt.Errorf("%s is not a case with a known-bad version; %s", name, advice))
				}
			}
			if s := f.Seen; s != nil {
				f.cases = append(f.cases, s.asCase(p, cases))
			}
			if e := f.Episode; e != nil && len(e.Fails) > 0 {
				f.cases = append(f.cases, e.asCase(p))
			}
		}
	}
	for _, c := range cases {
		if len(c.KnownBad) > 0 && !linked[c.Name] {
			errs = append(errs, fmt.Errorf("%s has a known-bad version but no finding in reproduced/*.yaml", c.Name))
		}
	}
	return errors.Join(errs...)
}
