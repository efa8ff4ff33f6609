// Package knownbugs lists the bugs of the supported client libraries and brokers. Suites and episodes tolerate a
// library's open bugs, so that a wrapper's test need not list them, unless they lose, duplicate or invent data. Any other
// failure names the finding that [Match] returns. go generate ./testenv/cmd/faultgate writes the lists.
package knownbugs

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

//go:embed *.json
var lists embed.FS

var (
	openBugs = load[Bug]("openbugs.json")
	findings = load[Finding]("findings.json")
)

// load returns a function that decodes a list at its first call. An invalid list is empty, so that its generator still runs.
func load[T any](name string) func() []T {
	return sync.OnceValue(func() (list []T) {
		if data, err := lists.ReadFile(name); err != nil || json.Unmarshal(data, &list) != nil {
			return nil
		}
		return list
	})
}

// Bug is a KnownBad entry of a library's adapter.
type Bug struct {
	Module string `json:"module"`
	Claim  string `json:"claim"`
	evidence.Combination
}

func (b Bug) isAbout(claim string) bool {
	trial, err := sweep.Parse(claim)
	return b.Claim == claim || err == nil && trial.Contains(b.Claim)
}

// Find returns the open bug of a library version that explains the failed check f. claim names a suite's claim or a
// trial.
func Find(module, version, brokerVersion, claim string, f evidence.FailedCheck) (evidence.Combination, bool) {
	for _, b := range openBugs() {
		if b.Module != library.Current(module) || !b.isAbout(claim) {
			continue
		}
		occursOnBroker := b.Broker == "" || b.Broker == brokerVersion
		if occursOnBroker && b.Covers(version) && b.Describes(f) {
			b.Evidence = fmt.Sprintf("an open bug of %s, seen with %s: %s", evidence.LibraryName(b.Module), b.Client, b.Evidence)
			return b.Combination, true
		}
	}
	return evidence.Combination{}, false
}

// Episodes describes the failures that a bug causes in episodes.
type Episodes struct {
	// Versions is the range of versions in which these failures are tolerated. It is empty for a fixed bug.
	Versions   string           `json:"versions,omitempty"`
	Workaround string           `json:"workaround,omitempty"`
	Failures   []EpisodeFailure `json:"failures"`
}

// EpisodeFailure is one way in which a bug fails an episode.
type EpisodeFailure struct {
	// Checks lists the IDs of the checks that may fail.
	Checks []string `json:"checks"`
	// Pattern is a regular expression for "CAUSE: SCHEDULE".
	Pattern string `json:"pattern"`
}

// OfEpisodes returns the bugs of a library's release as entries of episode.API.KnownBad. The entries name no version, because
// the client under test may be a wrapper or a fork.
func OfEpisodes(module, release string) (entries []evidence.Combination) {
	for _, b := range findings() {
		if b.Product != library.Current(module) || !contains(b.Episodes.Versions, release) {
			continue
		}
		entry := evidence.Combination{
			Evidence: b.Title + " (finding " + b.ID + " of " + evidence.LibraryName(b.Product) + ")",
			Helps:    b.Episodes.Workaround, Open: cmp.Or(cmp.Or(b.Reports...), "no public report is linked"),
		}
		for _, f := range b.Episodes.Failures {
			for _, check := range f.Checks {
				entry.Check = check
				entry.Fails = f.Pattern
				entries = append(entries, entry)
			}
		}
	}
	return entries
}
