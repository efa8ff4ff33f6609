// Package report is the only path from the result of a registered check to a verdict. Claims, episodes and the service
// test each have their own workload and clock, and then give their results to a [Reporter].
//
// The reporter appends a result to the history and passes it to the test's Env, so a saved history has a failed check
// only if its test has reported that failure. Callers must therefore not drop a result that they want to excuse. To
// allow duplicates, for example, a workload says so in the history, in its promises or with an event, so that the check
// itself passes.
package report

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// Reporter reports checks on the test's goroutine. Each method that takes a check reports whether it has passed. A
// failure ends the test, unless it is a warning or the scenario continues, as it does after a known bug.
//
// A check's Level, Symptom, Hint and Needs apply to its failure. An error of the harness ([evidence.OfHarness]) blames
// nobody, and so stays out of the history.
type Reporter struct {
	T   testing.TB
	Env *testenv.Env
	// History receives the results. It is nil for checks that belong to no single workload.
	History *history.History
	// RecordName returns a record's name in messages. Nil means its number, as in "#72".
	RecordName func(history.ID) string
}

// Conclude reports a result that is already known. A nil error means that the check passed.
func (r Reporter) Conclude(c check.Check, err error) bool {
	r.T.Helper()
	return r.ConcludeWithResult(c, nil, err)
}

// ConcludeWithResult is [Reporter.Conclude] for an error that follows from the result of a rule. The failure then has
// the trace of the first violating record. The result may be nil.
func (r Reporter) ConcludeWithResult(c check.Check, result *check.Result, err error) bool {
	r.T.Helper()
	r.record(c, result, err)
	err = r.traced(result, err)
	err = r.compareWithSends(c, result, err)
	err = r.explain(c, err)
	return hooks.Of(r.Env).Conclude(judged(c), c.Text, err)
}

// Judge checks that no record of a read topic violates the check's rule.
func (r Reporter) Judge(topic *check.Topic, c check.Check) bool {
	r.T.Helper()
	result := topic.Evaluate(c)
	return r.ConcludeWithResult(c, &result, r.Describe(result))
}

// Verify checks that a probe succeeds now.
func (r Reporter) Verify(c check.Check, probe testenv.Probe) (passed bool) {
	r.T.Helper()
	watched, record := r.watch(c, nil, probe)
	defer func() { record(passed) }()
	return r.named(c).Check(c.Text, watched)
}

// Holds checks that a probe succeeds for a duration.
func (r Reporter) Holds(c check.Check, d time.Duration, probe testenv.Probe) (passed bool) {
	r.T.Helper()
	watched, record := r.watch(c, nil, probe)
	defer func() { record(passed) }()
	return r.named(c).Holds(c.Text, d, watched)
}

// Within checks that a probe succeeds within a limit. Pass a ruling if the probe calls [Ruling.Goal], and otherwise nil.
func (r Reporter) Within(c check.Check, limit time.Duration, ruling *Ruling, probe testenv.Probe) (passed bool) {
	r.T.Helper()
	watched, record := r.watch(c, ruling, probe)
	defer func() { record(passed) }()
	return r.named(c).Within(c.Text, limit, watched)
}

// RecordFaults records, under one name, the faults that a workload has injected and healed itself. Later checks count
// as after a fault. If the faults had no effect, noEffect says why, and the test ends as inconclusive.
func (r Reporter) RecordFaults(name string, noEffect error) {
	r.T.Helper()
	hooks.Of(r.Env).RecordFaults(name, noEffect)
}

func judged(c check.Check) judge.Check {
	return judge.Check{ID: c.ID, Needs: c.Needs, Advisory: c.Warns()}
}

func (r Reporter) named(c check.Check) hooks.Waits {
	r.T.Helper()
	return hooks.Of(r.Env).Named(judged(c))
}

func (r Reporter) record(c check.Check, result *check.Result, err error) {
	if r.History == nil || evidence.IsOfHarness(err) {
		return
	}
	e := c.Event(err)
	if err == nil {
		e.Text = c.String()
	}
	// The event refers to the rule's result only if the two agree, because a check can also end for another reason,
	// such as a panic.
	if result != nil && result.Check.ID == c.ID {
		checkPassed := err == nil
		rulePassed := len(result.Violations) == 0
		if checkPassed == rulePassed {
			e.Ref = result.Read
			e.AsOf = result.AsOf
		}
	}
	r.History.Append(e)
}

// explain adds the check's hint and symptom to a failure of the client. If the failure proves a wrong action of the
// client, such as a seek to acknowledged messages, explain adds that action too.
func (r Reporter) explain(c check.Check, err error) error {
	if err == nil || evidence.IsOfHarness(err) {
		return err
	}
	// The hint of ConsumerOrder suggests keys. A check whose caller has set another hint keeps that hint.
	suggestsKeys := c.Hint == check.ConsumerOrder.Hint
	if suggestsKeys && r.History != nil && r.History.Promises().Keyed {
		c.Hint = "" // The client already has keys.
	}
	c.Act = r.actOf(c)
	return judge.Explain(c, err)
}

var errNoResult = errors.New("the probe did not return in time")

// watch wraps the probe of an Env wait, and returns a function that records the result. Such a wait does not return if it
// ends the test, so record must be deferred.
func (r Reporter) watch(c check.Check, ruling *Ruling, probe testenv.Probe) (watched testenv.Probe, record func(passed bool)) {
	var lastError atomic.Pointer[error]
	watched = func(ctx context.Context) error {
		err := probe(ctx)
		if err != nil {
			lastError.Store(&err)
		}
		return r.explain(c, err)
	}
	return watched, func(passed bool) {
		var err error
		if !passed {
			err = errNoResult
			if last := lastError.Load(); last != nil {
				err = *last
			}
		}
		r.record(c, ruling.latest(), err)
	}
}
