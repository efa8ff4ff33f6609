package comparison

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// errOutOfTime is the cause with which a time limit ends runs.
var errOutOfTime = errors.New("the time limit has passed")

func outOfTime(ctx context.Context) bool { return errors.Is(context.Cause(ctx), errOutOfTime) }

// build builds the tests of both sides before the time starts. It reports whether the head can run.
func (r *runner) build(ctx context.Context) bool {
	head := r.Suite.Build(ctx, slices.Concat(r.Cases, r.Added), r.Head.Set)
	if len(head.Environment) > 0 || head.Refused() != nil {
		r.started = append(r.started, &job{side: &r.Head, report: head})
		return false
	}
	// The runs of the base report what is wrong with it, if they are needed.
	r.Suite.Build(ctx, r.Cases, r.Base.Set)
	for _, side := range []*Side{&r.Head, &r.Base} {
		if report := r.Suite.WithRace().Build(ctx, r.raced, side.Set); len(report.Environment) > 0 && ctx.Err() == nil {
			r.note("the race detector did not run: the tests do not build with it for %s", side.Name)
			r.raced = nil
		}
	}
	return true
}

// step is a tier with its cases.
type step struct {
	tier
	cases results.Catalogue
}

func (r *runner) steps() (steps []step) {
	left := slices.Concat(r.Cases, r.Added)
	r.hasCore = r.InCore != nil && slices.ContainsFunc(left, func(e results.Entry) bool { return !e.IsFeature() && r.InCore(e) })
	for _, t := range order {
		s := step{tier: t, cases: slices.DeleteFunc(slices.Clone(left), func(e results.Entry) bool { return !t.has(r, e) })}
		left = slices.DeleteFunc(left, func(e results.Entry) bool { return s.cases.Named(e.Case) })
		if len(s.cases) > 0 {
			steps = append(steps, s)
		}
	}
	return steps
}

// runWithin runs the tiers in order, each with its follow-ups, and returns when the limit has passed at the latest.
func (r *runner) runWithin(ctx context.Context) (err error) {
	_, _ = fmt.Fprintf(r.Suite.Stderr, "the tests are built, and the time limit of %v starts\n", r.Within)
	ctx, cancel := context.WithTimeoutCause(ctx, r.Within, errOutOfTime)
	defer cancel()
	defer func() { r.expired = outOfTime(ctx) }()
	cutoff := time.Now().Add(scale(r.Within, 1-reserveShare))
	r.planned, r.reserveBegins = r.steps(), cutoff
	defer time.AfterFunc(time.Until(cutoff), r.notify).Stop()
	for i, s := range r.planned {
		if s.bothSides {
			for _, e := range s.cases {
				r.onBase[e.Case] = true
			}
		}
		if s.share == 0 {
			r.stage(ctx, r.jobsOf(s, time.Time{}), r.width)
			continue
		}
		left, explores := time.Until(cutoff), len(s.cases.Explorations()) > 0
		if i > 0 && (left < minWindow || explores && left < fairWindow) || r.isBlocked() {
			break
		}
		window := max(scale(left, s.share), min(left, fairWindow))
		if i == len(r.planned)-1 {
			window = left
		}
		if !explores {
			r.stage(ctx, r.jobsOf(s, time.Now().Add(window)), r.width)
			continue
		}
		// The budget limits episodes. Cutting them off would lose what they have found.
		r.Suite = r.Suite.WithEpisodesUpTo(scale(window, episodeShare))
		r.stage(ctx, r.jobsOf(s, time.Time{}), r.width)
		err = r.runCosts(ctx, cutoff)
	}
	// What the later tiers have not used goes to the cases that their own window had no time for.
	for _, s := range r.planned {
		s.cases = r.lacking(s)
		if s.share > 0 && len(s.cases.Sweeps()) == 0 && time.Until(cutoff) >= minWindow && !r.isBlocked() {
			r.stage(ctx, r.jobsOf(s, cutoff), r.width)
		}
	}
	return err
}

func scale(d time.Duration, share float64) time.Duration { return time.Duration(float64(d) * share) }

// jobsOf returns the first runs of a step. Zero for until lets them run to the limit.
func (r *runner) jobsOf(s step, until time.Time) []job {
	added := slices.DeleteFunc(slices.Clone(s.cases), func(e results.Entry) bool { return !r.Added.Named(e.Case) })
	shared := slices.DeleteFunc(slices.Clone(s.cases), func(e results.Entry) bool { return r.Added.Named(e.Case) })
	jobs := []job{{side: &r.Head, cases: shared, until: until}, {side: &r.Head, cases: added, added: true, until: until}}
	if s.bothSides {
		jobs = append(jobs, job{side: &r.Base, cases: shared, until: until})
	}
	return jobs
}

// lacking returns the cases of a step that lack a result of one of their tests.
func (r *runner) lacking(s step) results.Catalogue {
	base, head := r.reports()
	has := func(report *results.Report, e results.Entry) bool {
		tests := map[string]bool{}
		for _, c := range report.Cells {
			if c.Case == e.Case {
				tests[c.Test] = true
			}
		}
		return len(tests) >= len(e.Tests)
	}
	return slices.DeleteFunc(slices.Clone(s.cases), func(e results.Entry) bool {
		return has(head, e) && (!s.bothSides || has(base, e)) || r.completed(e, s.bothSides)
	})
}

