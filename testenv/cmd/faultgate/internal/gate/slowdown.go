package gate

import (
	"cmp"
	"maps"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// A recovery is slower if it takes twice as long and this much longer, in ms.
const slowerBy = 1000

// Slowdown is a wait that recovers more slowly on head.
type Slowdown struct {
	// Wait is its claim, or empty if the test did not report it.
	Wait       string
	Base, Head evidence.Recovery
}

// Slowdown returns the wait that slowed down most, or nil. The slowest run of each side counts.
func (ch Change) Slowdown() *Slowdown {
	named := seq.All(slices.Concat(ch.BaseRuns.verdicts(), ch.HeadRuns.verdicts()), func(c *results.Cell) bool { return c.Recoveries != nil })
	base, head := ch.BaseRuns.slowest(named), ch.HeadRuns.slowest(named)
	var worst *Slowdown
	delay := int64(slowerBy)
	for _, wait := range slices.Sorted(maps.Keys(base)) {
		b, h := base[wait], head[wait]
		// Without names, only the budget distinguishes waits.
		if (named || b.BudgetMS == h.BudgetMS) && h.MS > 2*b.MS && h.MS-b.MS > delay {
			worst, delay = &Slowdown{wait, b, h}, h.MS-b.MS
		}
	}
	return worst
}

func (r Runs) slowest(named bool) map[string]evidence.Recovery {
	slowest := map[string]evidence.Recovery{}
	for _, c := range r.cells {
		waits := c.Recoveries
		if !named && c.RecoveryMS != nil {
			waits = map[string]evidence.Recovery{"": {MS: *c.RecoveryMS, BudgetMS: *cmp.Or(c.BudgetMS, new(int64))}}
		}
		for wait, took := range waits {
			if took.MS >= slowest[wait].MS {
				slowest[wait] = took
			}
		}
	}
	return slowest
}
