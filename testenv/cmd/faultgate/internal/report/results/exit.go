package results

import (
	"regexp"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// A test process can end without the report of a crash: by log.Fatal, os.Exit or a signal. Such an exit counts like a crash.

var (
	// signalLine matches how the go command reports a signal. The process's last output may precede that in the line.
	signalLine = regexp.MustCompile(`signal: [a-zA-Z0-9/ ]+(\(core dumped\))?$`)
	// byGoTest matches the lines with which the go command reports that it could not start a process, or has killed it.
	byGoTest = regexp.MustCompile(`^(fork/exec |\*\*\* Test killed)`)
)

// maxQuotedBytes limits the last line of a process in the reason of a failure.
const maxQuotedBytes = 200

// End records that go test has ended without being interrupted. It fails the tests that have ended their process.
func (c *Collector) End() {
	for _, p := range seq.Filter(c.order, func(t *test) bool { return t.name == "" && !t.hasEnded }) {
		p.hasEnded = true
		if p.isUnfinished() {
			// The process has exited with the code 0, and go test has assigned that result to the latest test.
			p.result = passed
			for _, t := range c.testsOf(p) {
				t.result = t.printedResult
			}
		}
		switch {
		case p.result == passed && p.summary == "PASS":
			c.dropImitatedFailures(p)
		case c.hasUnexplainedExit(p):
			c.blameExit(p)
		}
	}
}

// testsOf returns the tests of a package's latest process.
func (c *Collector) testsOf(p *test) []*test {
	return seq.Filter(c.order[slices.Index(c.order, p)+1:], func(t *test) bool { return t.pkg == p.pkg })
}

// hasUnexplainedExit reports whether a package's process has ended early or has failed, and no test is blamed for that yet.
func (c *Collector) hasUnexplainedExit(p *test) bool {
	switch {
	case p.result == skipped, p.failedBuild != "", p.refused != "", p.wasStoppedByGoTest():
		return false
	case p.summary == "":
		return p.crash == nil || len(p.crash.suspects) == 0
	}
	return p.result == failed && !slices.ContainsFunc(c.testsOf(p), func(t *test) bool { return t.result == failed })
}

// wasStoppedByGoTest reports whether a package's process has exceeded its time limit, or has never started.
func (t *test) wasStoppedByGoTest() bool {
	return t.crash != nil && strings.HasPrefix(t.crash.lines[0], timedOut) || byGoTest.MatchString(t.lastLine)
}

// blameExit counts the end of a process against its running tests, or against the whole package if none is running.
func (c *Collector) blameExit(p *test) {
	signal := signalLine.FindString(p.lastLine)
	if p.crash == nil || p.result == passed || signal != "" {
		what := "exited"
		if signal != "" {
			what = "ended with " + signal
		} else if p.lastLine != "" {
			what += " after " + strings.TrimSpace(evidence.Shorten(evidence.OneLine(p.lastLine), maxQuotedBytes, 0))
		}
		p.crash = &crash{lines: []string{what}, pkg: p.pkg, isExit: true}
	}
	c.blame(p)
	p.crash.isOutsideTests = len(p.crash.suspects) == 0
}

// noteLine keeps what a line of output says about the process of a package.
func (t *test) noteLine(from *test, line string, isFrame bool) {
	switch {
	case strings.HasPrefix(line, "FAIL\t"+t.pkg), strings.HasPrefix(line, "ok  \t"+t.pkg), strings.TrimSpace(line) == "":
		// The go command prints the first two after the process has ended.
	case from == t && (line == "PASS" || line == "FAIL"):
		t.summary = line
		t.lastLine = ""
	case isFrame:
		t.summary = "" // The process continues, so an earlier summary or usage was only output.
		t.refused = ""
		t.lastLine = ""
	default:
		t.lastLine = line
	}
}

// culprit is a failure that is outside any cell, and that has kept tests from their results.
type culprit struct {
	Failure
	// crash is nil if a test has failed an assertion.
	crash *crash
}

// FailUnreached fails the cells that a failure outside any cell has kept from a result. For a test that fails before it names
// its case, those are its listed cases. For an initializer or a TestMain that ends the process, they are the package's tests
// without a result, and its ordinary tests that have passed. The report then has the failure only in those cells.
func (r *Report) FailUnreached() {
	for _, by := range r.culprits {
		isBlamed := false
		for i := range r.Cells {
			if cell := &r.Cells[i]; by.affects(cell) {
				by.judge(cell)
				isBlamed = true
			}
		}
		isShown := func(f Failure) bool { return isBlamed && f.Package == by.Package && f.Test == by.Test }
		r.Failures = slices.DeleteFunc(r.Failures, isShown)
		r.Environment = slices.DeleteFunc(r.Environment, isShown)
	}
}

func (by culprit) affects(cell *Cell) bool {
	isUnreached := cell.Result == cutOff
	if by.Test == "" {
		return cell.Package == by.Package && (isUnreached || cell.IsOrdinary() && cell.Holds())
	}
	return cell.Package == by.Package && isUnreached && IsWithin(cell.Test, by.Test)
}

func (by culprit) judge(cell *Cell) {
	cell.Result = failed
	if by.crash != nil {
		by.crash.judge(cell, by.Output)
		return
	}
	cell.Verdict = evidence.NotRecovered
	cell.AtFault = evidence.Unknown
	cell.ReasonKind = evidence.Asserted
	cell.Reason = "the test failed before it named its case"
	cell.Output = ownOutput(strings.Split(by.Output, "\n"))
}

// IsWithin reports whether a test is another one, or one of its subtests.
func IsWithin(test, other string) bool { return strings.HasPrefix(test+"/", other+"/") }
