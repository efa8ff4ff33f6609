package gate

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// reviseSide makes the side of a regressed or fixed case agree with the comparison, if base and head differ only in the
// release of the broker or of the client. The results do not show whether the user's own code differs too.
func (ch *Change) reviseSide(p Policy) {
	if p.Own || p.Forked || ch.Kind != Regressed && ch.Kind != Fixed {
		return
	}
	runs := slices.Concat(ch.BaseRuns.cells, ch.HeadRuns.cells)
	compared := results.Report{Cells: seq.Map(runs, func(c *results.Cell) results.Cell { return *c })}
	compared.CompareReleases()
	for i, run := range runs {
		isShown := run == ch.Base || run == ch.Head
		if isShown && compared.Cells[i].AtFault != run.AtFault {
			*run = compared.Cells[i]
		}
	}
}
