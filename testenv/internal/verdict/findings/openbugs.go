package findings

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// OpenBug is an unfixed bug that a library's main adapter lists in its KnownBad. Suites tolerate it, so that a wrapper's test
// need not list it, unless it loses, duplicates or invents data.
type OpenBug struct {
	// Claim names a suite's claim or a trial.
	Claim string `json:"claim"`
	evidence.Combination
}

func (b OpenBug) isAbout(claim string) bool {
	trial, err := sweep.Parse(claim)
	return b.Claim == claim || err == nil && trial.Contains(b.Claim)
}

// FindOpenBug returns the open bug of a library version that explains the failed check f. claim names a suite's claim or a
// trial.
func FindOpenBug(module, version, brokerVersion, claim string, f evidence.FailedCheck) (evidence.Combination, bool) {
	module = library.Current(module)
	cases, _ := recorded() // See embedded.
	for _, c := range seq.Filter(cases, func(c Case) bool { return c.Client == module }) {
		for _, b := range c.OpenBugs {
			occursOnBroker := b.Broker == "" || b.Broker == brokerVersion
			if b.isAbout(claim) && occursOnBroker && b.Covers(version) && b.Describes(f) {
				b.Evidence = fmt.Sprintf("an open bug of %s, seen with %s: %s", evidence.LibraryName(module), b.Client, b.Evidence)
				return b.Combination, true
			}
		}
	}
	return evidence.Combination{}, false
}

// OfEpisodes returns the unfixed bugs of a library's release as entries of episode.API.KnownBad. The entries name no version,
// because the client under test may be a wrapper or a fork.
func OfEpisodes(module, release string) (entries []evidence.Combination) {
	p := embedded().Client(module)
	if p == nil {
		return nil
	}
	for _, f := range p.Findings {
		if f.Episode == nil || f.Fixed != "" || !f.affectsReleaseOf(release).Known() {
			continue
		}
		entry := evidence.Combination{
			Evidence: f.Title + " (finding " + f.ID() + " of " + evidence.LibraryName(p.Module) + ")",
			Helps:    seq.When(f.HasWorkaround(), strings.TrimSuffix(f.Workaround, ".")),
			Open:     cmp.Or(cmp.Or(f.Reports...), "no public report is linked"),
		}
		for _, failure := range f.Episode.Failures { // A crash has no checks, so nothing excuses it.
			for _, check := range failure.Checks {
				entry.Check = check
				entry.Fails = failure.Pattern()
				entries = append(entries, entry)
			}
		}
	}
	return entries
}
