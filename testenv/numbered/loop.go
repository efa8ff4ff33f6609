package numbered

import (
	"cmp"
	"context"
	"math"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/conformance/workload"
)

// goal is what one run of the loop waits for.
type goal struct {
	// holds reads what is new, and applies a rule. If it is nil, the loop runs for the whole budget.
	holds func() bool
	// budget is scaled already.
	budget time.Duration
	// remaining counts the work that is left. If it is not nil, the budget begins again whenever that count falls.
	remaining func() int
	// feeds says that the topic is fed while the goal does not hold, even if the case has not called Feed.
	feeds bool
	// every is the time between two looks. Zero means one that grows with the history.
	every time.Duration
}

// unlimited is the budget of a goal that ends by its own rule.
const unlimited = time.Duration(math.MaxInt64 / 2)

// run is the loop in which a topic does all of its waiting. It feeds the topic, and looks at a goal until that holds, its budget or
// ctx ends, or the case has to end anyway. It returns how much of the budget was used. Any goroutine may call it.
func (fd *feeder) run(ctx context.Context, g goal) (waited time.Duration, holds bool) {
	began := time.Now()
	left := math.MaxInt
	recount := func() {
		if g.remaining == nil {
			return
		}
		former := left
		left = g.remaining()
		if left < former {
			began = time.Now()
		}
	}
	recount()
	recountSometimes := atMostEvery(waits.AtTopic, recount)
	for looks := 0; g.holds == nil || !g.holds(); looks++ {
		if g.feeds && looks == 0 {
			defer fd.startFeed()()
		}
		if poll.Since(began) < g.budget {
			recountSometimes()
		} else {
			recount()
		}
		rest := g.budget - poll.Since(began)
		isPointless := fd.isExceeded() || fd.owners.Judge.HasProgramFailed()
		if rest <= 0 || isPointless || !poll.Sleep(ctx, min(rest, cmp.Or(g.every, fd.pause()))) {
			return min(g.budget, poll.Since(began)), false
		}
	}
	return min(g.budget, poll.Since(began)), true
}

// await runs the loop on the test's goroutine, and ends the case if it cannot get a verdict. A timeout is not a failure.
func (fd *feeder) await(g goal) (waited time.Duration, holds bool) {
	fd.report.T.Helper()
	isCalm := !fd.hasFault // A fault may make the broker reject messages for a time.
	if isCalm {
		rule := g.holds
		g.holds = func() bool { return fd.appends.rejection() != nil || rule != nil && rule() }
	}
	waited, holds = fd.run(fd.env.Context(), g)
	if fd.owners.Judge.HasProgramFailed() {
		fd.owners.EndIf(fd.owners.Judge.RequireRunningService())
	}
	fd.rejectExcess()
	if isCalm {
		fd.rejectUnfit(fd.appends.rejection())
	}
	return waited, holds
}

// awaitThat is [feeder.await] for a condition, and a budget that is not scaled yet.
func (fd *feeder) awaitThat[D ~int64](budget D, condition func() bool) bool {
	fd.report.T.Helper()
	_, holds := fd.await(goal{holds: condition, budget: fd.scaled(budget)})
	return holds
}

// pause returns the time between two looks of the loop.
func (fd *feeder) pause() time.Duration {
	return max(workload.PollInterval, time.Duration(fd.history.Len())*waits.PerMessage)
}

// atMostEvery returns a function for a part of a look that is too costly for each. It calls f once an interval has passed.
func atMostEvery(interval time.Duration, f func()) func() {
	due := poll.In(interval)
	return func() {
		if due.HasPassed() {
			f()
			due = poll.In(interval)
		}
	}
}
