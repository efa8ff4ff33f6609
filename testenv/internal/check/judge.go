package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Result is what a rule has found at one point of a history.
type Result struct {
	Check      Check
	Violations []Violation
	// Read and AsOf are event numbers: of the topic read, and of the latest event that the rule saw.
	Read, AsOf int
	// omitted counts the further violations that [Rejudge] has not kept.
	omitted int
}

// Err returns nil if there are no violations, and otherwise an error that shows the first few.
func (r Result) Err() error {
	return listing(cmp.Or(r.Check.Heading, "it is not true of the records with these values"), r.Violations, r.omitted)
}

// Event returns the result as an event. The event refers to the read of the topic, so that [Rejudge] can apply the rule
// again.
func (r Result) Event() history.Event {
	e := r.Check.Event(r.Err())
	e.Ref = r.Read
	e.AsOf = r.AsOf
	return e
}

// Event returns the check's result as an event. A nil err means that it passed.
func (c Check) Event(err error) history.Event {
	switch {
	case err == nil:
		return history.Event{Kind: history.CheckPassed, Name: c.ID}
	case c.Warns():
		return history.Event{Kind: history.CheckWarned, Name: c.ID, Text: err.Error()}
	}
	return history.Event{Kind: history.CheckFailed, Name: c.ID, Text: err.Error()}
}

// Listing returns an error that shows the first few items, or nil if there are none.
func Listing[T any](what string, items []T) error { return listing(what, items, 0) }

func listing[T any](what string, items []T, omitted int) error {
	const shown = 4
	if len(items) == 0 {
		return nil
	}
	texts := seq.Map(items[:min(shown, len(items))], func(item T) string { return fmt.Sprint(item) })
	if len(items) > shown {
		return fmt.Errorf("%s: %s and %d more", what, strings.Join(texts, ", "), len(items)+omitted-shown)
	}
	return fmt.Errorf("%s: %s", what, strings.Join(texts, ", "))
}

// Evaluate applies a check's rule to the history so far.
func (t *Topic) Evaluate(c Check) Result {
	return t.Query(func(v *View) Result { return v.evaluate(c) })
}

// Apply applies the rule of a check with OfSamples to a history so far.
func Apply(h *history.History, c Check) Result { return Peek(h, 0, nil).Evaluate(c) }

// Glance is [Topic.Evaluate] for a wait, which needs to know only whether there is a violation. It may leave out all but one,
// because describing millions at each attempt would keep the client from working.
func (t *Topic) Glance(c Check) Result {
	return t.Query(func(v *View) Result {
		v.stopsEarly = true
		result := v.evaluate(c)
		if len(result.Violations) > 0 || !v.hasStopped {
			return result
		}
		v.stopsEarly = false // The rule has dropped the first violation, and may keep a later one.
		return v.evaluate(c)
	})
}

// Holds reports whether a check's rule has no violation in the history so far.
func (t *Topic) Holds(c Check) bool { return len(t.Glance(c).Violations) == 0 }

func (v *View) evaluate(c Check) Result {
	return Result{Check: c, Violations: c.Rule(v), Read: v.Read.Seq, AsOf: v.Now()}
}

// Checks returns the safety rules of a stage that apply.
func (t *Topic) Checks(stage Stage) []Check {
	return t.Query(func(v *View) []Check {
		return slices.DeleteFunc(slices.Clone(registry), func(c Check) bool {
			if c.Stage != stage || v.Waived[c.ID] {
				return true
			}
			return c.When != nil && !c.When(v)
		})
	})
}

// Judge applies the safety rules of some stages, appends the passed results to the history, and returns the failed ones.
// A failure enters the history when a test reports it. The topic must come from [Record].
func (t *Topic) Judge(stages ...Stage) (failed []Result) {
	for _, stage := range stages {
		for _, c := range t.Checks(stage) {
			if r := t.Evaluate(c); len(r.Violations) > 0 {
				failed = append(failed, r)
			} else {
				t.history.Append(r.Event())
			}
		}
	}
	return failed
}
