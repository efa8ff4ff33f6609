package explore

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs/episodebugs"
)

// withLibraryBugs adds the unfixed bugs of the client's library to KnownBad. [Suite.Replay] does without them, so that
// a test that was written from a failure fails for as long as the bug exists.
func (s Suite) withLibraryBugs() Suite {
	s.KnownBad = slices.Clone(s.KnownBad)
	for _, entry := range episodebugs.Of(hooks.LibraryRelease(s.Client.Client, s.Broker)) {
		s.KnownBad = append(s.KnownBad, testenv.Combination(entry))
	}
	return s
}
