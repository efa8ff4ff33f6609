package explore

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

// family is equal for steps that tend to reach the same bugs.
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

// covers reports whether a schedule has all the kinds of steps that the finding needs, and so may fail for its cause.
func (f *finding) covers(s schedule.Schedule) bool {
	return s.Kind == f.plan.Kind && !slices.ContainsFunc(f.plan.Steps, func(needed schedule.Step) bool { return !hasFamily(s, needed) })
}

// avoids reports whether a schedule is likely to run into a stall that has been seen often enough.
func (s *search) avoids(plan schedule.Schedule) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.findings, func(f *finding) bool {
		return f.shrunk && f.symptom == evidence.Stall && f.count >= frequent && f.covers(plan)
	})
}

// mayCrash reports whether a schedule has all the settings and kinds of steps that the crashed ones of its kind have in
// common. A crash cannot be shrunk within its process, but each further one narrows its cause.
func mayCrash(plan schedule.Schedule, crashed []schedule.Schedule) bool {
	crashed = slices.DeleteFunc(slices.Clone(crashed), func(c schedule.Schedule) bool { return c.Kind != plan.Kind })
	onlyPlanLacks := func(lacks func(schedule.Schedule) bool) bool {
		return lacks(plan) && !slices.ContainsFunc(crashed, lacks)
	}
	return len(crashed) > 0 && !slices.ContainsFunc(crashed[0].Steps, func(step schedule.Step) bool {
		return onlyPlanLacks(func(s schedule.Schedule) bool { return !hasFamily(s, step) })
	}) && !slices.ContainsFunc(crashed[0].Settings, func(set schedule.Setting) bool {
		return onlyPlanLacks(func(s schedule.Schedule) bool { return !slices.Contains(s.Settings, set) })
	})
}
