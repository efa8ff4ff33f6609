package results

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// The results of go test, and cutOff for a test without a result.
const (
	passed  = "pass"
	failed  = "fail"
	skipped = "skip"
	cutOff  = "cut off"
)

const tailLines = 40

type key struct{ pkg, name string }

// test is a test, or a package if the name in its key is empty.
type test struct {
	key
	parent   *test
	subtests []*test
	// errors are the first lines that t.Error and t.Fatal have printed. firstError is the file and the line of the first call.
	errors     []string
	firstError string

	result        string
	printedResult string // the result in the test's result line, which precedes the event
	elapsed       float64
	attrs         map[string]string
	traits        []string // the values of the traits attribute, the only one that may repeat
	artifacts     string
	output        []string
	exitLine      string // the first line that says why the process exited early, such as a panic or a signal
	refused       string // the line before the usage that package flag prints
	failedBuild   string
	paused        bool
	announced     bool // Finished was already called
	race          firstRace
	// crash is the crash that a test caused. For a package, it holds output that may be a crash report.
	crash *crash
	process
}

// process is what a package's record knows about its test process.
type process struct {
	// lastFailed is the latest test to fail, not counting its parents.
	lastFailed *test
	// summary is the final PASS or FAIL of the test binary, or empty.
	summary string
	// lastLine is the last line of output since the latest event.
	lastLine string
	// missedFrame is the beginning of a line that may be an event (see [Collector.recoverFrame]).
	missedFrame string
	// hasEnded reports whether [Collector.End] has judged the exit.
	hasEnded bool
}

// isUnfinished reports whether go test has not reported a result for the test or package.
func (t *test) isUnfinished() bool { return t.result == "" }

// Collector parses a go test -json stream. The zero value is ready to use. Write and Report must not be called
// concurrently.
type Collector struct {
	// Finished, if set, is called for each test that ends, each package that does not build, each test that waits
	// for other tests to start their brokers, and each case that continues after a failed check.
	Finished func(Progress)
	// Echo, if set, receives the output of the tests.
	Echo func(line string)
	// Ordinary, if set, returns the name of the cell that a test gets if it has no case, or "" if it gets none.
	Ordinary func(TestID) string
	// Exists, if set, reports whether a package has a top-level test. The events of other tests are only output.
	Exists func(TestID) bool

	began  time.Time     // the zero value until the first Begin
	built  time.Duration // from began to the first test
	rest   []byte
	tests  map[key]*test
	order  []*test
	builds map[string][]string
	stray  []string

	crashes []*crash
}

// Silent reports whether the stream was empty.
func (c *Collector) Silent() bool {
	return len(c.order) == 0 && len(c.stray) == 0 && len(c.builds) == 0
}

// Begin records that go test starts now. The time until the first test runs counts as build time.
func (c *Collector) Begin() { c.began = time.Now() }

// BuildTime returns the time from Begin until the first test ran.
func (c *Collector) BuildTime() time.Duration { return c.built }

// Progress reports the end of a test, or an event in a test that is still running. The comments of the fields describe
// these events.
type Progress struct {
	Package, Test, Result string
	Elapsed               float64
	// WaitsFor is set if the test is still running. Case is then the name of its case, if it has one.
	WaitsFor, Case string
	// Trials is set if the test is a sweep that is about to run this many more trials.
	Trials int
	// Cell is nil if the test has none. If it is [Unfinished], the case is still running, and will be reported again.
	Cell *Cell
	// BuiltOn has the versions of the clients that a wrapper is built on: "sarama v1.61.1".
	BuiltOn string
	// MustFail is set if the case runs as a control, which works if the case fails.
	MustFail bool
}

// Write accepts any part of the stream. It never fails.
func (c *Collector) Write(p []byte) (int, error) {
	c.rest = append(c.rest, p...)
	for {
		line, rest, found := bytes.Cut(c.rest, []byte("\n"))
		if !found {
			return len(p), nil
		}
		c.line(line)
		c.rest = rest
	}
}

