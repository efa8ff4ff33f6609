package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/ignore"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Gap says why a comparison has left out a case.
type Gap string

// The gaps. The head itself causes the first three.
const (
	Removed         Gap = "removed"
	Skipped         Gap = "skipped"
	ListedAsFailing Gap = "listed as failing"
	// NotCompared is a case that fails on the head, and lacks the runs that would show whether it has regressed.
	NotCompared Gap = "not compared"
	// ListedForBoth is a case that fails on the head in a way that both sides list.
	ListedForBoth Gap = "listed for both sides"
	NotFinished   Gap = "not finished"
	NotCompiled   Gap = "not compiled"
	NotSelected   Gap = "not selected"
	// SkippedByBase is a case that the base skips, and that does not pass on the head.
	SkippedByBase Gap = "skipped by the base"
)

// gaps lists the gaps in the order in which reports show them.
var gaps = []Gap{
	Removed, Skipped, ListedAsFailing, NotCompared, ListedForBoth, NotFinished, NotCompiled, NotSelected, SkippedByBase,
}

var gapReasons = map[Gap]string{
	Removed:         "the head has deleted it, or skips it before it names itself",
	Skipped:         "the head skips it",
	ListedAsFailing: "the head accepts its failure as an open bug",
	NotCompared:     "it fails on the head, and the runs ended before it was compared with the base",
	ListedForBoth:   "it fails on the head in a way that the base lists too, so it was not compared",
	NotFinished:     "the comparison ended before the head had a result",
	NotCompiled:     "its package does not compile on the head",
	NotSelected:     "a flag excludes it, or it does not apply to this change",
	SkippedByBase:   "the base skips it, and the head skips it too or fails as listed",
}

// isByHead reports whether the head has given up the case, by removing it, skipping it or listing it as failing. That
// is allowed only if the change touches nothing but tests, or if --ignore accepts it.
func (o Gap) isByHead() bool { return o == Removed || o == Skipped || o == ListedAsFailing }

// LeftOut is a case of the base that has neither passed on the head nor failed alike on both sides.
type LeftOut struct {
	Case string `json:"case"`
	// Test is empty if the whole case is left out.
	Test   string `json:"test,omitempty"`
	Why    Gap    `json:"why"`
	Reason string `json:"reason"`
	// Ordinary means that Case names an ordinary test.
	Ordinary bool `json:"ordinary,omitempty"`
	// Required means that the decision cannot be "allow" without the case.
	Required bool `json:"required,omitempty"`
	// Ignored means that --ignore has accepted the gap.
	Ignored bool `json:"ignored,omitempty"`
}

// Name returns the name of the case, followed by the test if only one of its tests is left out.
func (o LeftOut) Name() string { return o.Case + seq.When(o.Test != "", " ("+o.Test+")") }

// maxNamed limits the cases that a line names.
const maxNamed = 12

// DescribeRemoved returns a sentence about cases that the head has removed.
func DescribeRemoved(cases []string) string { return Removed.describe(cases) }

// RenameAdvice returns the sentence that says how a renamed test keeps the name of its case.
func RenameAdvice(former string) string {
	return fmt.Sprintf("If you have renamed a test, set its Case.Name to the former name, as in Name: %q.", former)
}

func (o Gap) describe(names []string) string {
	return fmt.Sprintf("%s: %s: %s", o, strings.Join(names, ", "), gapReasons[o])
}

// DescribeLeftOut returns a sentence about cases that are left out for the same reason. If the head has given them up,
// they must also have the same consequence.
func DescribeLeftOut(group ...LeftOut) string {
	names := seq.Map(group, LeftOut.Name)
	if more := len(names) - maxNamed; more > 1 {
		names = append(names[:maxNamed], fmt.Sprintf("and %d more, which --json names", more))
	}
	first := group[0]
	text := first.Why.describe(names)
	switch {
	case !first.Why.isByHead():
		return text
	case first.Ignored:
		return text + ", which --ignore accepts"
	case !first.Required:
		return text + seq.When(first.Why == Removed, ", which a change of tests alone may do")
	}
	cases := seq.Distinct(seq.Map(group, func(o LeftOut) string { return o.Case }))
	isNamedCase := func(o LeftOut) bool { return o.Why == Removed && o.Test == "" && !o.Ordinary }
	advice := "\nThe change also has code or versions. Undo that edit, or merge it first in a change of tests alone."
	if whole := seq.Find(group, isNamedCase); whole.Case != "" {
		advice = "\n" + RenameAdvice(whole.Case) + advice
	}
	return text + advice + seq.When(len(cases) <= maxNamed, "\nTo accept it here, add "+ignore.Flag(strings.Join(cases, ",")))
}

// leftOutLines returns the remarks on the cases that are left out.
func (c *Comparison) leftOutLines() []string {
	groups := seq.Group(c.LeftOut, func(o LeftOut) LeftOut {
		if !o.Why.isByHead() {
			return LeftOut{Why: o.Why}
		}
		return LeftOut{Why: o.Why, Required: o.Required, Ignored: o.Ignored}
	})
	return seq.Map(groups, func(group []LeftOut) string { return DescribeLeftOut(group...) })
}

// leftOutCounts returns the part of the closing line that counts the gaps, or "" if there are none. It names the
// cases that the head may not give up.
func (c *Comparison) leftOutCounts() string {
	var counts []string
	for _, group := range seq.Group(c.LeftOut, func(o LeftOut) Gap { return o.Why }) {
		if group[0].Why == SkippedByBase {
			continue // The line already counts these cases, as not run or as known failures.
		}
		count := fmt.Sprintf("%d %s", len(group), group[0].Why)
		if refused := seq.Filter(group, func(o LeftOut) bool { return o.Required && o.Why.isByHead() }); len(refused) > 0 {
			count += " (" + briefNames(seq.Map(refused, func(o LeftOut) string { return o.Case })) + ")"
		}
		counts = append(counts, count)
	}
	return seq.When(counts != nil, "left out: "+strings.Join(counts, ", "))
}

// briefNames names the first few cases, and counts the others.
func briefNames(all []string) string {
	const shown = 3
	cases := seq.Distinct(all)
	if more := len(cases) - shown; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(cases[:shown], ", "), more)
	}
	return strings.Join(cases, ", ")
}

func (c *Comparison) sortLeftOut() {
	slices.SortStableFunc(c.LeftOut, func(a, b LeftOut) int {
		return cmp.Compare(slices.Index(gaps, a.Why), slices.Index(gaps, b.Why))
	})
}

// lacksRequiredCase reports whether a case is left out that the decision "allow" needs.
func (c *Comparison) lacksRequiredCase() bool {
	return slices.ContainsFunc(c.LeftOut, func(o LeftOut) bool { return o.Required })
}

// leftOutBesidesStages names what is left out, although neither the stages of a time limit nor c.LeftOut count it.
// isPartial means that the notes name something as not tested.
func (c *Comparison) leftOutBesidesStages(isPartial bool) []string {
	hasUntested := len(c.Untested)+len(c.Uncompiled) > 0 || c.has(NotTested)
	if isPartial || hasUntested || c.has(NotRun) && len(c.LeftOut) == 0 {
		return []string{"what is reported as not run or not tested"}
	}
	return nil
}
