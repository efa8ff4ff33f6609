package explore

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/schedule"
)

func (g generator) find(action string) (Fault, bool) {
	request, name, _ := strings.Cut(schedule.CurrentName(action), ".")
	for _, q := range g.requests {
		for _, f := range q.Faults {
			if q.Name == request && f.Name == name {
				return f, true
			}
		}
	}
	return Fault{}, false
}

// validate returns an error unless every step names a known action, with the member, count and duration that it takes.
func (g generator) validate(s schedule.Schedule) error {
	ofCheck := slices.ContainsFunc(check.All(), func(c check.Check) bool { return failuresOf(c) == s.Bound.Cost })
	if names := g.costNames(s.Kind); s.Bound.Cost != "" && !ofCheck && !slices.Contains(names, s.Bound.Cost) {
		return fmt.Errorf("a %s episode has no cost %q: there are %s, and those of checks, such as %s",
			s.Kind, s.Bound.Cost, strings.Join(names, ", "), failuresOf(check.CallsComplete))
	}
	for _, step := range s.Steps {
		if step.Request != "" && !slices.ContainsFunc(g.requests, func(q Request) bool { return q.Name == step.Request }) {
			return fmt.Errorf("the step %q waits for an unknown request: %s",
				step, g.choices(s.Kind, schedule.Step{Action: step.Request + "."}))
		}
		var takesWho, takesTimes, takesFor bool
		known := calls(s.Kind)
		if strings.HasPrefix(step.Action, otherCall) && !step.IsFault() { // a replay reports one that the client lacks
			known = calls(s.Kind, step.Action)
		}
		i := slices.IndexFunc(known, func(a action) bool { return a.name == step.Action })
		switch f, isFault := g.find(step.Action); {
		case isFault:
			takesWho = s.Kind == schedule.Consumer
			takesTimes = f.Counted
			takesFor = f.Timed
			if f.Counted && !f.Timed && step.Times == 0 && step.For > 0 {
				takesTimes, takesFor = false, true
			}
		case i >= 0 && step.From != schedule.Start:
			a := known[i]
			takesWho = a.actors > 0
			takesTimes = a.times > 0
			takesFor = a.timed
		case step.Action == rounds && step.From == schedule.Start:
			takesTimes = true
		case step.Action != warmUp || step.From != schedule.Start:
			return fmt.Errorf("a %s episode cannot have the step %q: %s", s.Kind, step, g.choices(s.Kind, step))
		}
		if takesWho != (step.Who > 0) || takesTimes != (step.Times > 0) || takesFor != (step.For > 0) {
			parts := map[bool]string{true: "needs", false: "takes no"}
			return fmt.Errorf("invalid step %q: it %s .a, .b or .c, %s .xTIMES, and %s .DURATIONms",
				step, parts[takesWho], parts[takesTimes], parts[takesFor])
		}
	}
	return nil
}

// validateCauses returns an error for a cause that is neither a call nor a fault, which would never be drawn.
func (g generator) validateCauses() error {
	known := slices.Concat(slices.Collect(maps.Values(actions))...)
	for _, q := range g.requests {
		for _, cause := range q.Causes {
			if _, isFault := g.find(cause); !isFault && !slices.ContainsFunc(known, func(a action) bool { return a.name == cause }) {
				return fmt.Errorf("the request %s has the unknown cause %q", q.Name, cause)
			}
		}
	}
	return nil
}

func (g generator) choices(kind schedule.Kind, step schedule.Step) string {
	var names, requests []string
	for _, q := range g.requests {
		requests = append(requests, q.Name)
		if q.Name == step.Target() && step.IsFault() {
			for _, f := range q.Faults {
				names = append(names, f.Name)
			}
		}
	}
	if names != nil {
		return fmt.Sprintf("the faults of %s are %s", step.Target(), strings.Join(names, ", "))
	}
	if step.IsFault() {
		return "faults are those of " + strings.Join(slices.Compact(requests), ", ")
	}
	for _, a := range actions[kind] {
		names = append(names, a.name)
	}
	return fmt.Sprintf("its calls are start.%s, start.%s and, at a time, %s", warmUp, rounds, strings.Join(names, ", "))
}
