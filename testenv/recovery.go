package testenv

import "time"

// RecordRecovery reports the time since the latest heal as a recovery time, as [Env.Recovers] does.
// Call it after a wait that has its own rule for giving up. It checks nothing.
func (e *Env) RecordRecovery(claim string, budget time.Duration) {
	e.t.Helper()
	if budget > 0 {
		e.judge.RecordTime(claim, e.settings.Scaled(budget))
	}
}
