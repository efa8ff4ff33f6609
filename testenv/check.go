package testenv

import "github.com/brokerfault/brokerfault/testenv/internal/judge"

// NamedCheck has the waits of [Env] under a stable ID. Each reports whether it succeeded: a failed
// wait returns if the scenario continues, as it does after a known failure.
type NamedCheck struct {
	env   *Env
	check judge.Check
}

// Named gives a wait an ID for [Combination.Check] and for reports. The ID has the form
// "component/check", such as "consumer/resumes". Without Named, the ID is the claim in lower case
// with dashes, so it changes with the wording.
//
// After a component has stalled or panicked, a [Stall] or [Violation] in its other checks is a consequence, not
// a new failure. needs lists further components whose stall has that effect, and IDs of checks
// whose failure has it. A failure of such a check also explains the same symptom in this one.
func (e *Env) Named(id string, needs ...string) NamedCheck {
	e.t.Helper()
	c := judge.Check{ID: id, Needs: needs}
	e.endIf(c.Validate())
	return NamedCheck{e, c}
}
