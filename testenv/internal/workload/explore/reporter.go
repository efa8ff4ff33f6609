package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/report"
)

// reporter reports the episodes of one case. They have many histories, of which the case keeps one for each failure.
type reporter struct {
	report.Reporter
	// kept has the case's copy of each history. An episode with two failures may be the evidence of two cases.
	kept map[*outcome]*history.History
}

func newReporter(t testing.TB, env *testenv.Env) reporter {
	return reporter{report.Reporter{T: t, Env: env}, map[*outcome]*history.History{}}
}

// requireHarness ends the test as inconclusive if the harness has failed.
func (r reporter) requireHarness(s *session) {
	if err := s.err(); err != nil {
		r.failHarness("the reference client serves the episodes", err)
	}
}

func (r reporter) failHarness(claim string, err error) {
	r.Conclude(check.ReferenceWorks.Saying(claim), evidence.OfHarness(err))
}

// requireBroker checks that the broker still responds. It is a case's last check.
func (r reporter) requireBroker(d Driver) {
	r.Verify(check.ReferenceWorks.Saying("the broker has served all episodes"), func(ctx context.Context) error {
		return evidence.OfHarness(d.Ping(ctx))
	})
}

// fail reports a failure of an episode as that of a check, and keeps the episode's evidence.
func (r reporter) fail(o *outcome, f failure, as check.Check, observed error) {
	of := r.Reporter
	of.History = r.keep(o)
	as.Symptom = f.symptom
	// The hints name fields of a suite's Client, which an API does not have.
	as.Hint = ""
	// No other check has used this client, so the failure cannot depend on one.
	as.Needs = nil
	of.ConcludeWithResult(as, f.result, judge.SeparateError{Err: observed})
}

func (r reporter) keep(o *outcome) *history.History {
	if r.kept[o] == nil {
		heading := fmt.Sprintf("# %s %s\n", time.Now().Format(time.TimeOnly), o.plan)
		// Logs return no error.
		_, _ = fmt.Fprint(r.Env.Log("client"), heading, o.log)
		_, _ = fmt.Fprint(r.Env.Log("episode-goroutines"), heading, o.goroutines)
		r.kept[o] = o.history.Clone()
		hooks.Of(r.Env).Record.KeepHistory(r.kept[o])
	}
	return r.kept[o]
}

type observation struct {
	failure
	example *outcome
	// count is the number of replays that had it.
	count int
	// found is nil unless the search has found it.
	found *discovery
}

// isAccident reports whether the failure is a single stall or leak, which a busy machine can cause. A busy
// machine cannot cause a loss, so a single loss is never an accident.
func (o *observation) isAccident() bool {
	occurrences := o.count
	if o.found != nil {
		occurrences += o.found.count
	}
	return occurrences < 2 && (o.symptom == evidence.Stall || o.isLeak())
}

// describe returns what was observed, and how often in the replays of a schedule.
func (o *observation) describe(plan schedule.Schedule, replays int) string {
	observed := o.cause
	if o.detail != "" {
		observed += " (" + o.detail + ")"
	}
	rate := fmt.Sprintf("in %d of %d replays", o.count, replays)
	switch {
	case replays == 0:
		rate = fmt.Sprintf("in %d random episodes", o.found.count)
	case o.count == 0 && o.example.plan.String() != plan.String():
		rate += fmt.Sprintf(", but in %d random episodes, the first of which was %s", o.found.count, o.example.plan)
	case o.found != nil:
		rate += fmt.Sprintf(", and in %d random episodes", o.found.count)
	}
	return observed + "; " + rate
}

// report reports the failures of a schedule: warnings, then those in KnownBad, then the others, the worst first. The
// others come last because the first of them ends the test.
func (e *explorer) report(r reporter, plan schedule.Schedule, seen []*observation, replays int) {
	const warning, known, unknown = 0, 1, 2
	type ranked struct {
		*observation
		as   check.Check
		rank int
		// acceptance is the entry that the user could add to accept the failure, or nil.
		acceptance *testenv.Combination
	}
	forbidden := 0
	for _, o := range seen {
		if o.isForbiddenBy(plan) {
			forbidden += o.count
		}
	}
	// A busy machine can cause any warning now and then, so a forbidden one has to show in a quarter of the replays.
	isFrequent := 4*forbidden >= replays
	var all []ranked
	for _, o := range seen {
		next := ranked{observation: o, as: o.check.At(check.Required), rank: unknown + slices.Index(evidence.Symptoms, o.symptom)}
		if bad, listed := e.entry(o.failure, o.example.plan); listed {
			next.as.Text = listedClaim(bad)
			next.rank = known
		} else if bug, isOpen := e.entryAmong(len(e.KnownBad), o.failure, o.example.plan); isOpen {
			next.acceptance = &bug
		}
		isPromoted := isFrequent && o.isForbiddenBy(plan)
		if o.check.Warns() && !isPromoted || o.isAccident() {
			next.as.Level = check.Advisory
			next.rank = warning
		}
		all = append(all, next)
	}
	slices.SortStableFunc(all, func(a, b ranked) int { return cmp.Compare(a.rank, b.rank) })
	for _, o := range all {
		observed := errors.New(o.describe(plan, replays))
		if o.acceptance != nil {
			observed = judge.AcceptableError{Err: observed, Entry: evidence.Combination(*o.acceptance)}
		}
		r.fail(o.example, o.failure, o.as, observed)
	}
}
