package explore

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
)

// replays has the number of episodes in each successive batch (wave) of a replay, which ends after three failures.
var replays = map[schedule.Kind][]int{
	schedule.Producer: {20, 60, 160}, schedule.Transactions: {12, 36, 48}, schedule.Consumer: {12, 24, 44},
}

// replayGrace is how long the episodes of a replay may continue after the overtime. On a busy machine responsiveTime
// advances slowly, so the episodes that remain then are the ones that matter.
const replayGrace = 3 * time.Minute

// replay plays a schedule many times, and returns the outcomes. wanted says which failures count.
func (s *session) replay(plan schedule.Schedule, wanted func(failure) bool) (outcomes []*outcome, undecided int) {
	starting, stop := context.WithTimeout(s.ctx, s.patienceFor(plan)+overtime)
	defer stop()
	until, abandon := context.WithTimeout(s.ctx, s.patienceFor(plan)+overtime+replayGrace)
	defer abandon()
	return s.playWaves(starting, until, plan, wanted)
}

// playWaves replays a schedule in batches. Episodes after the first batch start only before the context starting ends,
// and all are abandoned when the context until ends. undecided counts the abandoned episodes, unless enough others have
// failed.
func (s *session) playWaves(
	starting, until context.Context, plan schedule.Schedule, wanted func(failure) bool,
) (outcomes []*outcome, undecided int) {
	var mu sync.Mutex
	expected := 0
	failed := 0
	others := 0
	record := func(o *outcome) {
		mu.Lock()
		defer mu.Unlock()
		outcomes = append(outcomes, o)
		if o.unsupported != nil || slices.ContainsFunc(o.failures, wanted) {
			failed++
		} else if slices.ContainsFunc(o.failures, func(f failure) bool { return !f.check.Warns() }) {
			others++
		}
	}
	admitting := until
	for wave, n := range replays[plan.Kind] {
		var episodes sync.WaitGroup
		for range n {
			if s.start(admitting, &episodes, plan, limits{until: until}, record) || wave == 0 {
				expected++
			}
		}
		episodes.Wait()
		// Frequent other failures also end the replay: they may end their episodes before most checks, and leave the
		// clients running.
		if failed >= 3 || others >= frequent {
			return outcomes, 0
		}
		admitting = starting
	}
	return outcomes, expected - len(outcomes)
}