// completed reports whether the first runs of a case have ended by themselves.
func (r *runner) completed(e results.Entry, bothSides bool) bool {
	on := func(side *Side) bool {
		return slices.ContainsFunc(r.started, func(j *job) bool { return j.side == side && j.round == 0 && !j.cut && j.cases.Named(e.Case) })
	}
	return on(&r.Head) && (!bothSides || on(&r.Base) || r.Added.Named(e.Case))
}

// cutShort returns the report of a job that ran out of time, from the results that it had until then. A sweep without
// trials says nothing, and neither does an exploration, whose findings may be missing.
func cutShort(ended []results.Cell) *results.Report {
	report := results.NewReport()
	for _, c := range ended {
		e := results.Entry{Case: c.Case}
		hasTrials := slices.ContainsFunc(ended, func(t results.Cell) bool { return path.Dir(t.Case) == c.Case && t.Outcome() == results.Held })
		if !e.IsSweep() || c.Outcome() != results.Held || hasTrials && !e.IsExploration() {
			report.Cells = append(report.Cells, c)
		}
	}
	return report
}

// account adds to a result what the time was enough for, and how much a decision needs if it was not.
func (r *runner) account(result *gate.Comparison) {
	result.EndAtLimit(func(name string) bool {
		return slices.ContainsFunc(r.planned, func(s step) bool { return s.share > 0 && s.cases.Named(name) })
	})
	limit := &gate.TimeLimit{WithinMS: r.Within.Milliseconds()}
	var required, ran int
	for _, s := range r.planned {
		stage := r.stageOf(s, result)
		limit.Stages = append(limit.Stages, stage)
		if stage.Required {
			required, ran = required+stage.Cases, ran+stage.Ran
		}
	}
	if r.suspectDir != "" {
		limit.Stages = append(limit.Stages, gate.Stage{Name: "costs of episodes", Cases: len(r.Cases.Explorations()), Ran: r.costsCompared})
	}
	result.Limit = limit
	limits, confirm := 1.0, result.TimeToConfirm()
	switch {
	case result.Blocks(), !r.timedOut():
		return
	case len(result.Changes) == 0 || ran == 0 && required > 0:
		limits = maxExtrapolation
	case ran < required:
		limits = min(float64(required)/float64(ran), maxExtrapolation)
	case confirm == 0:
		return
	}
	needs := scale(r.Within, limits)
	if limits == maxExtrapolation {
		needs = max(needs, usualLimit)
	}
	limit.NeedsMS = ((needs + confirm).Truncate(time.Minute) + time.Minute).Milliseconds()
}

// timedOut reports whether the limit has passed, or has ended any job.
func (r *runner) timedOut() bool {
	return r.expired || slices.ContainsFunc(r.started, func(j *job) bool { return j.cut })
}

const (
	// maxExtrapolation bounds the estimate of the time that is needed, in limits. The first results take longest,
	// since clusters have to start.
	maxExtrapolation = 4
	// usualLimit is the least estimate if there are too few results for one.
	usualLimit = 5 * time.Minute
)

func (r *runner) stageOf(s step, result *gate.Comparison) gate.Stage {
	stage, lacking := gate.Stage{Name: s.name, Required: s.share == 0, Cases: len(s.cases)}, r.lacking(s)
	for _, e := range s.cases {
		changes := slices.DeleteFunc(slices.Clone(result.Changes), func(ch gate.Change) bool { return ch.Head.SweepCase() != e.Case })
		applies := slices.ContainsFunc(changes, func(ch gate.Change) bool { return ch.Head.Verdict != evidence.NotRun })
		switch {
		case len(changes) == 0:
		case !applies && !lacking.Named(e.Case):
			stage.Cases--
		// A sweep that was cut off has results of trials, and none of its own.
		case !lacking.Named(e.Case), changes[0].Trial() != "" && !e.IsExploration():
			stage.Ran++
		}
		stage.Cut = stage.Cut || e.IsSweep() && !r.completed(e, false)
	}
	for _, ch := range result.Changes {
		switch {
		case !s.cases.Named(ch.Head.SweepCase()):
		case len(s.cases.Explorations()) > 0:
			stage.Trials += int(ch.Head.Episodes())
		case ch.Trial() != "":
			stage.Trials++
		}
	}
	return stage
}

// isSharedBug reports whether a comparison with a time limit takes a failure for one of both sides, without running
// the base: it is listed, and the case lists nothing for the head alone. An exploration does not say what it lists.
func (r *runner) isSharedBug(c results.Cell) bool {
	listed := r.Cases.Among(c.SweepCase())
	if r.Within == 0 || !c.Accepted() || len(listed) == 0 || listed[0].IsExploration() || r.Base.Code != r.Head.Code {
		return false
	}
	e := listed[0]
	all := slices.Clone(e.KnownBad)
	for _, ofTrial := range e.KnownTrials {
		all = append(all, ofTrial...)
	}
	return !slices.ContainsFunc(all, func(bad results.Combination) bool {
		e.KnownBad = []results.Combination{bad}
		return listedAsBad(e, r.Head.Set) && !listedAsBad(e, r.Base.Set)
	})
}
