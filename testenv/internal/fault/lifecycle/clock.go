package lifecycle

import (
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/order"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Clock times the recoveries of a test.
type Clock struct {
	// Start is when the latest fault was healed, or when it was injected if it needs no healing. It is zero before that.
	Start time.Time
	// Place is that of Start.
	Place order.Place
	// Event names what happened at Start, such as "healing" or "fault".
	Event string
	// Hidden is how long the follow-up steps (Then) of the latest fault of connections or frames took, until a recovery
	// resets it. If it exceeds a budget, the client may have stalled and recovered unseen, so the wait proves nothing.
	Hidden time.Duration
	// Recorded is the place of the latest call of [Clock.Record], or zero.
	Recorded order.Place
	// Slowest holds the slowest recovery of each wait, by the wait's description.
	Slowest map[string]evidence.Recovery
	// Tightest is the recovery that came nearest to its budget. It is zero if there was none.
	Tightest struct{ Took, Budget time.Duration }
}

// Restart starts the clock at an event that happens now.
func (c *Clock) Restart(event string) {
	c.Start = time.Now()
	c.Place = order.Next()
	c.Event = event
}

// Postpone takes a time that the harness has used off a running clock.
func (c *Clock) Postpone(d time.Duration) {
	if !c.Start.IsZero() {
		c.Start = c.Start.Add(d)
	}
}

// LongestBudget returns the most time that the case has given its client to recover, or zero.
func (c *Clock) LongestBudget() (longest time.Duration) {
	for _, r := range c.Slowest {
		longest = max(longest, time.Duration(r.BudgetMS)*time.Millisecond)
	}
	return longest
}

// Record notes how long a recovery took.
func (c *Clock) Record(claim string, took, budget time.Duration) {
	if c.Slowest == nil {
		c.Slowest = map[string]evidence.Recovery{}
	}
	c.Recorded = order.Next()
	wait := evidence.OneLine(claim)
	if took.Milliseconds() >= c.Slowest[wait].MS {
		c.Slowest[wait] = evidence.Recovery{MS: took.Milliseconds(), BudgetMS: budget.Milliseconds()}
	}
	share := func(part, whole time.Duration) float64 { return float64(part) / float64(whole) }
	if c.Tightest.Budget == 0 || share(took, budget) > share(c.Tightest.Took, c.Tightest.Budget) {
		c.Tightest.Took = took
		c.Tightest.Budget = budget
	}
}