func (c *Collector) line(line []byte) {
	var e Event
	if len(bytes.TrimSpace(line)) == 0 {
		return
	}
	if err := json.Unmarshal(line, &e); err != nil || e.Action == "" {
		c.stray = append(c.stray, string(line))
		return
	}
	if e.Package == "" {
		if e.Action == "build-output" {
			if c.builds == nil {
				c.builds = map[string][]string{}
			}
			c.builds[e.ImportPath] = append(c.builds[e.ImportPath], strings.TrimRight(e.Output, "\n"))
		}
		return
	}
	c.accept(e)
}

// accept applies an event of a package or of one of its tests.
func (c *Collector) accept(e Event) {
	if c.isImitation(e) {
		if e.Action != "output" {
			return
		}
		e = Event{Action: "output", Package: e.Package, Output: e.Output}
	}
	t := c.test(key{e.Package, e.Test})
	c.event(t, e)
	if p := c.tests[key{pkg: e.Package}]; p != nil && e.Action == "output" {
		p.noteLine(t, strings.TrimRight(e.Output, "\n"), e.OutputType == frameType)
		c.recoverFrame(p, e)
	}
}

func (c *Collector) test(k key) *test {
	if t, is := c.tests[k]; is {
		return t
	}
	if c.tests == nil {
		c.tests = map[key]*test{}
	}
	t := &test{key: k, attrs: map[string]string{}}
	for name := parentOf(k.name); name != "" && t.parent == nil; name = parentOf(name) { // A name may have slashes of its own.
		t.parent = c.tests[key{k.pkg, name}]
	}
	if t.parent != nil {
		t.parent.subtests = append(t.parent.subtests, t)
	}
	c.tests[k] = t
	c.order = append(c.order, t)
	return t
}

func (c *Collector) event(t *test, e Event) {
	switch e.Action {
	case "run":
		if t.result != "" { // With -count, the test runs again and needs a new record.
			delete(c.tests, t.key)
			c.test(t.key)
		}
		if c.built == 0 && !c.began.IsZero() {
			c.built = time.Since(c.began)
		}
	case "attr":
		t.setAttr(e.Key, e.Value)
		if e.Key == "waits_for" && c.Finished != nil {
			c.Finished(Progress{Package: t.pkg, Test: t.name, Case: t.attrs["case"], WaitsFor: e.Value})
		}
		if of, _, _ := evidence.Continues(e.Key, e.Value); of == evidence.SoFarAttr {
			c.reportSoFar(t)
		}
		if e.Key == "trials" && c.Finished != nil {
			if n, _ := strconv.Atoi(e.Value); n > 0 {
				c.Finished(Progress{Package: t.pkg, Test: t.name, Trials: n})
			}
		}
	case "artifacts":
		t.artifacts = e.Path
	case "output":
		line := strings.TrimRight(e.Output, "\n")
		if c.Echo != nil && !strings.HasPrefix(line, "=== ATTR") {
			c.Echo(line)
		}
		c.watch(t, line, strings.HasSuffix(e.Output, "\n"))
		t.addOutput(line)
		if strings.HasPrefix(e.OutputType, "error") {
			t.addError(line)
		}
		if e.OutputType == frameType {
			c.readFrame(t, line)
		}
	case "pause", "cont":
		t.paused = e.Action == "pause"
	case passed, failed, skipped:
		t.result = e.Action
		t.elapsed = e.Elapsed
		t.failedBuild = e.FailedBuild
		if t.failedBuild == "" && t.name == "" {
			c.attribute(t)
			return
		}
		if p := c.tests[key{pkg: t.pkg}]; p != nil && t.result == failed {
			isOwnFailure := t.attrs["case"] != "" || !c.hasFailedSubtest(t.key)
			if isOwnFailure {
				p.lastFailed = t
			}
		}
		c.finish(t)
	}
}

func (t *test) setAttr(key, value string) {
	switch of, part, continues := evidence.Continues(key, value); {
	case key == evidence.TraitsAttr:
		t.traits = append(t.traits, value)
	case key == evidence.KindAttr:
		t.attrs[key] = cmp.Or(t.attrs[key], value)
	case !continues:
		t.attrs[key] = value
	case of == evidence.TraitsAttr && len(t.traits) > 0:
		t.traits[len(t.traits)-1] += part
	default:
		t.attrs[of] += part
	}
}

