package numbered

import (
	"errors"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
)

// waiter waits on the test's goroutine, and ends the case as soon as waiting is pointless.
type waiter struct {
	appends appendLog
}

// await returns when a condition holds or the limit has passed. A timeout is not a failure.
func (fd *feeder) await(limit time.Duration, holds func() bool) {
	fd.report.T.Helper()
	isCalm := !fd.phase.hasFault // A fault may make the broker reject messages for a time.
	isRejected := func() bool { return fd.isExceeded() || isCalm && fd.appends.rejection() != nil }
	isOver := poll.That("not yet", func() bool { return isRejected() || fd.owners.Judge.HasProgramFailed() || holds() })
	_, _ = poll.Until(fd.env.Context(), poll.Options{Budget: limit, Every: fd.pause()}, isOver)
	if fd.owners.Judge.HasProgramFailed() {
		fd.owners.EndIf(fd.owners.Judge.RequireRunningService())
	}
	fd.rejectExcess()
	if isCalm {
		fd.rejectUnfit(fd.appends.rejection())
	}
}

// rejectUnfit ends the case if an error says that the broker does not take the messages of its Spec.
func (fd *feeder) rejectUnfit(err error) {
	if rejection, is := errors.AsType[*store.RejectionError](err); is {
		fd.report.T.Helper()
		fd.owners.Reject("the broker rejects the reference client's message to %q: %v", fd.name, rejection)
	}
}
