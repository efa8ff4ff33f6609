package explore

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/episode"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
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

func TestReplayContinuesAfterOtherFailuresUnlessTheyAreFrequent(t *testing.T) {
	t.Parallel()
	for failing, want := range map[int64]int{frequent - 1: 240, frequent: 20} {
		s := givingUp(t, func(n int64) bool { return n <= failing })
		outcomes, _ := s.playWaves(t.Context(), t.Context(), parse(t, oneLoss+"_max.send-errors.0"), func(failure) bool { return false })
		require.Len(t, outcomes, want)
	}
}

func TestFrequentWarningDoesNotEndTheReplaysOfARareFailure(t *testing.T) {
	t.Parallel()
	s, _ := newFakeSession(t, "surfaces")
	plan := parse(t, oneLoss)
	outcomes, _ := s.playWaves(t.Context(), t.Context(), plan, new(explorer).wants(plan, nil))
	require.Equal(t, check.CallsErrorsHidden.ID, outcomes[0].failures[0].check.ID)
	require.Len(t, outcomes, 240)

	outcomes, _ = s.playWaves(t.Context(), t.Context(), plan, new(explorer).wants(plan, []*discovery{{failure: outcomes[0].failures[0]}}))
	require.Len(t, outcomes, 20, "the warning itself is replayed")
}
