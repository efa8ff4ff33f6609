package explore

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

func TestEachRoundWaitsForItsOwnHitsAndOnlyTheLastOneCloses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		plan, err := schedule.Parse("producer_start.rounds.x2_10ms.first.fails_50ms.second.fails_90ms.close_hit1ms.flush.a_hit-second-2ms.cancel.a")
		require.NoError(t, err)
		fails := []Fault{{Name: "fails", Inject: func(_ context.Context, in Injection) error { in.Hit(); return nil }}}
		s := &session{scale: 1, requests: []Request{{Name: "first", Transport: fails}, {Name: "second", Transport: fails}}}
		r := s.newRun(plan, limits{until: t.Context()}, func() {})
		r.history, r.topic, r.paths[0] = history.New(history.Promises{}), &sharedTopic{}, &Path{}
		var mu sync.Mutex
		var seen []string
		began := time.Now()
		require.True(t, r.playRounds(func(step schedule.Step) {
			mu.Lock()
			defer mu.Unlock()
			seen = append(seen, step.Action+" "+time.Since(began).String())
		}, func() bool { began = time.Now(); return true }, closeClient))
		require.Equal(t, []string{"flush 11ms", "cancel 52ms", "flush 11ms", "cancel 52ms", "close 90ms"}, seen)
	})
}

func TestFaultOfARecoveryComesWithItsCausesAndMeetsACall(t *testing.T) {
	lost := fakeRequests[0].Transport
	g := generator{requests: []Request{
		{Name: "lookup", Weights: Weights(1000, 0, 0), Causes: []string{join, "fetch.response-lost", "send.response-lost"}, Transport: lost},
		{Name: "send", Weights: Weights(1, 0, 0), Causes: []string{stream}, Transport: lost},
		{Name: "fetch", Weights: Weights(0, 0, 1), Transport: lost},
	}}
	aimed := 0
	for seed := range uint64(1000) {
		s := g.draw(schedule.Producer, seed)
		require.NoError(t, g.validate(s))
		require.False(t, s.Has("fetch.response-lost"), s)
		if s.Has("send.response-lost") && s.Has(stream) && slices.ContainsFunc(s.Steps, func(step schedule.Step) bool { return step.Request == "lookup" && !step.IsFault() }) {
			aimed++
		}
	}
	require.Greater(t, aimed, 650)
}

func TestStuckCloseExplainsTheCallbacksThatItOwes(t *testing.T) {
	r := new(session).newRun(parse(t, "producer"), limits{until: t.Context()}, func() {})
	r.history = history.New(history.Promises{})
	r.begin("SendAsync", 1, true)
	require.Same(t, r.begin("Close", 0, false), r.oldestPending())
}
