package gate

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// A case can pass although it has skipped a check. If the base passes that check, the head is tested less than the base,
// and may have lost the very behavior that the check is about. A check can also be skipped by chance, as on a busy
// machine, so such a case is repeated until the head has run the check once.

// findSkippedChecks sets ch.SkippedChecks and ch.skipsWithoutBase. It leaves out sweeps, episodes and their trials,
// whose checks depend on the faults that each run happens to get.
func (c *Comparison) findSkippedChecks(ch *Change, p Policy) {
	if ch.Trial() != "" || ch.cell().IsSweep() || p.Listing != nil && p.Listing.OnlyTests {
		return
	}
	skips := ch.HeadRuns.steadySkips()
	passedOnBase := seq.Filter(skips, func(o evidence.Omission) bool { return ch.BaseRuns.mostlyPass(o.Check) })
	if value := p.Known.Ignored.Case(ch.Case); value != "" {
		for _, o := range passedOnBase {
			c.Ignored.Hide(value, "that "+ch.Case+" skips "+o.Check)
		}
		return
	}
	ch.SkippedChecks = passedOnBase
	ch.skipsWithoutBase = len(skips) > 0 && ch.Base == nil
}

func skipsCheck(c *results.Cell, check string) bool {
	return slices.ContainsFunc(c.Omissions, func(o evidence.Omission) bool { return o.IsSkip() && o.Check == check })
}

// steadySkips returns the checks that every passing run has skipped. A run that fails leaves out further checks without
// naming them, so it does not count.
func (r Runs) steadySkips() evidence.Omissions {
	passed := seq.Filter(r.cells, (*results.Cell).Holds)
	if len(passed) == 0 {
		return nil
	}
	return seq.Filter(passed[0].Omissions, func(o evidence.Omission) bool {
		isOfMachine := o.Check == evidence.StopsCheck // Load can make a broker too slow to stop.
		return o.IsSkip() && !isOfMachine && seq.All(passed, func(c *results.Cell) bool { return skipsCheck(c, o.Check) })
	})
}

// mostlyPass reports whether a check was run in more than half of the passing runs. If the base often skips a check too,
// the head's skips are no evidence of a change.
func (r Runs) mostlyPass(check string) bool {
	passed := seq.Filter(r.cells, (*results.Cell).Holds)
	return 2*seq.Count(passed, func(c *results.Cell) bool { return !skipsCheck(c, check) }) > len(passed)
}

// lacksChecks reports whether the head has skipped a check that the base has passed, or may pass.
func (ch Change) lacksChecks() bool { return len(ch.SkippedChecks) > 0 || ch.skipsWithoutBase }

// excuseSkipsWithoutBase disregards the skips of the cases that will not run on the base, if the decision does not need
// that run.
func (c *Comparison) excuseSkipsWithoutBase(l *Limit) {
	for i, ch := range c.Changes {
		if c.Blocks() || l != nil && l.isOptional(ch) {
			c.Changes[i].skipsWithoutBase = false
		}
	}
	c.sort()
}

// describeSkips explains why the skipped checks of the head prevent the decision "allow".
func (ch Change) describeSkips() string {
	if ch.skipsWithoutBase {
		return "the runs ended before the base had shown whether it skips the same checks: the head " + ch.HeadRuns.steadySkips().String()
	}
	return "the base has passed a check that the head has not run: the head " + ch.SkippedChecks.String()
}
