package comparison

import (
	"context"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/gomod/library"
)

// These claims are built with the race detector. They are apart, so that an old race in one hides no new race in the other.
const raceClaim, apiRaceClaim = "feature-concurrent-callers", "feature-concurrent-api"

// raceCases returns those cases for each client in pure Go, unless the sides differ only in their brokers.
func (p *Plan) raceCases(ctx context.Context) (raced results.Catalogue) {
	if slices.Equal(p.Base.Clients, p.Head.Clients) && len(p.Head.Dependencies) == 0 && p.Base.Code == p.Head.Code {
		return nil
	}
	needsCgo := func(module string) bool {
		lib, _ := library.Of(module)
		return lib.Cgo
	}
	for _, e := range p.Cases {
		taken := slices.ContainsFunc(raced, func(other results.Entry) bool { return other.Client == e.Client && other.ClaimID == e.ClaimID })
		if (e.ClaimID == raceClaim || e.ClaimID == apiRaceClaim) && !taken && !needsCgo(e.Client) && !slices.ContainsFunc(e.BuiltOn, needsCgo) {
			raced = append(raced, e)
		}
	}
	if len(raced) > 0 && !p.Suite.CanRace(ctx) {
		p.note("the race detector did not run: it needs a C compiler and CGO_ENABLED=1")
		return nil
	}
	return raced
}

// separateRaces gives each run of a case with the race detector a job, and drops the jobs without cases. The detector
// reports a race once in a process, and fails all tests that are running.
func (r *runner) separateRaces(jobs ...job) (separated []*job) {
	for _, j := range jobs {
		raced := seq.Filter(j.cases, func(e results.Entry) bool { return r.raced.Named(e.Case) })
		j.cases = seq.Filter(j.cases, func(e results.Entry) bool { return !raced.Named(e.Case) })
		if len(j.cases) > 0 {
			separated = append(separated, &j)
		}
		for _, e := range slices.Repeat(raced, max(j.times, 1)) {
			one := j
			one.cases, one.race, one.times = results.Catalogue{e}, true, min(j.times, 1)
			separated = append(separated, &one)
		}
	}
	return separated
}
