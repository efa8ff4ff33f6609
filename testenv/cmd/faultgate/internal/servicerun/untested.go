package servicerun

import (
	"fmt"
	"slices"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/results"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
)

// Untested returns a line for each thing that the claims of a report could not test.
func Untested(report *results.Report) (lines []string) {
	has := func(count string) bool {
		return slices.ContainsFunc(report.Cells, func(c results.Cell) bool { return c.Evidence[count] > 0 })
	}
	if has(evidence.OnlyVerified) {
		lines = append(lines, "not tested: loss, duplicates and order by ID, since the service merges or drops messages; only -verify has decided")
	}
	if has(evidence.VerifyIgnoresLoss) {
		lines = append(lines, "not tested: lost state, since -verify also passes for messages that were never sent; check its exit status")
	}
	for _, c := range report.Cells {
		if c.Evidence[evidence.StillRetrying] == 0 {
			continue
		}
		advice := "if its retries have a limit, set -outage above it"
		if seconds := c.Evidence[evidence.OutageNeeded]; seconds > 0 {
			advice = fmt.Sprintf("-outage %ds outlasts its library's default", seconds)
		}
		lines = append(lines, fmt.Sprintf("not tested: a dropped write, since the service was still retrying when %s ended; %s", c.ClaimID, advice))
	}
	return lines
}
