package comparison

import (
	"context"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/library"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// build builds the tests before any runs, and sets aside the packages that do not compile. It reports whether the head can run.
func (r *runner) build(ctx context.Context) bool {
	head := r.compile(ctx, slices.Concat(r.plan.Cases, r.plan.Added), r.plan.Head.Set)
	base := results.NewReport()
	// Without a time limit, a failure other than a compile error is left for the runs to report, because it may affect
	// only one client.
	isBroken := r.plan.Within > 0 && !seq.All(head.Environment, head.IsUncompiled)
	if isBroken || head.Interrupted || head.Refused() != nil {
		r.started = append(r.started, &job{side: &r.plan.Head, report: head})
		return false
	}
	mayRunBase := r.plan.Within > 0 || !r.plan.Quick && r.plan.Base.Cache == ""
	if mayRunBase || len(head.Uncompiled) > 0 {
		// The runs of the base report its other failures, if they are needed.
		base = r.compile(ctx, r.plan.Base.asListed(r.plan.Cases), r.plan.Base.Set)
	}
	r.setAside(slices.Concat(r.plan.Base.Unlisted, base.Uncompiled), slices.Concat(r.plan.Head.Unlisted, head.Uncompiled))
	return len(r.plan.Cases)+len(r.plan.Added) > 0
}

// setAside drops the cases of the packages that do not compile on the head, and makes those that do not compile on the
// base run only on the head.
func (r *runner) setAside(onBase, onHead []results.Failure) {
	errorsOf := func(side []results.Failure, pkg string) string {
		return seq.Find(side, func(f results.Failure) bool { return f.Package == pkg }).Output
	}
	for _, pkg := range seq.Set(seq.Map(slices.Concat(onBase, onHead), func(f results.Failure) string { return f.Package })) {
		isIn := func(e results.Entry) bool { return e.Package == pkg }
		u := gate.Uncompiled{Package: pkg, Base: errorsOf(onBase, pkg), Head: errorsOf(onHead, pkg)}
		cases := seq.Filter(slices.Concat(r.plan.Cases, r.plan.Added), isIn)
		u.Required = r.plan.requires(u, cases)
		r.plan.Policy.Uncompiled = append(r.plan.Policy.Uncompiled, u)
		r.plan.Cases = slices.DeleteFunc(slices.Clone(r.plan.Cases), isIn)
		r.plan.Added = slices.DeleteFunc(slices.Clone(r.plan.Added), isIn)
		if u.Head == "" {
			r.plan.Added = append(r.plan.Added, cases...)
		}
	}
}

// requires reports whether a package that does not compile prevents the decision "allow".
func (p *Plan) requires(u gate.Uncompiled, cases results.Catalogue) bool {
	switch {
	case slices.ContainsFunc(cases, func(e results.Entry) bool { return e.ClaimID != "" || e.IsSweep() }):
		return true // A suite has most of a client's tests, and compares the sides even where both pass.
	case u.Head == "":
		return false // Its cases must pass on the head.
	}
	// If neither version compiles one of brokerfault's incident cases, both lack the feature that it tests.
	return p.Policy.Own || u.Base == ""
}

// buildRaced builds the cases in r.raced with the race detector before the time limit starts.
func (r *runner) buildRaced(ctx context.Context) {
	for _, side := range []*Side{&r.plan.Head, &r.plan.Base} {
		report := r.plan.GoTest.WithRace().Build(ctx, side.asListed(r.raced), side.Set)
		if len(report.Environment) > 0 && ctx.Err() == nil {
			r.plan.note("the race detector did not run: the tests do not build with it for %s", side.Name)
			r.raced = nil
		}
	}
}

// These claims are built with the race detector. They are separate so that an old race in one cannot hide a new race in
// the other.
const raceClaim, apiRaceClaim = "feature-concurrent-callers", "feature-concurrent-api"

// raceCases returns the race detector's cases for each pure Go client, unless the sides differ only in their brokers.
func (p *Plan) raceCases(ctx context.Context) (raced results.Catalogue) {
	if slices.Equal(p.Base.Clients, p.Head.Clients) && len(p.Head.Dependencies) == 0 && p.Base.Code == p.Head.Code {
		return nil
	}
	needsCgo := func(module string) bool {
		lib, _ := library.Of(module)
		return lib.Cgo
	}
	for _, e := range p.Cases {
		taken := slices.ContainsFunc(raced, func(other results.Entry) bool {
			return other.Client == e.Client && other.ClaimID == e.ClaimID
		})
		isRaceClaim := e.ClaimID == raceClaim || e.ClaimID == apiRaceClaim
		if !isRaceClaim || taken {
			continue
		}
		if !needsCgo(e.Client) && !slices.ContainsFunc(e.BuiltOn, needsCgo) {
			raced = append(raced, e)
		}
	}
	if len(raced) > 0 && !p.GoTest.Suite.CanRace(ctx) {
		p.note("the race detector did not run: it needs a C compiler and CGO_ENABLED=1")
		return nil
	}
	return raced
}

// separateRaces gives each race detector run a separate job, because the detector reports a race once per process, and
// fails all running tests. It drops the jobs without cases. The other jobs get the packages and test names that their
// side lists.
func (r *runner) separateRaces(jobs ...job) (separated []*job) {
	for _, j := range jobs {
		j.cases = j.side.asListed(j.cases)
		raced := seq.Filter(j.cases, func(e results.Entry) bool { return r.raced.Named(e.Case) })
		j.cases = seq.Filter(j.cases, func(e results.Entry) bool { return !raced.Named(e.Case) })
		if len(j.cases) > 0 {
			separated = append(separated, &j)
		}
		for _, e := range slices.Repeat(raced, max(j.times, 1)) {
			one := j
			one.cases = results.Catalogue{e}
			one.race = true
			one.times = min(j.times, 1)
			separated = append(separated, &one)
		}
	}
	return separated
}
