package conformance

import (
	"context"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// The checks of this file are warnings also for a strict client, which may be configured not to retry.

// atOnce is shorter than any series of retries.
const atOnce = 200 * time.Millisecond

// CallsWait returns the step in which new calls begin only after the faults have reached the client. It
// checks that none of them is rejected immediately ("producer/waits").
func CallsWait(lasts time.Duration, faults ...Step) Step {
	return func(r *Run) {
		r.reserved.Store(int64(max(0, r.callers-2)))
		r.Do(faults...)
		r.Do((*run).releaseCallers, last(lasts), Heal)
		r.env.Named("producer/waits").Advisory().Check("no call fails immediately", r.pulse.probe(func() error {
			if r.pulse.rejection != nil {
				return fmt.Errorf("a call failed within %v: %.300s", atOnce, r.pulse.rejection.Error())
			}
			return nil
		}))
	}
}

// HidesFailures returns the step that runs steps with transient errors, and checks that none of them reaches a
// caller ("producer/retries").
func HidesFailures(steps ...Step) Step {
	return func(r *Run) {
		before := r.latestSendError()
		r.Do(steps...)
		r.hidesFailure(before)
	}
}

// RetriesCommit returns the step that fails the commits of the last records for a while. It checks that the
// consumer repeats them although no further record arrives ("consumer/retries-commit").
func RetriesCommit[D Driver](fault func(D) testenv.Fault) Step {
	return func(r *Run) {
		r.Do(Idle, (*run).awaitCommit)
		f := fault(r.driver.(D)).Then(func(ctx context.Context) error { return r.Append(ctx, 1) })
		r.inject(f)
		v := r.readTopic()
		if v == nil {
			return
		}
		r.allow(period, v.none("not handled", (*validator).outstanding))
		r.Do(last(period), Heal)
		r.awaitsCommits.Store(true)
		defer r.awaitsCommits.Store(false)
		c := r.require("consumer/retries-commit")
		c.NamedCheck = c.Advisory()
		r.await(c, "the rejected commits are repeated", patience, v.none("not committed", (*validator).uncommitted))
	}
}
