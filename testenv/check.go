package testenv

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
)

// NamedCheck has the waits of [Env] under a stable ID. Each reports whether it succeeded: a failed
// wait returns if the scenario continues, as it does after a known failure.
type NamedCheck struct {
	env   *Env
	id    string // empty for the waits of Env
	needs []string
	once  bool // the probe is not retried
	// advisory says that a failure is a warning.
	advisory bool
	// probe and began are set while the check waits for a probe to succeed.
	probe Probe
	began time.Time
	// steadySince, if it is not nil, returns when a recovery began that the probe has confirmed for steadyFor.
	steadySince func() time.Time
}

var checkID = regexp.MustCompile(`^[a-z0-9-]+(/[a-z0-9-]+)?$`)

// Named gives a wait an ID for [Combination.Check] and for reports. The ID has the form
// "component/check", such as "consumer/resumes". Without Named, the ID is the claim in lower case
// with dashes, so it changes with the wording.
//
// After a component has stalled or panicked, a [Stall] or [Violation] in its other checks is a consequence, not
// a new failure. needs lists further components whose stall has that effect, and IDs of checks
// whose failure has it. A failure of such a check also explains the same symptom in this one.
func (e *Env) Named(id string, needs ...string) NamedCheck {
	e.t.Helper()
	for _, name := range append([]string{id}, needs...) {
		if !checkID.MatchString(name) {
			e.endUnproven(evidence.BadScenario, "invalid check ID %q: use lower-case letters, digits and dashes, as in \"consumer/resumes\"", name)
		}
	}
	return NamedCheck{env: e, id: id, needs: needs}
}

func (c NamedCheck) idFor(claim string) string {
	if c.id == "" {
		return evidence.CheckID(claim)
	}
	return c.id
}

func (c NamedCheck) component() string {
	name, _, _ := strings.Cut(c.id, "/")
	return name
}

// dependsOn reports whether the scenario declares that the check cannot pass after a failure.
func (c NamedCheck) dependsOn(f failure) bool {
	stalled := (f.Symptom == Stall || f.Symptom == Panic) && f.component != ""
	return slices.Contains(c.needs, f.Check) || stalled && (f.component == c.component() || slices.Contains(c.needs, f.component))
}

// mayDependOn reports whether a failure is a stall whose relation to the check is not declared.
func (c NamedCheck) mayDependOn(f failure) bool {
	return f.Symptom == Stall && (c.id == "" || f.component == "")
}

// cause returns the ID of the earlier failure that explains a symptom of this check, or "".
func (c NamedCheck) cause(s Symptom, err error) string {
	if errors.As(err, new(hooks.SeparateError)) {
		return ""
	}
	for _, f := range c.env.failures.roots() {
		explains := c.dependsOn(f) && s == f.Symptom
		if !s.Conclusive() {
			explains = f.explainsAll || c.dependsOn(f) || c.mayDependOn(f) && (s == Stall || errors.Is(err, innermost(f.err)))
		}
		if explains {
			return f.Check
		}
	}
	return ""
}

func innermost(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}
