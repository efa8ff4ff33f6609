package conformance

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv"
)

// ExpireRecords returns the step in which retention deletes records that a fault keeps unread. It checks that
// the consumer gets all that remain ("consumer/reads-retained"). expire empties the partitions.
func ExpireRecords[D Driver](fault Step, expire func(D, context.Context) error) Step {
	return func(r *Run) {
		r.settle()
		r.Do(fault, (*run).backlog)
		deleted := r.history.retire()
		r.inject(testenv.Fault{
			Name:  "retention deletes unread records",
			Apply: func(ctx context.Context) error { return expire(r.driver.(D), ctx) },
			Bites: func(ctx context.Context) error { return r.verifyDeleted(ctx, deleted) },
		})
		v := r.readTopic()
		if r.heal(); v == nil {
			return
		}
		if !r.await(r.expect("consumer/reads-retained"), "the records that retention has left are handled", producerPatience, v.none("not handled", (*validator).unhandledRecords)) {
			r.excuse(v)
			r.Do((*run).leaveAll, (*run).rejoin)
		}
		_ = r.take(&r.gaveUp) // a consumer may report the gap by returning
	}
}
