package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
)

// Result is what a rule has found at one point of a history.
type Result struct {
	Check      Check
	Violations []Violation
	// Read is the event with the topic's records, and AsOf the latest event that the rule saw.
	Read, AsOf int
}

// Err returns nil if there are no violations, and otherwise an error that shows the first few.
func (r Result) Err() error {
	return Listing(cmp.Or(r.Check.Finding, "the records with these values"), r.Violations)
}

// Event returns the result as an event, from which [Rejudge] repeats it.
func (r Result) Event(p history.Promises) history.Event {
	e := r.Check.Event(p, r.Err())
	e.Ref, e.AsOf = r.Read, r.AsOf
	return e
}

// Event returns the event that the check has passed, if err is nil, or failed.
func (c Check) Event(p history.Promises, err error) history.Event {
	switch {
	case err == nil:
		return history.Event{Kind: history.CheckPassed, Name: c.ID}
	case c.Warns(p):
		return history.Event{Kind: history.CheckWarned, Name: c.ID, Text: err.Error()}
	}
	return history.Event{Kind: history.CheckFailed, Name: c.ID, Text: err.Error()}
}

// Listing returns an error that shows the first few items, or nil if there are none.
func Listing[T any](what string, items []T) error {
	const shown = 4
	if len(items) == 0 {
		return nil
	}
	var texts []string
	for _, item := range items[:min(shown, len(items))] {
		texts = append(texts, fmt.Sprint(item))
	}
	if len(items) > shown {
		return fmt.Errorf("%s: %s and %d more", what, strings.Join(texts, ", "), len(items)-shown)
	}
	return fmt.Errorf("%s: %s", what, strings.Join(texts, ", "))
}

// Evaluate applies a check's rule to the history so far.
func (t *Topic) Evaluate(c Check) Result {
	return Query(t, func(v *View) Result { return v.evaluate(c) })
}

func (v *View) evaluate(c Check) Result { return Result{c, c.Rule(v), v.Read.Seq, v.Now()} }

// Checks returns the safety rules of a stage that apply.
func (t *Topic) Checks(stage Stage) []Check {
	return Query(t, func(v *View) []Check {
		return slices.DeleteFunc(slices.Clone(registry), func(c Check) bool { return c.Stage != stage || c.When != nil && !c.When(v) })
	})
}

// Judge applies the safety rules of some stages, appends their results to the history, and returns those
// with violations. The topic must come from [Record].
func (t *Topic) Judge(stages ...Stage) (failed []Result) {
	for _, stage := range stages {
		for _, c := range t.Checks(stage) {
			r := t.Evaluate(c)
			t.history.Append(r.Event(t.history.Promises()))
			if len(r.Violations) > 0 {
				failed = append(failed, r)
			}
		}
	}
	return failed
}

// Judgment is one result in a history, and the same check judged again.
type Judgment struct {
	// Recorded is the result in the history.
	Recorded history.Event
	// Again is nil for a check without a rule, whose result cannot be derived from the records.
	Again *Result
}

// Rejudge applies each rule again at the points of a history at which it was applied.
func Rejudge(h *history.History) ([]Judgment, error) {
	var all []Judgment
	due := map[int][]int{} // indexes of all, by the event after which they are judged
	for e := range h.Events() {
		if e.Kind != history.CheckPassed && e.Kind != history.CheckFailed && e.Kind != history.CheckWarned {
			continue
		}
		all = append(all, Judgment{Recorded: e})
		if e.Ref == 0 {
			continue
		}
		if c, known := Find(e.Name); !known || c.Rule == nil {
			return nil, fmt.Errorf("event %d: this release has no rule for the check %.60q", e.Seq, e.Name)
		}
		if e.AsOf < e.Ref || h.Event(e.Ref).Kind != history.Read {
			return nil, fmt.Errorf("event %d: the check %s refers to no earlier read of the topic", e.Seq, e.Name)
		}
		due[e.AsOf] = append(due[e.AsOf], len(all)-1)
	}
	state, topics := &history.State{Promises: h.Promises()}, map[int]*Topic{}
	for e := range h.Events() {
		state.Apply(e)
		if e.Kind == history.Read {
			topics[e.Seq] = topicOf(h, e)
		}
		for _, i := range due[e.Seq] {
			c, _ := Find(all[i].Recorded.Name)
			all[i].Again = new((&View{state, topics[all[i].Recorded.Ref]}).evaluate(c))
		}
	}
	return all, nil
}
