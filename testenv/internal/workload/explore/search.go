package explore

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const (
	// variantsPerCause is how many unrelated schedules are reported for failures that look alike.
	variantsPerCause = 3
	maxDiscoveries   = 30
	// frequent is how often a stall may recur before the search avoids similar schedules, since each stall leaves a
	// client behind.
	frequent = 10
	// shrinkTime is how long shrinking may continue after the budget is spent.
	shrinkTime = 30 * time.Second
	// overtime is how long episodes and replays may run past the budget and the stall limit. Clients in a busy loop can
	// almost stop the responsiveTime clock.
	overtime = 90 * time.Second
	// shrinkPatience shortens the wait for a stall while shrinking, to the time within which a client must recover from
	// a fault. The result is replayed with the full limit.
	shrinkPatience = 0.5
)

// kindWeights give groups most of the time: they have three times as many faults as producers, and cost three times as much.
var kindWeights = map[schedule.Kind]int{schedule.Producer: 7, schedule.Transactions: 3, schedule.Consumer: 6}

// discovery is a group of failures that probably have one cause.
type discovery struct {
	failure
	// first is the episode that found it, and plan the smallest schedule that is known to fail.
	first *outcome
	plan  schedule.Schedule
	count int
	// known says that a KnownBad entry lists it, and shrunk that plan is final.
	known, shrunk bool
}

// search draws episodes, and groups and shrinks their failures.
type search struct {
	*session
	isKnown func(failure, schedule.Schedule) bool
	// crashed are the schedules that have ended earlier attempts.
	crashed []schedule.Schedule
	// announce is called with each new discovery, so that it outlasts a crash. It may be nil.
	announce func(*discovery)
	// drawing ends with the budget, and shrinking ends when shrinking must stop. The semaphore shrinkers limits how
	// much of the budget shrinking takes.
	drawing, shrinking context.Context
	shrinkers          chan struct{}
	// shrinkAfter delays the shrinking of a discovery while new episodes are still drawn.
	shrinkAfter time.Duration
	tasks       sync.WaitGroup

	mu          sync.Mutex
	discoveries []*discovery
	played      map[schedule.Kind]int
}

// explore starts episodes of some kinds until the budget is spent, and returns when all have been judged.
func (s *search) explore(kinds []schedule.Kind, budget time.Duration, seed uint64) {
	drawing, stop := context.WithTimeout(s.ctx, budget)
	defer stop()
	// An episode with the library's default timers may wait for minutes, so it is abandoned soon after the budget.
	defaults, abandon := context.WithTimeout(s.ctx, budget+5*time.Second)
	defer abandon()
	shrinking, stopShrinking := context.WithTimeout(s.ctx, budget+s.longestStall(kinds...)+overtime)
	defer stopShrinking()
	s.drawing = drawing
	s.shrinking = shrinking
	// Shrinking is delayed, because one discovery would take as many episodes as fit into a short budget.
	s.shrinkAfter = time.Minute
	var episodes sync.WaitGroup
	r := rand.New(rand.NewPCG(seed, 1))
	undrawn := newDecks(seed)
	for drawing.Err() == nil {
		kind := weighted(r, kinds, func(k schedule.Kind) int { return kindWeights[k] })
		g := s.generator(kind)
		g.decks = undrawn
		plan := g.draw(kind, r.Uint64())
		l := limits{until: shrinking}
		exempt := r.IntN(8) == 0
		if slices.Contains(s.Untuned, kind) {
			plan.Defaults = false
		} else if plan.Defaults {
			l.until = defaults
		}
		if mayCrash(plan, s.crashed) {
			poll.Sleep(drawing, time.Millisecond) // Every schedule may be skipped, so the loop must not spin.
		} else if exempt || !s.avoids(plan) {
			s.start(drawing, &episodes, plan, l, s.record)
		}
	}
	episodes.Wait()
	go func() {
		end := s.responsiveNow() + time.Duration(float64(shrinkTime)*s.scale)
		for s.responsiveNow() < end {
			if !poll.Sleep(shrinking, tick) {
				break
			}
		}
		stopShrinking()
	}()
	s.tasks.Wait()
}

func (s *session) longestStall(kinds ...schedule.Kind) (longest time.Duration) {
	for _, kind := range kinds {
		longest = max(longest, s.patienceFor(schedule.Schedule{Kind: kind}))
	}
	return longest
}

func (s *search) record(o *outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.played[o.plan.Kind]++
	for _, f := range o.failures {
		known, variants := s.isKnown(f, o.plan), 0
		i := slices.IndexFunc(s.discoveries, func(other *discovery) bool {
			if other.key() != f.key() || other.plan.Kind != o.plan.Kind || other.known != known {
				return false
			}
			variants++
			return known || !other.shrunk || other.covers(o.plan) || variants == variantsPerCause
		})
		switch {
		case i >= 0:
			s.discoveries[i].count++
		case len(s.discoveries) < maxDiscoveries || !f.check.Warns() && len(s.discoveries) < 2*maxDiscoveries:
			found := &discovery{failure: f, first: o, plan: o.plan, count: 1, known: known}
			if s.announce != nil {
				s.announce(found)
			}
			s.discoveries = append(s.discoveries, found)
			if !known {
				s.tasks.Go(func() { s.shrink(found) })
			}
		}
	}
}

