package numbered

import (
	"errors"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// waiter waits on the test's goroutine, and ends the case as soon as waiting is pointless.
type waiter struct {
	*base
	limit *limit
	phase *phase

	appends appendLog
}

// await returns when a condition holds or the limit has passed. A timeout is not a failure.
func (w *waiter) await(limit time.Duration, holds func() bool) {
	w.report.T.Helper()
	isCalm := !w.phase.hasFault // A fault may make the broker reject messages for a time.
	isRejected := func() bool { return w.limit.isExceeded() || isCalm && w.appends.rejection() != nil }
	isOver := poll.That("not yet", func() bool { return isRejected() || w.owners.Judge.HasProgramFailed() || holds() })
	_, _ = poll.Until(w.env.Context(), poll.Options{Budget: limit, Every: w.pause()}, isOver)
	if w.owners.Judge.HasProgramFailed() {
		w.owners.EndIf(w.owners.Judge.RequireRunningService())
	}
	w.limit.rejectExcess()
	if isCalm {
		w.rejectUnfit(w.appends.rejection())
	}
}

// rejectUnfit ends the case if an error says that the broker does not take the messages of its Spec.
func (w *waiter) rejectUnfit(err error) {
	if rejection, is := errors.AsType[*store.RejectionError](err); is {
		w.report.T.Helper()
		w.owners.Reject("the broker rejects the reference client's message to %q: %v", w.name, rejection)
	}
}
