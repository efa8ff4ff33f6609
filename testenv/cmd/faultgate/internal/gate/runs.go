package gate

import (
	"cmp"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Runs are those of one test under one set of versions.
type Runs struct {
	All int `json:"all"`
	// Worst are those with the verdict of the worst.
	Worst int `json:"worst"`

	cells []*results.Cell
}

// verdicts returns the runs with a verdict on the product.
func (r Runs) verdicts() []*results.Cell {
	return slices.DeleteFunc(slices.Clone(r.cells), func(c *results.Cell) bool { return !c.HasVerdict() })
}

// neverBegan reports whether the test failed in each of several runs before it came to a fault. Where the other
// version recovers, this one does not work with the broker. Once may be a busy machine.
func (r Runs) neverBegan() bool { return r.All > 1 && seq.All(r.cells, beforeFault) }

func beforeFault(c *results.Cell) bool { return c.ReasonKind == evidence.BeforeFault }

// oneFalseStart reports whether one run failed before the fault and all others have a verdict.
func (r Runs) oneFalseStart() bool {
	return seq.Count(r.cells, beforeFault) == 1 && len(r.verdicts()) == r.All-1
}

// conclusive reports whether enough runs have a verdict to disregard one false start.
func (r Runs) conclusive() bool { return len(r.verdicts()) >= 2 }

// summarize sets the counts and returns the worst run, of recoveries the slowest; nil if there is none.
func (r *Runs) summarize() *results.Cell {
	r.All = len(r.cells)
	cells := r.cells
	if !seq.All(cells, distorted) {
		cells = slices.DeleteFunc(slices.Clone(cells), distorted)
	}
	if r.oneFalseStart() && r.conclusive() {
		cells = r.verdicts()
	}
	if len(cells) == 0 {
		return nil
	}
	worst := slices.MaxFunc(cells, func(a, b *results.Cell) int {
		return cmp.Or(cmp.Compare(severity(a), severity(b)), cmp.Compare(provenBugs(a), provenBugs(b)), cmp.Compare(len(a.Warnings), len(b.Warnings)),
			cmp.Compare(*cmp.Or(a.RecoveryMS, new(int64)), *cmp.Or(b.RecoveryMS, new(int64))))
	})
	r.Worst = seq.Count(cells, func(c *results.Cell) bool { return severity(c) == severity(worst) })
	return worst
}

func severity(c *results.Cell) int {
	verdict := c.Verdict
	if c.Fails() {
		verdict = evidence.NotRecovered
	}
	return slices.Index([]evidence.Verdict{evidence.Recovered, evidence.NotRun, evidence.Environment, evidence.NotRecovered}, verdict)
}

func provenBugs(c *results.Cell) int {
	return seq.Count(c.Checks(), func(f evidence.FailedCheck) bool { return f.Symptom.Conclusive() })
}
