package conformance

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// The steps of this file pace the callers, and check how their calls end.

// Callers returns the step that limits the concurrent callers of later producers.
func Callers(n int) Step {
	return func(r *Run) { r.producers.Callers = min(r.producers.Callers, n) }
}

// Idle stops the callers, except for the calls that checks wait for.
func Idle(r *Run) { r.producers.Idling.Store(true) }

func endIdle(r *Run) { r.producers.Idling.Store(false) }

// Burst fills the producer's queues.
func Burst(r *Run) { r.producer.SendBurst(r.producers.BurstSize.Load()) }

func shortenDeadlines(r *Run) { r.producers.Impatient.Store(true) }

// GiveUpAfter returns the step that cancels each call after this time, until [Heal].
func GiveUpAfter(d time.Duration) Step {
	return func(r *Run) {
		r.producers.CallLimit.Store(int64(d + min(r.producers.Timing().Usual, d)))
		r.Allow(check.UsualLimit, r.producer.Acknowledges(1)) // until no call without a limit is pending
	}
}

// SendAloneAfter returns the step that waits until the idle callers have no call pending, injects a fault, and
// checks that one call of several records returns. It does nothing once the producer has hung.
func SendAloneAfter(fault Step) Step {
	return func(r *Run) {
		if !r.producer.IsBursting() && r.Await(check.ProducerResumes, r.producer.Acknowledges(1)) {
			fault(r)
			r.Await(check.ProducerReturns.Within(check.ProducerLimit), r.producer.SendBurst(workload.MaxCallers))
		}
	}
}

// noAcksFromNow returns a probe that fails once a call that begins after now is acknowledged.
func (r *Run) noAcksFromNow() testenv.Probe {
	since := time.Now()
	return poll.That("a call that began during the fault was acknowledged", func() bool {
		return !r.producers.Timing().NewestAcknowledged.After(since)
	})
}

// NoAcks returns the step that keeps the faults active, and checks that no call that begins meanwhile is acknowledged
// ("producer/withholds-ack"). The faults must block the reference client too.
func NoAcks(d time.Duration) Step {
	return func(r *Run) {
		defer r.ResetWitness()
		r.env.WitnessUnderFault("no record of the reference client is acknowledged", testenv.Independent(func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if r.Append(ctx, 1) == nil {
				return errors.New("its records were acknowledged")
			}
			return nil
		}))
		noAcks := r.noAcksFromNow()
		r.producer.Acknowledges(1) // The goal is not awaited. Creating it makes every caller send, even an idle one.
		twoCalls := min(2*r.producers.Timing().Usual, 10*time.Second)
		r.Holds(check.ProducerWithholdsAck, max(d, twoCalls), noAcks)
	}
}

// NoPause returns the step that checks that, since the first fault, no call has waited for longer than
// this without any acknowledgement ("producer/uninterrupted").
func NoPause(longest time.Duration) Step {
	return func(r *Run) {
		limit := r.Scaled(longest)
		if hooks.Of(r.env).Judge.IsListed(check.ProducerUninterrupted.ID, check.ProducerUninterrupted.Text) {
			limit = longest
		}
		r.Verify(check.ProducerUninterrupted, func(context.Context) error {
			if t := r.producers.Timing(); t.LongestGap > limit+t.Usual {
				return fmt.Errorf("no record was acknowledged for %v", t.LongestGap.Round(time.Millisecond))
			}
			return nil
		})
	}
}

// Uninterrupted is [NoPause], and also checks that no call has failed since the first fault.
func Uninterrupted(longest time.Duration) Step {
	return func(r *Run) {
		noFailures := func(context.Context) error {
			if t := r.producers.Timing(); t.Failed > 0 {
				return fmt.Errorf("%d calls failed: %w", t.Failed, t.FirstError)
			}
			return nil
		}
		if r.Verify(check.ProducerUninterrupted.Saying("no call has failed"), noFailures) {
			r.Do(NoPause(longest))
		}
	}
}

// CallsWait returns the step in which new calls begin only after the faults have reached the client. It
// checks that none of them is rejected immediately ("producer/waits").
func CallsWait(lasts time.Duration, faults ...Step) Step {
	return func(r *Run) {
		r.producers.ReserveCallers()
		r.Do(faults...)
		r.producers.ReleaseCallers()
		r.Do(Last(lasts), Heal)
		r.Verify(check.ProducerWaits, func(context.Context) error {
			if err := r.producers.Timing().Rejection; err != nil {
				return fmt.Errorf("a call failed within %v: %.300s", workload.Immediate, err.Error())
			}
			return nil
		})
	}
}

// HidesFailures returns the step that runs steps with transient errors, and checks that none of them reaches a
// caller ("producer/retries").
func HidesFailures(steps ...Step) Step {
	return func(r *Run) {
		before := r.producer.LatestError()
		r.Do(steps...)
		Resume(r)
		r.Verify(check.ProducerRetries, func(context.Context) error {
			if latest := r.producer.LatestError(); latest != before {
				return fmt.Errorf("a call of Send returned: %.300s", (*latest).Error())
			}
			return nil
		})
	}
}

// SendsTimeOut returns the step that checks that, under a fault, each caller has two calls fail without their
// context ending. The calls exceed the client's limit in bytes, if it has one.
func SendsTimeOut(fault Step) Step {
	return func(r *Run) {
		fault(r)
		if t := r.client.Tuning; t != nil && t.limitsBytes.Load() {
			r.topic.Pad(1, smallBytes/workload.MaxCallers, smallBytes/workload.MaxCallers+2)
			defer r.topic.PadNone()
		}
		returns := r.producer.Returns(2, fmt.Sprintf("have a call pending, although the timeout is %v", shortTimeout))
		noAcks := r.noAcksFromNow()
		r.Await(check.SendTimesOut, returns)
		r.Verify(check.ProducerWithholdsAck.Saying("no record is acknowledged during the outage"), noAcks)
	}
}

// AcksComeLate returns the step that holds acknowledgements back until a call has timed out. They arrive while newer
// records are being dropped, so a client that matches them to the newer records loses data.
func AcksComeLate(hold Step) Step {
	return func(r *Run) {
		before := r.producer.LatestError()
		hold(r)
		held := r.LatestFault()
		r.producers.Rushing.Store(true)
		r.Allow(2*shortTimeout, Until(func() bool { return r.producer.LatestError() != before }))
		cut := r.Inject(r.instruments.CutToBroker())
		cut.Last(time.Second)
		r.healOnly(held)
		cut.Last(time.Second)
	}
}
