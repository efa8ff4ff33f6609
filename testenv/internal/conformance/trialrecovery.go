package conformance

import (
	"context"
	"errors"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/sweep"
)

// Some faults do not end by themselves in production: the client has to act. A trial keeps those until it has.

// watchLookups is called when the fault has hit. The step that it returns keeps the fault of a broker that has
// lost its role until the client has looked for the successor.
func (p point[D]) watchLookups(r *run, d D, in phase) (await func()) {
	if p.way.Lookups == nil || p.Extent != sweep.Lasting || in.closes {
		return func() {}
	}
	lookups := growth(func() int { return p.way.Lookups(d) })
	return func() {
		// A client may leave the lookup to another request, which would fail too.
		if lookups() == 0 && p.way.Others != nil {
			r.env.Note("the client has made no lookup, so its other requests to that broker fail too")
			for _, f := range p.way.Others(d) {
				r.alter("inject", f, f.Apply)
				defer r.alter("heal", f, f.Heal)
			}
		}
		r.await(r.expect("metadata/looks-up"), "the client looks for the broker that has taken over", consumerPatience, func(context.Context) (int, error) {
			if lookups() == 0 {
				return 1, errors.New("it has made no lookup since the error")
			}
			return 0, nil
		})
	}
}

// timeoutLimit allows default settings and a rebalance. sarama waits three times for 30 s on one connection.
const timeoutLimit = 150 * time.Second

// outlastRequest checks that the client recovers although a response never arrives.
func (r *run) outlastRequest() {
	r.Do(Idle)
	goals := []goal{r.producer.acknowledges(2)}
	if len(r.members) > 0 {
		goals = append(goals, r.consumes())
		if _, ok := r.driver.(Committer); ok {
			goals = append(goals, r.commitsAdvance())
		}
	}
	r.await(r.expect("requests/time-out"), "the client gives up a request that gets no response", timeoutLimit, inTurn(goals...))
}

// inTurn returns the goal that each of some goals is reached, one after another.
func inTurn(goals ...goal) goal {
	return func(ctx context.Context) (int, error) {
		for ; len(goals) > 0; goals = goals[1:] {
			if _, err := goals[0](ctx); err != nil {
				return len(goals), err
			}
		}
		return 0, nil
	}
}
