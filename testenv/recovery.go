package testenv

import (
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// recordReading reports the time since the latest heal. If that exceeds the limit, the wait has passed because the
// client kept making progress or the broker was slow, and the report has the time that the wait has counted.
func (e *Env) recordReading(r hooks.Recovery) {
	e.t.Helper()
	if e.faults.Clock.Start.IsZero() || e.failures.continued() {
		return
	}
	took := r.At.Sub(e.faults.Clock.Start)
	text := fmt.Sprintf("%v after the %s", took.Round(time.Millisecond), e.faults.Clock.Event)
	if took > r.Limit {
		took = r.Reading
		text += fmt.Sprintf(", of which %v count against the limit", took.Round(time.Millisecond))
	}
	e.sayWait(evidence.Begun(r.Claim, r.Limit).After(took), "recovered", "%s: %s", r.Claim, text)
	e.noteRecovery(r.Claim, took, r.Limit)
}

// RecordRecovery reports the time since the latest heal as a recovery time, as [Env.Recovers] does.
// Call it after a wait that has its own rule for giving up. It checks nothing.
func (e *Env) RecordRecovery(claim string, budget time.Duration) {
	e.t.Helper()
	if e.faults.Clock.Start.IsZero() || budget <= 0 || e.failures.continued() {
		return
	}
	took, budget := time.Since(e.faults.Clock.Start), e.scaled(budget)
	wait := evidence.Begun(claim, budget).After(took)
	e.sayWait(wait, "recovered", "%s: %v after the %s", claim, took.Round(time.Millisecond), e.faults.Clock.Event)
	e.noteRecovery(claim, took, budget)
}

// noteRecovery records a recovery time. The verdict shows the one nearest to its budget.
func (e *Env) noteRecovery(claim string, took, budget time.Duration) {
	if !e.failures.continued() {
		e.faults.Clock.Record(claim, took, budget)
	}
}