// readFrame notes a test's result line, and reports a case immediately. test2json holds the event back until the package
// prints something else, which can take minutes.
func (c *Collector) readFrame(t *test, line string) {
	e, _ := ParseFrame(line)
	isResult := e.Test == t.name && slices.Contains([]string{passed, failed, skipped}, e.Action)
	c.dropImitatedCrash(t, isResult)
	if !isResult {
		return
	}
	t.printedResult = e.Action
	if t.attrs["case"] != "" && t.attrs["verdict"] != "" {
		ended := *t
		ended.result = e.Action
		ended.elapsed = e.Elapsed
		c.finish(&ended)
		t.announced = true
	}
}

func (c *Collector) finish(t *test) {
	if c.Finished == nil || t.announced || c.isOnlyParent(t) {
		return
	}
	p := Progress{Package: t.pkg, Test: t.name, Result: t.result, Elapsed: t.elapsed}
	switch ordinary := c.ordinaryTestOf(t); {
	case t.attrs["case"] != "":
		cell, _ := c.cell(t)
		p.Cell = &cell
	case ordinary == t:
		p.Cell = new(c.ordinaryCell(t))
	case ordinary != nil:
		return
	}
	c.Finished(p)
}

// isOnlyParent reports whether a test is only the parent of cases, and either did not fail or has a failed subtest.
func (c *Collector) isOnlyParent(t *test) bool {
	return t.attrs["case"] == "" && c.anySubtest(t.key, func(sub *test) bool { return sub.attrs["case"] != "" }) &&
		(t.result != failed || c.hasFailedSubtest(t.key))
}

// addOutput keeps a line among the last lines of the test, and notes what the line says about the process.
func (t *test) addOutput(line string) {
	if strings.HasPrefix(line, "=== ") {
		return
	}
	t.race.read(line)
	// The first line about the process's end is the cause; a stack follows.
	if t.exitLine == "" && (crashLine.MatchString(line) || strings.HasPrefix(line, "signal: ")) {
		t.exitLine = line
	}
	// If a binary rejects the first flag that go test itself passes, an initializer has parsed the flags too early.
	isOfInitializer := strings.HasSuffix(t.lastLine, ": -test.paniconexit0")
	if t.name == "" && strings.HasPrefix(line, "Usage of ") && !isOfInitializer {
		t.refused = t.lastLine
	}
	t.output = append(t.output, line)
	if len(t.output) > tailLines {
		t.output = slices.Delete(t.output, 0, 1)
	}
}

// tail returns the test's first data race, its last lines of output, and the line that explains why its process died.
func (t *test) tail() string {
	lines := t.output
	if t.exitLine != "" && !slices.Contains(lines, t.exitLine) {
		lines = append([]string{t.exitLine, "..."}, lines...)
	}
	return strings.TrimSpace(strings.Join(t.race.before(lines), "\n"))
}

// Event is one line of go test -json, as go doc test2json describes it. The
// Import* and FailedBuild fields are those of go doc buildjson.
type Event struct {
	Action      string
	Package     string
	Test        string
	Elapsed     float64
	Output      string
	OutputType  string
	Key         string
	Value       string
	Path        string
	ImportPath  string
	FailedBuild string
}

// FlagsRefused is the error message of go test, or of a test binary, about invalid flags.
type FlagsRefused string

func (r FlagsRefused) Error() string {
	return fmt.Sprintf("the flags of go test after --: %s; go help testflag lists the valid flags", string(r))
}

// Refused returns a [FlagsRefused] error if a test binary rejected its flags and no test of any package ran. Otherwise
// it returns nil.
func (r *Report) Refused() error {
	if r.flagsRefused == "" || len(r.Cells) > 0 {
		return nil
	}
	return r.flagsRefused
}

// flagsRefused returns the error message of a test binary that printed its usage, if no test ran.
func (c *Collector) flagsRefused() FlagsRefused {
	if slices.ContainsFunc(c.order, func(t *test) bool { return t.name != "" }) {
		return ""
	}
	for _, p := range c.order {
		if p.result == failed && p.refused != "" {
			return FlagsRefused(p.refused)
		}
	}
	return ""
}
