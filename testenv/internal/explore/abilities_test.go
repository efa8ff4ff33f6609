package explore

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/costs"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

func TestFaultGetsSettingsWithWhichItsRequestIsSent(t *testing.T) {
	a := newAbilities()
	a.addSetting("commits", []string{"auto", "manual", "transactions"})
	values := func() map[string]bool {
		seen := map[string]bool{}
		d := draft{generator: a.generator(fakeRequests), Schedule: parse(t, oneLoss)}
		for seed := range uint64(100) {
			seen[schedule.Schedule{Settings: d.drawSettings(seed, 2)}.String()] = true
		}
		return seen
	}
	for range silentEpisodes {
		require.Len(t, values(), 3)
		a.addEpisode(map[string]string{"commits": "auto"}, costs.Costs{})
		a.addEpisode(map[string]string{"commits": "transactions"}, costs.Costs{"send-requests": 1})
	}
	require.Equal(t, map[string]bool{"_commits=manual": true, "_commits=transactions": true}, values(), "an untried value is still drawn")
}

func TestCallIsDrawnOnlyIfSomeEpisodeHasHadIt(t *testing.T) {
	s, _ := newFakeSession(t)
	for _, plan := range []string{"consumer", "consumer_reader=true"} {
		s.playAll([]schedule.Schedule{parse(t, plan)}, limits{until: t.Context()})
	}
	pauses := false
	for seed := range uint64(200) {
		plan := s.generator(schedule.Consumer).draw(schedule.Consumer, seed)
		require.False(t, plan.Has(commitAsync), plan)
		pauses = pauses || plan.Has(pause)
	}
	require.True(t, pauses)
}
