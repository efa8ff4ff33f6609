package results

import (
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Absent returns the report of a base that has none of this report's cases, or not their client.
func (r *Report) Absent() *Report {
	base := NewReport()
	for _, c := range r.Cells {
		e := Entry{Case: c.Case, Kind: c.Kind, Claim: c.Claim, Package: c.Package, Client: c.Client, Broker: c.Broker, ClaimID: c.ClaimID, Subject: c.Subject}
		cell := e.cellWithoutVerdict(c.Test, "the base does not have this case or its client, or cannot compile it")
		cell.Verdict, cell.ReasonKind, cell.Result, cell.absent = evidence.NotRun, evidence.Skipped, skipped, true
		base.Cells = append(base.Cells, cell)
	}
	return base
}

// IsAbsent reports whether the cell stands for a case that the base lacks.
func (c Cell) IsAbsent() bool { return c.absent }
