package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/results"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Title returns the decision and the versions that were compared.
func (c *Comparison) Title() string {
	return c.Decision() + ": " + cmp.Or(c.Subject, c.Base+" → "+c.Head)
}

// Remarks returns a report's notes, one per line: what was left out, each untested client, package and case, and the
// libraries under each wrapper.
func (c *Comparison) Remarks() []string {
	var lines []string
	if c.Limit != nil {
		lines = append(lines, c.Limit.String())
	}
	lines = append(lines, c.leftOutLines()...)
	for _, u := range c.Untested {
		lines = append(lines, fmt.Sprintf("not tested: %v: %s", u, u.Reason))
	}
	for _, u := range c.Uncompiled {
		lines = append(lines, u.Summary()+": "+u.Reason())
	}
	for _, ch := range c.Changes {
		if ch.Kind == NotTested {
			reason := evidence.OneLine(ch.Head.Reason)
			lines = append(lines, fmt.Sprintf("not tested: %s: it fails before its fault on both sides: %s", ch.Case, reason))
		}
	}
	for _, ch := range c.Changes {
		for i, cell := range []*results.Cell{ch.Base, ch.Head} {
			if cell == nil || cell.BuiltOn == "" || cell.IsOrdinary() {
				continue
			}
			text := fmt.Sprintf("%s: %s is built on %s", []string{"base", "head"}[i], cell.Client, cell.BuiltOn)
			if !slices.Contains(lines, text) {
				lines = append(lines, text)
			}
		}
	}
	return lines
}

// Notable reports whether the change deserves a full explanation in reports.
func (ch Change) Notable() bool {
	return ch.Urgent() || ch.Flaky || ch.FailsOnBoth && !ch.headFailsAsListed()
}

// Urgent reports whether even the shortest report must explain the change.
func (ch Change) Urgent() bool {
	return ch.Kind == Regressed || ch.Kind == SeenOnce || ch.Optional || ch.Undecided()
}

// Label returns the kind to display. Unlike Kind, it shows whether a case that does not block has failed.
func (ch Change) Label() Kind {
	switch {
	case ch.lacksChecks() && slices.Contains([]Kind{Unchanged, Holds, Slower, Fixed}, ch.Kind):
		return checkSkipped
	case ch.FailsOnBoth:
		return failingOnBoth
	case ch.Flaky:
		return flaky
	case ch.Kind == Environment && ch.Base.IsNotRun() && ch.Head.Fails():
		return failingWithoutBase
	case ch.Kind == Environment:
		return inconclusive
	}
	return ch.Kind
}

// Reason explains the outcome with the head's reason, or else the base's. A side without a verdict takes precedence.
func (ch Change) Reason() string {
	loss, isLost := ch.newLoss()
	switch n := ch.heaviest(); {
	case isLost && ch.Kind != Unconfirmed && !ch.Base.IsNotRun():
		return "only the head has shown this, but too rarely to block (compare this case with -- -count=20): " + loss.example.Reason
	case ch.Label() == checkSkipped:
		return ch.describeSkips()
	case (ch.Kind == Regressed || ch.Kind == Unconfirmed || ch.Kind == SeenOnce) && n.example.Reason != "":
		return n.example.Reason
	case ch.Label() == failingWithoutBase:
		return fmt.Sprintf("it must pass, because there is nothing to compare it with (%s): %s", ch.Base.Reason, ch.Head.Reason)
	case ch.Kind == Environment && n.weight() == suspected && n.Head < n.HeadRuns:
		return "only the head fails, but too rarely to decide (compare this case with -- -count=20): " + n.example.Reason
	case ch.Kind == Environment && ch.Base.Fails() && ch.Head.Fails():
		places := cmp.Or(seq.When(ch.Head.IsOrdinary(), "lines"), "waits")
		return fmt.Sprintf("both sides fail, but in different %s; the head: %s; the base: %s", places, ch.Head.Reason, ch.Base.Reason)
	case ch.FailsOnBoth && ch.Head.EndedEarly():
		return "the remaining checks did not run: " + ch.Head.Reason
	case ch.Flaky && len(ch.Checks) == 0:
		return "one run failed before the fault"
	}
	sides := []*results.Cell{ch.Head, ch.Base}
	if ch.Kind == Environment && ch.Head.HasVerdict() {
		slices.Reverse(sides)
	}
	for _, c := range sides {
		if c == nil {
			return "it ran on one side only"
		}
		if c.Reason != "" {
			return c.Reason
		}
	}
	return "no reason was given"
}

