package knownbugs

import (
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs/versionrange"
)

// EpisodeBug is a finding of faultgate audit, with the failures of episodes that it explains.
type EpisodeBug struct {
	Module string `json:"module"`
	// Finding is the bug's ID.
	Finding string `json:"finding"`
	Title   string `json:"title"`
	// Versions is the range of affected versions.
	Versions   string `json:"versions"`
	Workaround string `json:"workaround,omitempty"`
	// Report is the URL of a public report, or empty.
	Report   string           `json:"report,omitempty"`
	Failures []EpisodeFailure `json:"failures"`
}

// EpisodeFailure is one way in which a bug fails an episode.
type EpisodeFailure struct {
	// Checks are IDs, any of which may fail.
	Checks []string `json:"checks"`
	// Pattern is a regular expression for "CAUSE: SCHEDULE".
	Pattern string `json:"pattern"`
}

// OfEpisodes returns the bugs of a library's release as entries of episode.API.KnownBad. The entries name no version, because
// the client under test may be a wrapper or a fork.
func OfEpisodes(module, release string) (entries []evidence.Combination) {
	for _, b := range episodeBugs() {
		versions, err := versionrange.Parse(b.Versions)
		if err == nil && b.Module == library.Current(module) && versions.Contains(release) {
			entries = append(entries, b.entries()...)
		}
	}
	return entries
}

func (b EpisodeBug) entries() (entries []evidence.Combination) {
	entry := evidence.Combination{
		Evidence: b.Title + " (finding " + b.Finding + " of " + evidence.LibraryName(b.Module) + ")",
		Helps:    b.Workaround, Open: b.Report,
	}
	if entry.Open == "" {
		entry.Open = "no public report is linked"
	}
	for _, f := range b.Failures {
		for _, check := range f.Checks {
			entry.Check, entry.Fails = check, f.Pattern
			entries = append(entries, entry)
		}
	}
	return entries
}
