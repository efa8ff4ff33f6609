package comparison

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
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
		s.cases = r.results(r.started).Lacking(s.group())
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

// cutShort returns the report of a job that ran out of time, from the results that it had until then. A sweep without
// trials says nothing, and neither does an exploration, whose findings may be missing.
func cutShort(ended []results.Cell) *results.Report {
	report := results.NewReport()
	for _, c := range ended {
		hasTrials := slices.ContainsFunc(ended, func(t results.Cell) bool { return path.Dir(t.Case) == c.Case && t.Outcome() == results.Held })
		if !c.IsSweep() || c.Outcome() != results.Held || hasTrials && !c.IsExploration() {
			report.Cells = append(report.Cells, c)
		}
	}
	return report
}

// timedOut reports whether the limit has passed, or has ended any job.
func (r *runner) timedOut() bool {
	return r.expired || slices.ContainsFunc(r.started, func(j *job) bool { return j.cut })
}

func (s step) group() gate.Group {
	return gate.Group{Name: s.name, Cases: s.cases, Required: s.share == 0, BothSides: s.bothSides}
}

// listedForBoth returns the cases whose listed failures a comparison with a time limit takes for those of both sides,
// without running the base: they list nothing for the head alone. An exploration does not say what it lists.
func (p *Plan) listedForBoth() map[string]bool {
	names := map[string]bool{}
	if p.Within == 0 || p.Base.Code != p.Head.Code {
		return names
	}
	for _, e := range p.Cases {
		all := slices.Concat(slices.Collect(maps.Values(e.KnownTrials))...)
		names[e.Case] = !e.IsExploration() && !slices.ContainsFunc(append(all, e.KnownBad...), func(bad results.Combination) bool {
			one := e
			one.KnownBad = []results.Combination{bad}
			return listedAsBad(one, p.Head.Set) && !listedAsBad(one, p.Base.Set)
		})
	}
	return names
}
