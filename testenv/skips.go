package testenv

import "github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"

// MaySkip declares that the case may pass although the checks with these IDs cannot run. Without that, such a case ends with
// no verdict, and a reason that has the IDs and a better remedy. A case that only requires Close or an error after
// its fault, for example, declares "fault/recovery-seen".
//
// A check that can run still runs, and may fail. The result of a pass names each skipped check.
func (e *Env) MaySkip(checks ...string) {
	e.t.Helper()
	for _, id := range checks {
		e.endIf(judge.Check{ID: id}.Validate())
	}
	e.judge.MaySkip(checks...)
}
