package testenv

// Strict demands more of a pass. A check that would only warn fails the case, and a check that is skipped ends the case
// with the verdict environment. So does a warning that the case has proven nothing, such as fault/met.
//
// Without arguments, Strict applies to every check. Otherwise it applies to the checks with these IDs, which warnings and
// results name, such as "requests/work-again". An unknown ID ends the case as environment. Call Strict before the first
// wait. Messages that a check excuses on evidence remain excused, and the result counts them.
func (e *Env) Strict(checks ...string) {
	e.t.Helper()
	e.endIf(e.judge.MakeStrict(checks...))
}
