package gate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Coverage says which of the functions that the head has changed in a module were run. It does not decide.
type Coverage struct {
	Module string `json:"module"`
	// Changed counts the changed functions, and NotRun names those that no test has entered.
	Changed int      `json:"changed"`
	NotRun  []string `json:"not_run,omitempty"`
	// Unknown says why that was not measured, or is empty.
	Unknown string `json:"unknown,omitempty"`
	// Raced reports whether tests ran under the race detector, which measures no coverage.
	Raced bool `json:"-"`
}

// coverageLine says how much of the changed code no test has reached, or returns "".
func (c *Comparison) coverageLine() string {
	var parts, counts []string
	for _, m := range c.Coverage {
		if m.Unknown != "" {
			parts = append(parts, fmt.Sprintf("it is not known which changed functions of %s were run: %s", m.Module, m.Unknown))
		} else {
			counts = append(counts, fmt.Sprintf("%d of the %d changed functions of %s", len(m.NotRun), m.Changed, m.Module))
		}
	}
	if counts != nil {
		text := "the tests never entered " + strings.Join(counts, ", and ")
		if slices.ContainsFunc(c.Coverage, func(m Coverage) bool { return m.Raced && len(m.NotRun) > 0 }) {
			text += ", not counting the tests under the race detector"
		}
		if slices.ContainsFunc(c.Changes, Change.panickedOnHead) { // A process that crashes writes no coverage.
			text += ", except perhaps in a run that panicked"
		}
		parts = slices.Insert(parts, 0, text, "a function that was entered may still have a regression")
	}
	if parts != nil && !c.own {
		parts = append(parts, "to cover the calls that you make, add your own tests (--own)")
	}
	return strings.Join(parts, "; ")
}

func (ch Change) panickedOnHead() bool {
	return slices.ContainsFunc(ch.HeadRuns.cells, func(c *results.Cell) bool { return c.ReasonKind == evidence.Panicked })
}
