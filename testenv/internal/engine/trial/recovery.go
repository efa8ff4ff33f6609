package trial

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/check"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// Some faults do not end by themselves in production: the client has to act. A trial keeps those until it has.

// watchLookups is called when the fault has hit. The step that it returns keeps the fault of a broker that has
// lost its role until the client has looked for the successor.
func (p point[D]) watchLookups(r *conformance.Run, d D, in phase) (await func()) {
	if p.fault.Lookups == nil || p.Extent != sweep.Lasting || in.closes {
		return func() {}
	}
	lookups := monitor.Growth(func() int { return p.fault.Lookups(d) })
	return func() {
		// A client may leave the lookup to another request, which would fail too.
		if lookups() == 0 && p.fault.Others != nil {
			r.Env().Note("the client has made no lookup, so its other requests to that broker fail too")
			for _, f := range p.fault.Others(d) {
				heal := r.Apply(f)
				defer heal()
			}
		}
		looksUp := poll.That("it has made no lookup since the error", func() bool { return lookups() != 0 })
		r.Await(check.MetadataLooksUp, conformance.Succeeds(looksUp))
	}
}

// outlastRequest checks that the client recovers although a response never arrives.
func outlastRequest(r *conformance.Run) {
	r.Do(conformance.Idle)
	goals := []conformance.Goal{r.Producer().Acknowledges(2)}
	if len(r.Group().Members) > 0 {
		goals = append(goals, r.Group().Consumes(), r.CommitsAdvance())
	}
	r.Await(check.RequestsTimeOut, inTurn(goals...))
}

// inTurn returns the goal that each of some goals is reached, one after another.
func inTurn(goals ...conformance.Goal) conformance.Goal {
	return func(ctx context.Context) (int, error) {
		for ; len(goals) > 0; goals = goals[1:] {
			if _, err := goals[0](ctx); err != nil {
				return len(goals), err
			}
		}
		return 0, nil
	}
}
