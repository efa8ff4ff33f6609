package explore

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/costs"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// screenings has the batch sizes for replaying a suspect, an episode that may cost more on the new version (head) than
// on the old (base). The first batch clears most suspects.
var screenings = []int{1, 3, 4}

const (
	// doubledReplays is how often the base replays a suspect with errors under doubled faults.
	doubledReplays = 3
	// screenGrace is how long the episodes may continue after the last suspect has begun, or after the first budget.
	screenGrace = 20 * time.Second
)

// suspect returns the episode as a suspect, and reports whether its costs need comparing. A failed episode qualifies,
// because the search reports only one of several similar failures, which may be a bug that the base has too.
func (o *outcome) suspect() (costs.Suspect, bool) {
	return costs.Suspect{Schedule: o.plan.String(), Head: o.costs}, o.unsupported == nil && o.costs.Notable()
}

// screen plays the suspects of an earlier run with this budget, and passes on those that it cannot clear. It
// returns how many it has cleared or passed on.
func (s *session) screen(suspects []costs.Suspect, budget time.Duration, keep func(costs.Suspect)) int {
	spent := time.Now().Add(budget)
	starting, stop := context.WithTimeout(s.ctx, costs.Budgets*budget)
	defer stop()
	grace := max(screenGrace, s.Patience)
	// A stall clears a suspect on the base, but confirms it on the head, so the head has to wait for its stalls.
	if len(suspects) > 0 && suspects[0].Base != nil {
		grace += time.Duration(len(screenings)) * s.longestStall(s.Kinds...)
	}
	until, abandon := context.WithCancel(s.ctx)
	defer abandon()
	var episodes sync.WaitGroup
	var compared atomic.Int64
	for _, suspect := range suspects {
		plan, err := schedule.Parse(suspect.Schedule)
		if err != nil || (generator{requests: s.requests}).validate(plan) != nil || !slices.Contains(s.Kinds, plan.Kind) {
			continue // the other side has another version of the tests
		}
		l := limits{until: until, firstUse: !suspect.Head.Failed()}
		s.start(starting, &episodes, plan, l, func(first *outcome) {
			next, remains := s.pursue(suspect, plan, l, first)
			if remains {
				keep(next)
			}
			if remains || until.Err() == nil { // otherwise one of its waves was abandoned
				compared.Add(1)
			}
		})
	}
	defer time.AfterFunc(max(0, time.Until(spent))+grace, abandon).Stop()
	episodes.Wait()
	return int(compared.Load())
}

// pursue replays a suspect in batches, and reports whether it is still suspect afterwards.
func (s *session) pursue(suspect costs.Suspect, plan schedule.Schedule, l limits, first *outcome) (next costs.Suspect, remains bool) {
	var played []costs.Costs
	for wave, n := range screenings {
		outcomes := []*outcome{first}
		if wave > 0 {
			outcomes = s.playAll(slices.Repeat([]schedule.Schedule{plan}, n), l)
		}
		for _, o := range outcomes {
			// The head's extra cost may come from fixing a failure of the base, such as an error instead of a loss.
			if o == nil || o.unsupported != nil || suspect.Base == nil && len(o.failures) > 0 {
				return next, false
			}
			played = append(played, o.costs)
		}
		next, remains = narrow(suspect, plan, played)
		if !remains {
			return next, false
		}
	}
	if suspect.Base != nil || len(suspect.Head.Errors().Exceeded(next.Base)) == 0 {
		return next, true
	}
	// For errors, the margin comes from doubling the faults: a base with barely enough retries is no better than the
	// head.
	for _, o := range s.playAll(slices.Repeat([]schedule.Schedule{doubled(plan)}, doubledReplays), l) {
		if o == nil {
			return next, false
		}
		played = append(played, o.costs.Errors())
	}
	return narrow(suspect, plan, played)
}

// doubled returns a schedule whose faults hit twice as often, or last twice as long.
func doubled(plan schedule.Schedule) schedule.Schedule {
	plan.Steps = slices.Clone(plan.Steps)
	for i, step := range plan.Steps {
		if step.IsFault() && step.Times > 0 {
			plan.Steps[i].Times *= 2
		} else if step.IsFault() {
			plan.Steps[i].For *= 2
		}
	}
	return plan
}

// narrow updates a suspect after replays, and reports whether it is still suspect. Replays of the base set s.Base, and
// replays of the head add a cost bound to the schedule.
func narrow(s costs.Suspect, plan schedule.Schedule, played []costs.Costs) (_ costs.Suspect, remains bool) {
	if s.Base == nil {
		for _, c := range played {
			s.Base = s.Base.Max(c)
		}
		return s, len(s.Head.Exceeded(s.Base)) > 0
	}
	exceeded := map[schedule.Bound]int{}
	for _, c := range played {
		for _, bound := range c.Exceeded(s.Base) {
			exceeded[bound]++
		}
	}
	for _, bound := range s.Head.Exceeded(s.Base) {
		if plan.Bound.Cost == "" || exceeded[bound] > exceeded[plan.Bound] {
			plan.Bound = bound
		}
	}
	s.Schedule = plan.String()
	// Three of eight replays have to exceed it.
	return s, plan.Fits() && exceeded[plan.Bound] >= 3*len(played)/8
}
