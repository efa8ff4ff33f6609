package check

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
)

// Judgment pairs a check's recorded result with the result of applying its rule again.
type Judgment struct {
	// Recorded is the result in the history.
	Recorded history.Event
	// Again is the new result. It is nil for a check without a rule, whose result cannot be derived from the records.
	Again *Result
}

// Changed reports whether the rule now fails although it passed in the history, or the reverse.
func (j Judgment) Changed() bool {
	return j.Again != nil && (len(j.Again.Violations) == 0) != (j.Recorded.Kind == history.CheckPassed)
}

// Current returns the new result if it has changed, and otherwise the recorded one.
func (j Judgment) Current(p history.Promises) history.Event {
	if j.Changed() {
		return j.Again.Event(p)
	}
	return j.Recorded
}

// Verdict returns the verdict of a saved history: the test's own, unless the judgments change a rule's result. reason
// is empty unless something other than a check ended the test.
func Verdict(h *history.History, all []Judgment) (verdict evidence.Verdict, reason string, err error) {
	var end history.Event
	for e := range h.Events() {
		if e.Kind == history.Concluded { // a goroutine that did not end may have appended more
			end = e
		}
	}
	if end.Kind != history.Concluded {
		return "", "", errors.New("the history is incomplete: it lacks the test's verdict")
	}
	failsNow := slices.ContainsFunc(all, func(j Judgment) bool { return j.Current(h.Promises()).Kind == history.CheckFailed })
	failedThen := slices.ContainsFunc(all, func(j Judgment) bool { return j.Recorded.Kind == history.CheckFailed })
	verdict = evidence.Verdict(end.Name)
	switch {
	case verdict == evidence.Recovered && failsNow:
		return evidence.NotRecovered, "", nil
	case verdict == evidence.NotRecovered && failedThen && !failsNow:
		return evidence.Recovered, "", nil
	case verdict != evidence.Recovered && !failsNow:
		return verdict, end.Text, nil
	}
	return verdict, "", nil
}

// Rejudge applies each rule again at the points of a history at which it was applied.
func Rejudge(h *history.History) ([]Judgment, error) {
	var all []Judgment
	due := map[int][]int{} // It maps an event's number to the indexes of the judgments that are made after that event.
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
	state := &history.State{Promises: h.Promises()}
	topics := map[int]*Topic{}
	for e := range h.Events() {
		state.Apply(e)
		if e.Kind == history.Read {
			topics[e.Seq] = topicOf(h, e)
		}
		for _, i := range due[e.Seq] {
			recorded := all[i].Recorded
			c, _ := Find(recorded.Name)
			view := &View{state, topics[recorded.Ref]}
			all[i].Again = new(view.evaluate(c))
		}
	}
	return all, nil
}
