package conformance

import (
	"context"
	"errors"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
)

// TruncateLog returns the step in which the broker loses records that were acknowledged and consumed.
// It checks that the clients resume, and that the consumer gets the records that reuse those offsets.
// The fault calls write for the records that it will lose. holdFetches keeps the consumer away until the log
// has grown again: one that saw it shorter would find its offset out of range, and rewind by luck.
func TruncateLog[D Driver](limit time.Duration, fault func(d D, write testenv.Probe) testenv.Fault, holdFetches func(D) testenv.Fault) Step {
	return func(r *Run) {
		// A record that was delivered before the truncation may be stored again after it.
		r.client.AnyOrder = true
		r.settle()
		before, held := r.history.size(), holdFetches(r.driver.(D))
		r.inject(fault(r.driver.(D), func(ctx context.Context) error {
			r.allow(r.scaled(limit), r.producer.acknowledges(2))
			err := r.Append(ctx, 10)
			if len(r.members) > 0 {
				r.allow(r.scaled(limit), r.consumes())
			}
			return errors.Join(err, held.Apply(ctx))
		}))
		lost := r.history.retire() - before
		r.prepare("the log grows past its former end", func(ctx context.Context) error { return r.Append(ctx, lost+1) })
		r.prepare("the consumer's fetches are released", held.Heal)
		v := r.readTopic()
		r.idling.Store(false)
		if r.Do(ProducerResumes(limit), ConsumerResumes(limit)); v == nil || len(r.members) == 0 {
			return
		}
		r.await(r.expect("consumer/detects-truncation", "consumer/resumes"), "the records that replace the truncated ones are handled", 5*time.Second, func(context.Context) (int, error) {
			left := v.list((*validator).unhandledRecords)
			return len(left), testenv.WithSymptom(testenv.Loss, offence("skipped records", left))
		})
		r.excuse(v)
	}
}
