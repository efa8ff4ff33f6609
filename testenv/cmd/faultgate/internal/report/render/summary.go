package render

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/audit/ignore"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/gate"
	"github.com/brokerfault/brokerfault/testenv/cmd/faultgate/internal/report/escape"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Section is a list in the result of a comparison.
type Section struct {
	Heading string
	Lines   []string
	// shown is the number of lines that a terminal or a pull request shows. The other lines are only counted.
	shown int
}

// ChangesHeading is the heading of the differences that are not regressions.
const ChangesHeading = "what changes for you"

// Sections returns a comparison's non-empty lists: retractions and known bugs, fixed cases, behavior changes, and
// what the head's cases did not check.
func Sections(c *gate.Comparison) []Section {
	return slices.Concat(knownSections(c.Known), changeSections(c), headOmissionSections(c))
}

func knownSections(k gate.Known) []Section {
	others := seq.Filter(k.Adds, func(b gate.KnownBug) bool { return !slices.Contains(k.Blocking, b) })
	return slices.DeleteFunc([]Section{
		{"retracted by the author", seq.Map(k.Retracted, gate.Retraction.String), len(k.Retracted)},
		{"known bugs that block this", seq.Map(k.Blocking, gate.KnownBug.WithFlag), len(k.Blocking)},
		{seq.When(len(k.Blocking) > 0, "other ") + "known bugs that this adds", seq.Map(others, gate.KnownBug.String), 4},
		{"known bugs of the head that the base may have too", seq.Map(k.MayAdd, gate.KnownBug.String), 2},
		{"known bugs that this fixes", seq.Map(k.Fixes, gate.KnownBug.String), 2},
		ignoredSection(k.Ignored),
	}, func(s Section) bool { return len(s.Lines) == 0 })
}

// IgnoredLines returns a line for each value of --ignore, with what it has hidden.
func IgnoredLines(l ignore.List) []string { return seq.Map(l, ignore.Value.String) }

func ignoredSection(l ignore.List) Section {
	lines := seq.Map(IgnoredLines(l), func(text string) string { return evidence.Wrap(text, Limit(0)-len("  - "), "") })
	return Section{"what each -ignore has hidden", lines, len(l)}
}

// IgnoredText lists what each value of --ignore has hidden, for a result without any case. It returns "" if l is empty.
func IgnoredText(l ignore.List) string {
	return seq.When(len(l) > 0, sectionsText([]Section{ignoredSection(l)}))
}

// IgnoredMarkdown is like [IgnoredText], in Markdown.
func IgnoredMarkdown(l ignore.List) string {
	return seq.When(len(l) > 0, "\n"+sectionsMarkdown([]Section{ignoredSection(l)}))
}

func changeSections(c *gate.Comparison) []Section {
	changes := seq.Filter(c.Changes, func(ch gate.Change) bool { return ch.Kind == gate.Fixed })
	fixed := seq.Distinct(seq.Map(changes, gate.Change.ShortName))
	lines := seq.Map(c.Differences, gate.Difference.String)
	if slices.ContainsFunc(c.Differences, func(d gate.Difference) bool { return d.Client != c.Differences[0].Client }) {
		for i, d := range c.Differences {
			lines[i] = evidence.LibraryName(d.Client) + ": " + lines[i]
		}
	}
	all := []Section{{"cases that this fixes", fixed, len(fixed)}, {ChangesHeading, lines, 12}}
	return slices.DeleteFunc(all, func(s Section) bool { return len(s.Lines) == 0 })
}

// KnownText announces what is known about an upgrade before any test runs: each retraction, because it blocks, and
// the number of known bugs, which the result lists.
func KnownText(k gate.Known) (text string) {
	for _, r := range k.Retracted {
		text += line("retracted by the author: %v", r)
	}
	if len(k.Adds)+len(k.Fixes) > 0 {
		text += line("known bugs: this adds %d and fixes %d", len(k.Adds), len(k.Fixes))
	}
	return text
}

// first returns the first n lines and a line that counts the rest. It returns all lines if only one would be hidden.
func first(lines []string, n int) []string {
	if len(lines) <= n+1 {
		return lines
	}
	return append(lines[:n:n], fmt.Sprintf("and %d more; --html and --json have all", len(lines)-n))
}

func sectionsText(sections []Section) string {
	var b strings.Builder
	for _, s := range sections {
		b.WriteString(s.Heading + ":\n")
		for _, text := range first(s.Lines, s.shown) {
			b.WriteString(line("  - %s", text))
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func sectionsMarkdown(sections []Section) string {
	var b strings.Builder
	for _, s := range sections {
		b.WriteString("#### " + escape.Markdown(s.Heading) + "\n\n")
		for _, text := range first(s.Lines, s.shown) {
			b.WriteString(item("%s", text))
		}
		b.WriteByte('\n')
	}
	return b.String()
}

const (
	// maxRows limits the cases that a comparison lists individually.
	maxRows = 12
	// maxExplained limits the causes that a comparison with more than maxRows cases explains in full.
	maxExplained = 2
	// maxNamed limits the further causes that it names.
	maxNamed = 4
)

// isLarge reports whether a row for each case would not fit a screen.
func isLarge(c *gate.Comparison) bool {
	return len(slices.DeleteFunc(slices.Clone(c.Changes), func(ch gate.Change) bool { return ch.Trial() != "" })) > maxRows
}

// digest returns the failures to explain and the notes, for a terminal or a pull request. For a large comparison, it
// omits the unaffected cases, which the closing line counts.
func digest(c *gate.Comparison) (explained []Failure, notes []string) {
	all := ChangeFailures(c)
	if !isLarge(c) {
		return all, Notes(c)
	}
	var named []string
	for _, f := range all {
		if len(explained) < maxExplained && (f.Change.Urgent() || c.NothingPassed()) {
			explained = append(explained, f)
		} else if f.Change.Urgent() || f.Change.FailsOnBoth {
			named = append(named, f.Name+": "+f.Headline)
		}
	}
	return explained, append(first(named, maxNamed), c.Remarks()...)
}
