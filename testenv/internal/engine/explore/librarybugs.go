package explore

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/knownbugs"
)

// withLibraryBugs adds the unfixed bugs of the client's library to KnownBad. [Suite.Replay] does without them, so that
// a test that was written from a failure fails for as long as the bug exists.
func (s Suite) withLibraryBugs() Suite {
	s.KnownBad = slices.Clone(s.KnownBad)
	l := built.Find(s.Client.Client.Module, s.Client.Client.Symbol).Library(s.Broker)
	for _, entry := range knownbugs.OfEpisodes(l.Module, cmp.Or(built.BaseOf(l), l.Source.String())) {
		s.KnownBad = append(s.KnownBad, testenv.Combination(entry))
	}
	return s
}
