package results

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// migrate completes a stored cell, so that no other code has to know which release has written it.
func (c *Cell) migrate() {
	c.missedFault = slices.ContainsFunc(c.Warnings, func(f evidence.FailedCheck) bool { return f.Check == evidence.FaultMetCheck })
}
