package gate

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Runs are those of one test under one set of versions.
type Runs struct {
	All int `json:"all"`
	// Worst are those with the verdict of the worst.
	Worst int `json:"worst"`

	cells []*Cell
}

// verdicts returns the runs with a verdict on the product.
func (r Runs) verdicts() []*Cell {
	return slices.DeleteFunc(slices.Clone(r.cells), func(c *Cell) bool { return !reached(c) })
}

// neverBegan reports whether the test failed in each of several runs before it came to a fault. Where the other
// version recovers, this one does not work with the broker. Once may be a busy machine.
func (r Runs) neverBegan() bool { return r.All > 1 && all(r.cells, beforeFault) }

func beforeFault(c *Cell) bool { return c.ReasonKind == evidence.BeforeFault }

// oneFalseStart reports whether one run failed before the fault and all others have a verdict.
func (r Runs) oneFalseStart() bool {
	return count(r.cells, beforeFault) == 1 && len(r.verdicts()) == r.All-1
}

// conclusive reports whether enough runs have a verdict to disregard one false start.
func (r Runs) conclusive() bool { return len(r.verdicts()) >= 2 }

// summarize sets the counts and returns the worst run, of recoveries the slowest; nil if there is none.
func (r *Runs) summarize() *Cell {
	r.All = len(r.cells)
	cells := r.cells
	if !all(cells, (*Cell).distorted) {
		cells = slices.DeleteFunc(slices.Clone(cells), (*Cell).distorted)
	}
	if r.oneFalseStart() && r.conclusive() {
		cells = r.verdicts()
	}
	if len(cells) == 0 {
		return nil
	}
	worst := slices.MaxFunc(cells, func(a, b *Cell) int {
		return cmp.Or(cmp.Compare(a.severity(), b.severity()), cmp.Compare(a.provenBugs(), b.provenBugs()), cmp.Compare(len(a.Warnings), len(b.Warnings)),
			cmp.Compare(*cmp.Or(a.RecoveryMS, new(int64)), *cmp.Or(b.RecoveryMS, new(int64))))
	})
	r.Worst = count(cells, func(c *Cell) bool { return c.severity() == worst.severity() })
	return worst
}

func (c *Cell) severity() int {
	verdict := c.Verdict
	if c.Fails() {
		verdict = evidence.NotRecovered
	}
	return slices.Index([]evidence.Verdict{evidence.Recovered, evidence.NotRun, evidence.Environment, evidence.NotRecovered}, verdict)
}

func (c *Cell) provenBugs() int {
	return count(c.checks(), func(f evidence.FailedCheck) bool { return f.Symptom.Conclusive() })
}
