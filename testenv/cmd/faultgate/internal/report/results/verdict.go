package results

import (
	"cmp"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// inferVerdict derives the verdict of a test that reported none from its go test result.
func (c *Collector) inferVerdict(cell *Cell, t *test) {
	cell.ReasonKind = evidence.NoVerdict
	switch {
	case t.result == skipped:
		cell.Verdict = evidence.NotRun
		cell.ReasonKind = evidence.Skipped
		cell.Reason = "the test was skipped"
	case t.result == passed:
		cell.Verdict = evidence.Environment
		cell.Reason = "the test passed without a verdict"
	case t.isUnfinished():
		cell.Verdict = evidence.Environment
		cell.Reason = "the run was cut off: " + cmp.Or(c.exitCause(t), "the stream ended")
	case t.result == failed && strings.HasPrefix(t.exitLine, timedOut):
		cell.Verdict = evidence.Environment
		cell.Reason = "the run was cut off: " + t.exitLine
	default:
		cell.Verdict = evidence.NotRecovered
		cell.AtFault = evidence.Unknown
		cell.Reason = "the test failed without a verdict"
	}
}

// exitCause returns the line that explains why the test's process exited early. go test may assign a panic to any test of
// the package.
func (c *Collector) exitCause(t *test) string {
	if t.exitLine != "" {
		return t.exitLine
	}
	for _, other := range c.order {
		if other.pkg == t.pkg && other.exitLine != "" {
			return other.exitLine
		}
	}
	return ""
}
