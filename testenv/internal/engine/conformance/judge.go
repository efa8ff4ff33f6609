package conformance

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Aliases has the texts that checks had in earlier releases, by check ID.
type Aliases map[string][]string

// listed returns the alias of a check that an entry names, or "".
func (a Aliases) listed(id string, entries []testenv.Combination) string {
	for _, text := range a[id] {
		if slices.ContainsFunc(entries, func(c testenv.Combination) bool {
			return c.Fails != "" && (c.Check == "" || c.Check == id) && evidence.FailsAt(c.Fails, text, text+": ")
		}) {
			return text
		}
	}
	return ""
}

// text returns the text by which the client's KnownBad entries know a check.
func (r *Run) text(c check.Check) string {
	return cmp.Or(r.aliases.listed(c.ID, r.client.KnownBad), c.Text)
}

// isEverListed reports whether an entry expects a check to fail, with some version.
func (r *Run) isEverListed(c check.Check) bool {
	return r.aliases.listed(c.ID, r.client.KnownBad) != "" || slices.ContainsFunc(r.client.KnownBad, func(bad testenv.Combination) bool { return bad.Check == c.ID })
}

// observer returns a probe whose errors have the symptom and the hint of a check.
type observer = func(testenv.Probe) testenv.Probe

// record is how each check reaches testenv and the history. decide runs one of the waits of testenv, which may end
// the test. of is nil unless the probe applies the check's rule.
func (r *Run) record(c check.Check, of *ruling, decide func(named testenv.NamedCheck, text string, observed observer) bool) (passed bool) {
	r.t.Helper()
	named := r.env.Named(c.ID, c.Needs...)
	if c.Warns(r.history.Promises()) {
		named = named.Advisory()
	}
	var latest atomic.Pointer[error]
	defer func() {
		var err error
		if !passed {
			err = cmp.Or(*cmp.Or(latest.Load(), new(error)), errors.New("the probe did not return in time"))
		}
		if evidence.IsOfHarness(err) {
			return // the client was not judged
		}
		e := c.Event(r.history.Promises(), err)
		if passed {
			e.Text = c.Within(max(c.Limit, r.client.Limits[c.ID])).String()
		}
		// A wait can also end for another reason than its rule, such as a panic.
		if result := of.latest(); result != nil && passed == (len(result.Violations) == 0) {
			e.Ref, e.AsOf = result.Read, result.AsOf
		}
		r.history.Append(e)
	}()
	return decide(named, r.text(c), func(probe testenv.Probe) testenv.Probe {
		return func(ctx context.Context) error {
			err := probe(ctx)
			if err != nil {
				latest.Store(&err)
			}
			return explain(err, c.Symptom, c.Hint)
		}
	})
}

func explain(err error, symptom evidence.Symptom, hint string) error {
	if err == nil || evidence.IsOfHarness(err) {
		return err
	}
	if hint != "" {
		err = &evidence.HintedError{Err: err, Hint: hint}
	}
	if symptom != "" {
		err = testenv.WithSymptom(symptom, err)
	}
	return err
}

// Verify checks that a probe succeeds now.
func (r *Run) Verify(c check.Check, probe testenv.Probe) bool {
	r.t.Helper()
	return r.verifyOnce(c, nil, probe)
}

func (r *Run) verifyOnce(c check.Check, of *ruling, probe testenv.Probe) bool {
	r.t.Helper()
	return r.record(c, of, func(named testenv.NamedCheck, text string, observed observer) bool {
		r.t.Helper()
		return named.Check(text, observed(probe))
	})
}

// Holds checks that a probe succeeds for a duration.
func (r *Run) Holds(c check.Check, d time.Duration, probe testenv.Probe) bool {
	r.t.Helper()
	return r.record(c, nil, func(named testenv.NamedCheck, text string, observed observer) bool {
		r.t.Helper()
		return named.Holds(text, d, observed(probe))
	})
}

// Prepare retries an action of the reference client. Its failure is never the client's.
func (r *Run) Prepare(text string, action testenv.Probe) bool {
	r.t.Helper()
	c := check.ReferenceWorks.Saying(text)
	return r.env.Named(c.ID).Within(r.text(c), c.Limit, func(ctx context.Context) error { return evidence.OfHarness(action(ctx)) })
}

// ruling applies the rule of a check to one read of the topic, and keeps the latest result.
type ruling struct {
	history *history.History
	topic   *check.Topic
	check   check.Check
	result  atomic.Pointer[check.Result]
}

func (u *ruling) latest() *check.Result {
	if u == nil {
		return nil
	}
	return u.result.Load()
}

// goal is reached when no record violates the rule. Its error can trace the first one that does.
func (u *ruling) goal(context.Context) (int, error) {
	result := u.topic.Evaluate(u.check)
	u.result.Store(&result)
	err := result.Err()
	if err != nil && result.Violations[0].ID != 0 {
		err = &evidence.TracedError{Err: err, Trace: func() *evidence.Trace { return u.trace(result.Violations[0].ID) }}
	}
	return len(result.Violations), err
}

func (u *ruling) trace(id history.ID) *evidence.Trace {
	trace := &evidence.Trace{Record: id.String()}
	for _, s := range u.history.Trace(id, u.topic.Read.Seq) {
		trace.Events = append(trace.Events, evidence.TraceEvent{MS: s.At.Milliseconds(), Kind: s.Kind, Text: s.Text})
	}
	return trace
}

// judge checks that no record violates a rule now.
func (r *Run) judge(topic *check.Topic, c check.Check) bool {
	r.t.Helper()
	u := &ruling{history: r.history, topic: topic, check: c}
	return r.verifyOnce(c, u, func(ctx context.Context) error {
		_, err := u.goal(ctx)
		return err
	})
}

// judgeStage applies the safety rules of a stage.
func (r *Run) judgeStage(topic *check.Topic, stage check.Stage) {
	r.t.Helper()
	for _, c := range topic.Checks(stage) {
		r.judge(topic, c)
	}
}

// awaitRule waits until no record violates a rule. Each time that one does, it calls meanwhile, which may be nil.
func (r *Run) awaitRule(topic *check.Topic, c check.Check, meanwhile func(context.Context)) bool {
	r.t.Helper()
	u := &ruling{history: r.history, topic: topic, check: c}
	w := &wait{run: r, check: c, ruling: u, goal: func(ctx context.Context) (int, error) {
		left, err := u.goal(ctx)
		if err != nil && meanwhile != nil {
			meanwhile(ctx)
		}
		return left, err
	}}
	w.begin()
	return w.finish(nil, false)
}

// excuse records that a check has judged some records, so that later checks neither report them again nor judge
// by the commits so far.
func (r *Run) excuse(by check.Check, records []check.Violation) {
	for _, v := range records {
		r.history.Append(history.Event{Kind: history.Excused, Name: by.ID, Span: history.One(v.ID)})
	}
	r.history.Append(history.Event{Kind: history.OffsetsReset})
}