func (s *search) shrink(f *discovery) {
	poll.Sleep(s.drawing, s.shrinkAfter)
	// A warning neither slows the search down nor hides other failures, so it is shrunk only after the budget is spent.
	if f.check.Warns() {
		<-s.drawing.Done()
	}
	if acquire(s.drawing, s.shrinkers) {
		defer func() { <-s.shrinkers }()
	}
	plan := shrink(rand.New(rand.NewPCG(uint64(size(f.first.plan)), 2)), f.first.plan,
		func(plans []schedule.Schedule) []*schedule.Schedule {
			failed := make([]*schedule.Schedule, len(plans))
			for i, o := range s.playAll(plans, limits{until: s.shrinking, patience: shrinkPatience, firstUse: !f.isLeak()}) {
				if o.has(f.key()) {
					failed[i] = &o.plan
				}
			}
			if s.shrinking.Err() != nil {
				return nil
			}
			return failed
		})
	if s.isOnlySlow(plan, f) {
		plan = f.first.plan
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f.plan = plan
	f.shrunk = true
}

// isOnlySlow reports whether a reduced schedule no longer stalls or leaks. Under the short limit of shrinking, a slow
// recovery looks like a stall, but its replays would pass with both versions of a client.
func (s *search) isOnlySlow(reduced schedule.Schedule, f *discovery) bool {
	if f.symptom != evidence.Stall && !f.isLeak() || size(reduced) == size(f.first.plan) {
		return false
	}
	until, abandon := context.WithTimeout(s.ctx, s.patienceFor(reduced)+overtime)
	defer abandon()
	fails := func(plan schedule.Schedule, patience float64) bool {
		outcomes := s.playAll(slices.Repeat([]schedule.Schedule{plan}, controlsPerRound),
			limits{until: until, patience: patience, firstUse: !f.isLeak()})
		return slices.ContainsFunc(outcomes, func(o *outcome) bool { return o.has(f.key()) })
	}
	// A rare failure may show with neither schedule, and the reduced one then says more.
	return !fails(reduced, 1) && fails(f.first.plan, shrinkPatience)
}

func acquire(ctx context.Context, room chan<- struct{}) bool {
	if ctx.Err() != nil {
		return false
	}
	select {
	case room <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

// family returns the same name for steps that tend to reach the same bugs.
func family(step schedule.Step) string {
	switch step.Action {
	case stream, sendSync, sendLarge:
		return send
	case closeInOutage:
		return closeClient
	}
	return step.Target()
}

func hasFamily(s schedule.Schedule, of schedule.Step) bool {
	return of.Action == warmUp || slices.ContainsFunc(s.Steps, func(step schedule.Step) bool { return family(step) == family(of) })
}

// covers reports whether a schedule has all the kinds of steps that the discovery needs, and so may fail for its cause.
func (f *discovery) covers(s schedule.Schedule) bool {
	return s.Kind == f.plan.Kind && !slices.ContainsFunc(f.plan.Steps, func(needed schedule.Step) bool { return !hasFamily(s, needed) })
}

// avoids reports whether a schedule is likely to run into a stall that has been seen often enough.
func (s *search) avoids(plan schedule.Schedule) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.discoveries, func(f *discovery) bool {
		return f.shrunk && f.symptom == evidence.Stall && f.count >= frequent && f.covers(plan)
	})
}

// mayCrash reports whether a schedule has all the settings and kinds of steps that the crashed schedules of its kind
// share. A crash cannot be shrunk within its process, but each further crash narrows the cause.
func mayCrash(plan schedule.Schedule, crashed []schedule.Schedule) bool {
	crashed = slices.DeleteFunc(slices.Clone(crashed), func(c schedule.Schedule) bool { return c.Kind != plan.Kind })
	onlyPlanLacks := func(lacks func(schedule.Schedule) bool) bool {
		return lacks(plan) && !slices.ContainsFunc(crashed, lacks)
	}
	lacksStep := func(step schedule.Step) bool {
		return onlyPlanLacks(func(s schedule.Schedule) bool { return !hasFamily(s, step) })
	}
	lacksSetting := func(set schedule.Setting) bool {
		return onlyPlanLacks(func(s schedule.Schedule) bool { return !slices.Contains(s.Settings, set) })
	}
	if len(crashed) == 0 {
		return false
	}
	return !slices.ContainsFunc(crashed[0].Steps, lacksStep) && !slices.ContainsFunc(crashed[0].Settings, lacksSetting)
}
