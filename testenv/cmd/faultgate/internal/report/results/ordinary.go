package results

import (
	"cmp"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// An ordinary test is one that names no case. If the user's own tests run, it gets a cell too, whose verdict is the result
// of go test. Its subtests take the place of a case's checks.

// TestID identifies a test or a subtest.
type TestID struct{ Package, Test string }

// OrdinaryName returns the name of an ordinary test in results: the directory of its package in the module, and the test.
func OrdinaryName(module string, id TestID) string {
	if id.Package == module {
		return id.Test
	}
	return strings.TrimPrefix(id.Package, module+"/") + "/" + id.Test
}

// OrdinaryEntry returns the entry of an ordinary test of a module.
func OrdinaryEntry(module string, id TestID) Entry {
	name := OrdinaryName(module, id)
	return Entry{Case: name, Kind: evidence.OrdinaryTest, Package: id.Package, Tests: []string{id.Test}, AnyClient: true}
}

// IsOrdinary reports whether the entry is a test that names no case.
func (e Entry) IsOrdinary() bool { return e.Kind == evidence.OrdinaryTest }

// IsOrdinary reports whether the cell is that of a test that names no case.
func (c Cell) IsOrdinary() bool { return c.Kind == evidence.OrdinaryTest }

// HasCaseIn reports whether a test or one of its subtests has a cell.
func (r *Report) HasCaseIn(id TestID) bool {
	return slices.ContainsFunc(r.Cells, func(c Cell) bool { return c.Package == id.Package && IsWithin(c.Test, id.Test) })
}

// withoutCase returns the outermost tests that neither are nor have a case, and are not part of one.
func (c *Collector) withoutCase() (tests []TestID) {
	hasCase := map[key]bool{}
	for _, t := range c.order {
		for above := t; t.attrs["case"] != "" && above != nil; above = above.parent {
			hasCase[above.key] = true
		}
	}
	for _, t := range c.order {
		isOutermost := t.parent == nil || hasCase[t.parent.key] && t.parent.attrs["case"] == ""
		if t.name != "" && !hasCase[t.key] && isOutermost {
			tests = append(tests, TestID{t.pkg, t.name})
		}
	}
	return tests
}

func parentOf(test string) string {
	parent, _ := path.Split(test)
	return strings.TrimSuffix(parent, "/")
}

// ordinaryTestOf returns the ordinary test that t is or belongs to, or nil.
func (c *Collector) ordinaryTestOf(t *test) *test {
	for ; t != nil && c.Ordinary != nil && t.attrs["case"] == ""; t = t.parent {
		if t.name == "" || c.Ordinary(TestID{t.pkg, t.name}) == "" {
			continue
		}
		if slices.ContainsFunc(t.withSubtests(), func(sub *test) bool { return sub.attrs["case"] != "" }) {
			return nil
		}
		return t
	}
	return nil
}

func (t *test) withSubtests() []*test {
	all := []*test{t}
	for _, sub := range t.subtests {
		all = append(all, sub.withSubtests()...)
	}
	return all
}

// ordinaryCell returns the cell of an ordinary test.
func (c *Collector) ordinaryCell(t *test) Cell {
	all := t.withSubtests()
	attr := func(name string) string {
		return cmp.Or(seq.Map(all, func(sub *test) string { return sub.attrs[name] })...)
	}
	cell := Cell{
		Case: c.Ordinary(TestID{t.pkg, t.name}), Kind: evidence.OrdinaryTest, Package: t.pkg, Test: t.name,
		BuiltOn: attr("built_on"), Broker: attr("broker"), BrokerVersion: attr("broker_version"), Runtime: attr("runtime"),
		Evidence: map[string]int64{}, SpentMS: map[string]int64{},
		Artifacts: cmp.Or(seq.Map(all, func(sub *test) string { return sub.artifacts })...),
		ElapsedMS: int64(math.Round(t.elapsed * 1000)), Result: cmp.Or(t.result, cutOff),
	}
	failures := seq.Filter(all, (*test).hasOwnFailure)
	switch {
	case len(failures) > 0:
		cell.judgeFailures(failures)
	case t.result == passed:
		cell.Verdict = evidence.Recovered
		for _, sub := range seq.Filter(all, func(sub *test) bool { return sub.result == skipped }) {
			cell.Omissions = append(cell.Omissions, evidence.Omission{Check: sub.name, Reason: sub.skipReason()})
		}
	case t.result == skipped:
		cell.Verdict = evidence.NotRun
		cell.ReasonKind = evidence.Skipped
		cell.Reason = t.skipReason()
	default:
		c.inferVerdict(&cell, t)
	}
	return cell
}

// hasOwnFailure reports whether a test has failed, and not only because of its subtests.
func (t *test) hasOwnFailure() bool {
	hasFailedSubtest := slices.ContainsFunc(t.subtests, func(sub *test) bool { return sub.result == failed })
	return t.result == failed && (t.firstError != "" || t.crash != nil || !hasFailedSubtest)
}

func (t *test) skipReason() string {
	messages := seq.Filter(t.output, logged.MatchString)
	if len(messages) == 0 {
		return "the test was skipped"
	}
	return logged.ReplaceAllString(messages[len(messages)-1], "")
}

// judgeFailures records the failures of an ordinary test and of its subtests. The test has no verdict if the harness has
// reported that the environment caused all of them.
func (c *Cell) judgeFailures(failures []*test) {
	c.Result = failed
	own := seq.Filter(failures, func(t *test) bool { return evidence.Verdict(t.attrs["verdict"]) != evidence.Environment })
	if len(own) == 0 {
		c.Verdict = evidence.Environment
		c.ReasonKind = evidence.ReasonKind(failures[0].attrs["reason_kind"])
		c.Reason = failures[0].attrs["reason"]
		return
	}
	c.Verdict = evidence.NotRecovered
	c.ReasonKind = evidence.Asserted
	c.FailedAt = map[string]string{}
	var places []string
	for _, t := range own {
		c.FailedAt[t.name] = t.firstError
		places = append(places, seq.Join(" at ", seq.When(t.name != c.Test, t.name), t.firstError))
	}
	c.Reason = strings.Join(places[:min(len(places), maxNamedFailures)], ", ")
	if more := len(places) - maxNamedFailures; more > 0 {
		c.Reason += ", and " + evidence.Plural(more, "more subtest")
	}
	c.Reason = cmp.Or(c.Reason, "the test failed")
	c.Output = own[0].errorOutput()
	if t := seq.Find(own, func(t *test) bool { return t.crash != nil }); t != nil {
		t.crash.judge(c, t.tail())
	}
}

// maxNamedFailures limits the subtests that the reason of a failure names.
const maxNamedFailures = 3

// addError keeps a line of a test's errors, which the lines that it logs later would push out of its output.
func (t *test) addError(line string) {
	if len(t.errors) == 0 {
		t.firstError = strings.Trim(logged.FindString(line), " \t:")
	}
	if len(t.errors) < tailLines {
		t.errors = append(t.errors, line)
	}
}

// errorOutput returns a test's errors, or its last lines if it has failed without any.
func (t *test) errorOutput() string {
	if len(t.errors) == 0 {
		return ownOutput(t.race.before(t.output))
	}
	return strings.TrimSpace(strings.Join(t.race.before(t.errors), "\n"))
}

// ordinaryChecks returns the failures of an ordinary test as checks: one for the whole test, and one for each subtest. The
// first is needed because the names of subtests may differ from run to run.
func (c *Cell) ordinaryChecks() []evidence.FailedCheck {
	if !c.Fails() {
		return nil
	}
	names := seq.Set([]string{c.Test}, slices.Collect(maps.Keys(c.FailedAt)))
	return seq.Map(names, func(name string) evidence.FailedCheck {
		return evidence.FailedCheck{Check: name, Symptom: evidence.Violation, Reason: c.Reason}
	})
}
