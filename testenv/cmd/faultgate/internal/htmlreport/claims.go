package htmlreport

import (
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/render"
)

// claimGrid is a gate's claim grid with the cells that its verdicts lead to.
type claimGrid struct {
	render.ClaimGrid
	Rows []claimRow
}

type claimRow struct {
	render.ClaimRow
	Cells [][]*cell
}

func claimGrids(r *gate.Report, cells []*cell) []claimGrid {
	var all []claimGrid
	for _, g := range render.ClaimGrids(r) {
		grid := claimGrid{ClaimGrid: g}
		for _, claim := range g.Claims {
			row := claimRow{ClaimRow: claim}
			for _, indexes := range claim.Cells {
				var of []*cell
				for _, n := range indexes {
					of = append(of, cells[n])
				}
				row.Cells = append(row.Cells, of)
			}
			grid.Rows = append(grid.Rows, row)
		}
		all = append(all, grid)
	}
	return all
}

// Survival is how the cell looks among other clients: a claim that does not hold is a failure there,
// also where it is listed as one.
func (c *cell) Survival() Mood {
	switch {
	case c.Accepted():
		return Mood{bad, "✗", "not recovered"}
	case c.Mood.Class == bad:
		return Mood{bad, "✗", string(c.Verdict)}
	}
	return c.Mood
}
