package explore

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/costs"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

const (
	// screenings is how often a suspect is played at most. Most are cleared by the first time.
	screenings = 4
	// screenGrace is how long the episodes that have begun may continue after the budget.
	screenGrace = 15 * time.Second
)

// suspect returns an episode that package costs has to compare, if it is one. One that has failed is reported anyway.
func (o *outcome) suspect() (costs.Suspect, bool) {
	return costs.Suspect{Schedule: o.plan.String(), Head: o.costs}, len(o.failures) == 0 && o.unsupported == nil && o.costs.Notable()
}

// screen plays the suspects of an earlier run until the budget is spent, the shortest first, and passes on those that
// it cannot clear. It returns how many it has begun.
func (s *session) screen(suspects []costs.Suspect, budget time.Duration, keep func(costs.Suspect)) (begun int) {
	starting, stop := context.WithTimeout(s.ctx, budget)
	defer stop()
	until, abandon := context.WithTimeout(s.ctx, budget+screenGrace)
	defer abandon()
	var episodes sync.WaitGroup
	defer episodes.Wait()
	slices.SortStableFunc(suspects, func(a, b costs.Suspect) int { return len(a.Schedule) - len(b.Schedule) })
	for _, suspect := range suspects {
		plan, err := schedule.Parse(suspect.Schedule)
		if err != nil || (generator{requests: s.requests}).validate(plan) != nil || !slices.Contains(s.Kinds, plan.Kind) {
			continue // the other side has another version of the tests
		}
		var played []costs.Costs
		var judge func(*outcome)
		l := limits{until: until, firstUse: true}
		judge = func(o *outcome) {
			if len(o.failures) > 0 || o.unsupported != nil {
				return
			}
			played = append(played, o.costs)
			switch next, remains := narrow(suspect, plan, played); {
			case remains && len(played) < screenings:
				s.start(until, &episodes, plan, l, judge)
			case remains:
				keep(next)
			}
		}
		if s.start(starting, &episodes, plan, l, judge) {
			begun++
		}
	}
	return begun
}

// narrow returns what is left of a suspect after some replays: with the base's costs, or if it has those, with a bound.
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
	// Half of the replays have to exceed it.
	return s, plan.Fits() && 2*exceeded[plan.Bound] >= len(played)-1
}