const (
	nothingPassed = "no case passed on the head, so the comparison shows nothing"
	noFaultMet    = "the client missed the fault in every case, so its recovery was not tested"
)

// Closing returns one line that counts the changes and names the untested clients and packages.
func (c *Comparison) Closing() string {
	var counts []string
	for _, label := range labels {
		if n := seq.Count(c.Changes, func(ch Change) bool { return ch.Label() == label }); n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, label))
		}
	}
	parts := []string{cmp.Or(strings.Join(counts, ", "), "no case was run")}
	if text := c.leftOutCounts(); text != "" {
		parts = append(parts, text)
	}
	for _, u := range c.Untested {
		parts = append(parts, "not tested: "+u.String())
	}
	for _, u := range c.Uncompiled {
		parts = append(parts, u.Summary())
	}
	if !c.Blocks() {
		parts = append(parts, c.doubts()...)
	}
	if c.NothingPassed() {
		parts = append(parts, nothingPassed)
	}
	if c.noFaultMet() && !c.Blocks() {
		parts = append(parts, noFaultMet)
	}
	if len(c.Blocking) > 0 {
		parts = append(parts, "blocked by "+evidence.Plural(len(c.Blocking), "known bug")+", which -ignore can accept")
	}
	if len(c.Retracted) > 0 {
		parts = append(parts, "the head is retracted")
	}
	if c.blocksAsStrict() {
		parts = append(parts, "--strict blocks on changes, and on failures that were seen once")
	}
	if c.Limit.Missed() && !c.Blocks() {
		parts = append(parts, c.Limit.Advice())
	}
	if slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Optional }) {
		parts = append(parts, "an optional test failed once, and the time ended before that was settled: compare its case with --case")
	}
	if c.Stopped {
		parts = append(parts, "stopped at the first regression (--fail-fast)")
	}
	once := func(ch Change) bool { return ch.BaseRuns.All == 1 && ch.HeadRuns.All == 1 }
	if slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.Kind == Slower && once(ch) }) {
		parts = append(parts,
			"a single run may be slower by chance, as on a busy machine: to be sure, compare that case again with -- -count=5")
	}
	if slices.ContainsFunc(c.Changes, func(ch Change) bool { return ch.mayNotWork() && (ch.Base.Holds() || ch.Head.Holds()) }) {
		parts = append(parts, "one version failed before any fault, and the other recovered: to see whether it works with "+
			"this broker, compare that case again with -- -count=3")
	}
	return strings.Join(parts, "; ")
}

// doubts returns the parts of the closing line that name the cases with a new loss, and those with a skipped check.
func (c *Comparison) doubts() (parts []string) {
	if lost := seq.Filter(c.Changes, Change.hasNewLoss); len(lost) > 0 {
		parts = append(parts, "only the head has a loss or a phantom in "+briefNames(seq.Map(lost, Change.ShortName)))
	}
	if skipping := seq.Filter(c.Changes, func(ch Change) bool { return len(ch.SkippedChecks) > 0 }); len(skipping) > 0 {
		names := briefNames(seq.Map(skipping, Change.ShortName))
		parts = append(parts, "only the head skips a check in "+names+", which -ignore CASE can accept")
	}
	return parts
}

// DecisiveCheck returns the check and symptom that count most against head, or "" if no check failed on the head.
func (ch Change) DecisiveCheck() string {
	if n := ch.heaviest(); n.Head > 0 && n.Check != evidence.ScenarioCheck && ch.Kind != Environment {
		return n.example.String()
	}
	return ""
}

// Decisive describes the failure that is the strongest evidence of a regression, with its counts.
func (ch Change) Decisive() string {
	if n := ch.heaviest(); n.Head > 0 {
		return n.String()
	}
	return "head fails before any fault"
}
