package testenv

import "github.com/brokerfault/brokerfault/testenv/internal/evidence"

// Strict demands more of a pass. A check that would only warn fails the case, and a check that is skipped ends the case
// with the verdict environment. So does a warning that the case has proven nothing, fault/recovery-seen.
//
// Without arguments, Strict applies to every check. Otherwise it applies to the checks with these IDs, which warnings and
// results name, such as "consumer/rejoins". An unknown ID ends the case as environment. Call Strict before the first
// wait. Messages that a check excuses on evidence remain excused, and the result counts them.
func (e *Env) Strict(checks ...string) {
	e.t.Helper()
	e.endIf(e.judge.MakeStrict(checks...))
}

// ForbidBusyLoops fails the case at its end if a goroutine has kept running in the client's code for about eight seconds,
// with little traffic. It is [Env.Strict] for the check goroutines/no-busy-loop, which otherwise only warns.
//
// The warning covers the client's own goroutines and the calls of [Env.Busy]. The failure also covers the calls that the
// case makes itself, so the case's loops must pause after an error.
func (e *Env) ForbidBusyLoops() {
	e.t.Helper()
	e.Strict(evidence.BusyLoopCheck)
}
