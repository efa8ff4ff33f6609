package explore

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/episode"
)

func TestReplayThatRunsOutOfTimeFinishesItsFirstWaveOrIsUndecided(t *testing.T) {
	t.Parallel()
	over, end := context.WithCancel(t.Context())
	end()
	s, b := newFakeSession(t)
	plan, all := parse(t, "transactions"), func(failure) bool { return true }
	outcomes, undecided := s.playWaves(over, t.Context(), plan, all)
	require.Len(t, outcomes, 12)
	require.Zero(t, undecided)

	until, abandon := context.WithCancel(t.Context())
	b.newProducer = func(*Path, episode.Setup) (episode.Producer, error) { abandon(); return episode.Producer{}, errLost }
	outcomes, undecided = s.playWaves(over, until, plan, all)
	require.Empty(t, outcomes)
	require.Equal(t, 12, undecided)
}
