package results

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A test binary prints its events into the same stream as the output of its tests. go test can therefore miss an event,
// and take output for one. This file corrects both mistakes.

const (
	// frameMark begins each line that is an event.
	frameMark = "\x16"
	// frameType is the OutputType of such a line.
	frameType = "frame"
	// maxFrameBytes is the length of the longest line that go test takes for an event.
	maxFrameBytes = 4096
)

// resultLine matches a test's result line, and captures the result, the name and the seconds.
var resultLine = regexp.MustCompile(`^\s*--- (PASS|FAIL|SKIP): (\S+) \(([0-9.]+)s\)$`)

// ParseFrame returns the event that a test binary has printed as this line, after the mark. For the binary's final PASS or
// FAIL, it is the output of the package.
func ParseFrame(line string) (e Event, isFrame bool) {
	line = strings.TrimSuffix(line, "\n")
	if line == "PASS" || line == "FAIL" {
		return Event{Action: "output", Output: line + "\n", OutputType: frameType}, true
	}
	if m := resultLine.FindStringSubmatch(line); m != nil {
		elapsed, _ := strconv.ParseFloat(m[3], 64)
		return Event{Action: strings.ToLower(m[1]), Test: m[2], Elapsed: elapsed}, true
	}
	rest, isStep := strings.CutPrefix(line, "=== ")
	action, rest, _ := strings.Cut(rest, " ")
	e.Action = strings.ToLower(action)
	e.Test, rest, _ = strings.Cut(strings.TrimLeft(rest, " "), " ")
	switch action {
	case "ATTR":
		e.Key, e.Value, _ = strings.Cut(rest, " ")
	case "ARTIFACTS":
		e.Path = rest
	case "RUN", "PAUSE", "CONT", "NAME":
	default:
		return Event{}, false
	}
	return e, isStep
}

// recoverFrame accepts an event that go test has passed on as output. That happens after output without a final newline,
// if it ends with an escape character or fills go test's buffer exactly.
func (c *Collector) recoverFrame(p *test, output Event) {
	text := p.missedFrame + output.Output
	p.missedFrame = ""
	mark := strings.LastIndex(text, frameMark)
	isLogged := strings.HasPrefix(text, "    ") // Package testing has escaped the marks in such a line.
	if mark < 0 || isLogged || output.OutputType == frameType || len(text)-mark > maxFrameBytes {
		return
	}
	if !strings.HasSuffix(text, "\n") {
		p.missedFrame = text[mark:]
		return
	}
	line := text[mark+len(frameMark):]
	e, isFrame := ParseFrame(line)
	if !isFrame {
		return
	}
	e.Package = p.pkg
	if e.Action != "output" {
		c.accept(Event{Action: "output", Package: p.pkg, Test: e.Test, Output: line, OutputType: frameType})
	}
	c.accept(e)
}

// isImitation reports whether an event names a test that its package does not have.
func (c *Collector) isImitation(e Event) bool {
	topLevel, _, _ := strings.Cut(e.Test, "/")
	return topLevel != "" && c.Exists != nil && !c.Exists(TestID{e.Package, topLevel})
}

// dropImitatedFailures forgets the failed tests of a process that has printed PASS and exited with the code 0.
func (c *Collector) dropImitatedFailures(p *test) {
	for _, t := range c.testsOf(p) {
		if t.result != failed {
			continue
		}
		isThis := func(other *test) bool { return other == t }
		c.order = slices.DeleteFunc(c.order, isThis)
		if t.parent != nil {
			t.parent.subtests = slices.DeleteFunc(t.parent.subtests, isThis)
		}
	}
}
