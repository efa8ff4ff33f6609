package check

import (
	"errors"
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Judgment pairs a check's recorded result with the result of applying its rule again.
type Judgment struct {
	// Recorded is the result in the history.
	Recorded history.Event
	// Again is the new result. It is nil for a check without a rule, whose result cannot be derived from the records.
	// It has only the first violations.
	Again *Result
}

// Changed reports whether the rule now fails although it passed in the history, or the reverse.
func (j Judgment) Changed() bool {
	return j.Again != nil && (len(j.Again.Violations) == 0) != (j.Recorded.Kind == history.CheckPassed)
}

// Current returns the new result if it has changed, and otherwise the recorded one.
func (j Judgment) Current() history.Event {
	if !j.Changed() {
		return j.Recorded
	}
	return j.Again.Event()
}

// Verdict returns the verdict of a saved history: the test's own, unless the judgments change a rule's result. reason
// is empty unless something other than a check ended the test.
func Verdict(h *history.History, all []Judgment) (verdict evidence.Verdict, reason string, err error) {
	var end history.Event
	for e := range h.EventsOf(history.Concluded) { // A goroutine that did not end may have appended more events.
		end = e
	}
	if end.Kind != history.Concluded {
		return "", "", errors.New("the history is incomplete: it lacks the test's verdict")
	}
	failsNow := slices.ContainsFunc(all, func(j Judgment) bool { return j.Current().Kind == history.CheckFailed })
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

// MaxWork limits the time of [Rejudge]. It is the sum, over all applications of a rule, of the records or samples that it looks at.
const MaxWork = 32 * history.MaxRecords

// keptViolations limits the violations of a [Judgment], because each of many checks may find millions.
const keptViolations = 100

// application is the use of one rule on one read of the topic, after the event asOf. Several results may share it.
type application struct {
	check      string
	read, asOf int
}

// Rejudge applies each rule again at the points of a history at which it was applied. It rejects a history that exceeds
// [MaxWork] before it applies any.
func Rejudge(h *history.History) ([]Judgment, error) {
	all, due, err := judgmentsOf(h)
	if err != nil {
		return nil, err
	}
	state := &history.State{Promises: h.Promises()}
	topic := &Topic{}
	for e := range h.Events() {
		state.Apply(e)
		for _, i := range due[e.Seq] {
			recorded := all[i].Recorded
			if recorded.Ref != 0 && topic.Read.Seq != recorded.Ref {
				topic = topicOf(h, h.Event(recorded.Ref))
			}
			c := ofStored(recorded.Name, h.Promises())
			result := (&View{State: state, Topic: topic}).evaluate(c)
			if omitted := len(result.Violations) - keptViolations; omitted > 0 {
				result.omitted = omitted
				result.Violations = slices.Clone(result.Violations[:keptViolations])
			}
			*all[i].Again = result
		}
	}
	return all, nil
}

// judgmentsOf returns a judgment for each recorded result. Those of one application share an empty Again. due maps the
// number of an event to the index of one judgment for each application after that event.
func judgmentsOf(h *history.History) (all []Judgment, due map[int][]int, err error) {
	due = map[int][]int{}
	results := map[application]*Result{}
	stored := map[int]int{} // It maps the number of a read to its records.
	var work, sent, sampled int
	for e := range h.EventsOf(history.Sent, history.Read, history.Sampled, history.CheckPassed, history.CheckFailed, history.CheckWarned) {
		a := application{e.Name, e.Ref, e.AsOf}
		switch {
		case e.Kind == history.Sent:
			sent += e.N
		case e.Kind == history.Sampled:
			sampled += e.Sample.Size()
		case e.Kind == history.Read:
			stored[e.Seq] = 0
			for _, records := range e.Partitions {
				stored[e.Seq] += len(records)
			}
		case results[a] != nil || e.Ref == 0 && !isOfSamples(e):
			all = append(all, Judgment{e, results[a]})
		default:
			if ofStored(e.Name, h.Promises()).Rule == nil {
				return nil, nil, fmt.Errorf("event %d: this release has no rule for the check %.60q", e.Seq, e.Name)
			}
			size, isRead := stored[e.Ref]
			if e.Ref != 0 && (e.AsOf < e.Ref || !isRead) {
				return nil, nil, fmt.Errorf("event %d: the check %s refers to no earlier read of the topic", e.Seq, e.Name)
			}
			if isOfSamples(e) {
				work += sampled
			} else {
				work += max(sent, size)
			}
			results[a] = &Result{}
			due[e.AsOf] = append(due[e.AsOf], len(all))
			all = append(all, Judgment{e, results[a]})
		}
	}
	if work > MaxWork {
		return nil, nil, fmt.Errorf("%w: its checks times their records are %d, and the limit is %d", history.ErrTooLarge, work, MaxWork)
	}
	return all, due, nil
}

// isOfSamples reports whether a result comes from a rule about samples. Earlier releases observed those checks without a rule.
func isOfSamples(result history.Event) bool {
	c, _ := Find(result.Name)
	return c.OfSamples && result.AsOf != 0
}
