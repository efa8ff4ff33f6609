package servicetest

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// pollInterval is the pause between two probes, each of which may ask the broker or the service.
const pollInterval = 250 * time.Millisecond

func nothing(context.Context) error { return nil }

func (r *run) scaled(d time.Duration) time.Duration { return r.owners.Settings.Scaled(d) }

func (r *run) pause(d time.Duration) { poll.Sleep(r.env.Context(), d) }

// awaitOptional waits for something that is not required of the service, and returns the last error on a timeout.
func (r *run) awaitOptional(limit time.Duration, probe testenv.Probe) error {
	_, err := poll.Until(r.env.Context(), poll.Options{Budget: limit, Every: pollInterval}, probe)
	return err
}

// awaitSoon is like awaitOptional for a cheap probe. It scales the limit.
func (r *run) awaitSoon(limit time.Duration, probe testenv.Probe) {
	_, _ = poll.Until(r.env.Context(), poll.Options{Budget: r.scaled(limit)}, probe)
}

// await waits for a check within its limit.
func (r *run) await(c check.Check, probe testenv.Probe) bool {
	r.t.Helper()
	return r.report.Within(c, c.Limit, nil, func(ctx context.Context) error {
		err := probe(ctx)
		if err != nil {
			poll.Sleep(ctx, pollInterval)
		}
		return err
	})
}

// require retries a step of the harness. If the step keeps failing, the test ends with an error of the harness.
func (r *run) require(claim string, step testenv.Probe) {
	r.t.Helper()
	if err := r.awaitOptional(r.scaled(check.ReferenceWorks.Limit), step); err != nil {
		r.must(fmt.Errorf("%s: %w", claim, err))
	}
}

// must ends the test after an error that is not the service's.
func (r *run) must(err error) {
	r.t.Helper()
	if err != nil {
		r.report.Conclude(check.ReferenceWorks.Saying("the test does its part"), evidence.OfHarness(err))
		r.t.FailNow()
	}
}

// stopUnless ends the test after a failed check that makes the others meaningless, even if its failure is accepted.
func (r *run) stopUnless(hasPassed bool) {
	r.t.Helper()
	if !hasPassed {
		r.owners.EndIf(judge.ErrStop)
	}
}
