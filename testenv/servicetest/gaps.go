package servicetest

import (
	"fmt"
	"os"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// gap is the bug for which a claim exists, in a run that could not have found it.
type gap struct {
	// name is the [Accepted.Check] that accepts the gap, and omitted is the check that the result names as not checked.
	name, claim, omitted string
}

var (
	untestedEarlyCommit  = gap{name: "untested/early-commit", claim: "sigkill", omitted: check.ConsumerNoEarlyCommit.ID}
	untestedDroppedWrite = gap{name: "untested/dropped-write", claim: "writes-rejected", omitted: check.ConsumerComplete.ID}
	gaps                 = []gap{untestedEarlyCommit, untestedDroppedWrite}
)

func gapNames() []string { return seq.Map(gaps, func(g gap) string { return g.name }) }

func gapNamed(name string) (_ gap, isGap bool) {
	i := slices.Index(gapNames(), name)
	if i < 0 {
		return gap{}, false
	}
	return gaps[i], true
}

// leaveUntested records a gap. Unless the service accepts it, a claim that would pass ends as inconclusive. why
// has the cause and the remedy.
func (r *run) leaveUntested(g gap, why string) {
	r.t.Helper()
	if slices.ContainsFunc(r.Accepted, func(a Accepted) bool { return a.Check == g.name }) {
		r.owners.Judge.LeftOut(g.omitted, why)
		return
	}
	entry := fmt.Sprintf(`add {Check: %q, Reason: "WHY"} to Service.Accepted`, g.name)
	if os.Getenv(evidence.ServiceCommand) != "" {
		entry = fmt.Sprintf(`add "accept: [{check: %s, reason: WHY}]" to the file of -f`, g.name)
	}
	r.owners.Judge.NotChecked(g.omitted, why+"; to pass without this check, "+entry)
}
