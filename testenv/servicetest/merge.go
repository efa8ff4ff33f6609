package servicetest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

var errMerges = errors.New("the service merges messages: some that were missing from the output arrived when they were sent again alone. " +
	"Their IDs cannot show a loss, so check the service's state with -verify")

// merges reports whether the service leaves out the ID of a message because others are sent with it, as a counter
// does that writes one total for a batch. It sends one missing message of each key again, and nothing else. A
// filter drops them again, and a service that is merely late also writes the earlier ones.
func (s *startup) merges(asOf int) bool {
	s.t.Helper()
	if len(s.missing(s.mustRead(), asOf)) == 0 {
		return false
	}
	began := time.Now()
	_ = s.allow(s.scaled(s.limit), s.newCatchUp().done)
	lag := time.Since(began)
	s.holdFeed()
	defer s.feed.sendNow(1)

	missing, latest := s.missing(s.mustRead(), asOf), map[int]history.ID{}
	for _, id := range missing {
		latest[s.feed.callerOf(id)] = max(latest[s.feed.callerOf(id)], id)
	}
	if len(missing) == len(latest) { // No earlier message would show that the service is late.
		return false
	}
	repeated := slices.Collect(maps.Values(latest))
	s.feed.repeat(repeated)
	// An aggregation may write only once in an interval, of which the lag was a random part.
	_ = s.allow(min(s.scaled(redeliveryTime)+4*lag, s.scaled(s.limit)), func(ctx context.Context) error {
		output, err := s.read(ctx)
		if err == nil && len(s.missing(output, asOf)) == len(missing) {
			return errors.New("none has arrived")
		}
		return err
	})
	still := s.missing(s.mustRead(), asOf)
	arrived := slices.DeleteFunc(missing, func(id history.ID) bool { return slices.Contains(still, id) })
	return len(arrived) > 0 && !slices.ContainsFunc(arrived, func(id history.ID) bool { return !slices.Contains(repeated, id) })
}
