package results

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/schedule"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// maxCrashLines is enough for the longest stack that the runtime prints for one goroutine.
const maxCrashLines = 300

// maxHeaderBytes is enough for a goroutine's labels, which can contain a schedule twice.
const maxHeaderBytes = 16 << 10

// crash is a panic, a fatal error or an exit that ended a package's test process.
type crash struct {
	traceback
	pkg string
	// partial reports whether the last line is an incomplete goroutine header. go test splits long lines.
	partial bool
	// suspects are the tests that may have caused the crash. If there is only one, it is the culprit.
	suspects []*test
	// printedUnder is the test to which go test assigned the report, and before is that test's earlier output.
	printedUnder *test
	before       []string
	// isExit reports whether the runtime has printed no report. The only line then says how the process has ended.
	isExit bool
	// isOutsideTests reports whether no test was running, as in an initializer or in TestMain.
	isOutsideTests bool
}

// watch collects what may be the report of a crash. go test assigns it to whichever test logged last.
func (c *Collector) watch(t *test, line string, complete bool) {
	p := c.tests[key{pkg: t.pkg}]
	if p == nil {
		return
	}
	if crashLine.MatchString(line) {
		p.crash = &crash{pkg: t.pkg, printedUnder: t, before: slices.Clone(t.output)}
	}
	if cr := p.crash; cr != nil && len(cr.lines) < maxCrashLines {
		if cr.partial {
			last := len(cr.lines) - 1
			line = cr.lines[last] + line
			cr.lines = cr.lines[:last]
		}
		cr.lines = append(cr.lines, line)
		cr.partial = !complete && strings.HasPrefix(line, "goroutine ") && len(line) < maxHeaderBytes
	}
}

// dropImitatedCrash forgets what looked like the report of a crash, if the code that printed it has continued. t has just
// printed an event.
func (c *Collector) dropImitatedCrash(t *test, isResult bool) {
	p := c.tests[key{pkg: t.pkg}]
	if p == nil || p.crash == nil {
		return
	}
	if under := p.crash.printedUnder; under == t && isResult || under == p && t != p {
		under.exitLine = ""
		p.crash = nil
	}
}

// attribute fails the test that has caused the crash which a package's process has reported.
func (c *Collector) attribute(p *test) {
	hasCrashed := p.crash != nil && p.summary == "" && p.result == failed
	if hasCrashed && !p.wasStoppedByGoTest() && !p.crash.lacksMemory() {
		c.blame(p)
	}
}

// lacksMemory reports whether the process has run out of memory, or was killed as the kernel does it in that case.
func (cr *crash) lacksMemory() bool { return outOfMemory.MatchString(cr.lines[0]) }

// blame looks for the test that has ended a package's process, and fails it.
func (c *Collector) blame(p *test) {
	cr := p.crash
	cr.traceback = parseTraceback(cr.lines)
	cr.suspects = c.suspects(p)
	if len(cr.suspects) == 0 {
		return
	}
	c.crashes = append(c.crashes, cr)
	if len(cr.suspects) > 1 {
		return
	}
	t := c.episodeOf(cr.suspects[0], cr.schedule)
	if !cr.isExit {
		cr.printedUnder.output = cr.before
		cr.printedUnder.exitLine = ""
		t.exitLine = cr.lines[0]
		t.output = slices.Concat(t.output, cr.lines)
	}
	cr.suspects[0] = t
	reported := t.result == failed
	t.crash = cr
	t.result = failed
	if !reported {
		c.finish(t)
	}
}

// suspects returns the tests that may have crashed a package's process.
func (c *Collector) suspects(p *test) []*test {
	if t := c.tests[key{p.pkg, p.crash.test}]; t != nil && t != p {
		return []*test{t}
	}
	if p.crash.onTestGoroutine && p.lastFailed != nil && strings.Contains(p.crash.lines[0], "[recovered") {
		return []*test{p.lastFailed} // Package testing reports the test before it lets the panic through.
	}
	return slices.DeleteFunc(slices.Clone(c.order), func(t *test) bool {
		isRunning := t.pkg == p.pkg && t != p && t.result == "" && !t.paused
		if !isRunning || c.inUnfinishedCase(t) {
			return true
		}
		// A parent that is not a case only waits for its subtests.
		return t.attrs["case"] == "" && c.hasUnfinishedSubtest(t.key)
	})
}

// inUnfinishedCase reports whether a test is not a case itself, but a subtest of a case that has no result.
func (c *Collector) inUnfinishedCase(t *test) bool {
	for name := path.Dir(t.name); name != "." && name != "/" && t.attrs["case"] == ""; name = path.Dir(name) {
		if above := c.tests[key{t.pkg, name}]; above != nil && above.attrs["case"] != "" && above.result == "" {
			return true
		}
	}
	return false
}

func (cr *crash) judge(cell *Cell, output string) {
	cell.Output = output
	cell.RecoveryMS = nil
	cell.crashed = true
	cell.Verdict = evidence.NotRecovered
	cell.AtFault = evidence.Unknown
	cell.ReasonKind = evidence.Panicked
	what := strings.TrimSuffix(cr.lines[0]+" at "+cr.site(), " at ")
	process := "the test process"
	if cr.isOutsideTests {
		process = "an initializer or TestMain"
	}
	switch {
	case cr.lacksMemory() && !cell.IsOrdinary(): // A case shares the machine with its brokers.
		cell.Verdict = evidence.Environment
		cell.AtFault = ""
		cell.ReasonKind = evidence.NoVerdict
		cell.Reason = "the run was cut off: " + strings.TrimPrefix(what, "ended with ")
	case cr.isExit:
		cell.Reason = process + " " + what
	case cr.inHarness():
		cell.Verdict = evidence.Environment
		cell.AtFault = ""
		cell.ReasonKind = evidence.NoVerdict
		cell.Reason = "a bug in testenv crashed the test process: " + what
	case cr.inClient(cell):
		cell.AtFault = evidence.Client
		cell.Reason = "the client crashed the test process: " + what
		cell.FailedChecks = append(cell.FailedChecks, evidence.FailedCheck{
			Check: evidence.ScenarioCheck, Symptom: evidence.Panic, Reason: cell.Reason, Fault: cell.Details.FaultNames(),
			Responsible: "the client: the stack below shows whether the library or the code around it panicked",
		})
	default:
		cell.Reason = process + " crashed: " + what
	}
}

// Crashed reports whether the case crashed its process, so that it could not write its evidence.
func (c Cell) Crashed() bool { return c.crashed }

// Excerpt returns the part of Output that explains the failure: for a crash, the stack without the log before it.
func (c Cell) Excerpt() string {
	if c.ReasonKind != evidence.Panicked {
		return c.Output
	}
	lines := strings.Split(c.Output, "\n")
	return strings.Join(lines[max(0, slices.IndexFunc(lines, crashLine.MatchString)):], "\n")
}

// addUnattributed adds to a report the crashes whose culprit no rerun found, one for each site.
func (c *Collector) addUnattributed(r *Report) {
	for i, cr := range c.crashes {
		same := func(other *crash) bool { return other.pkg == cr.pkg && other.site() == cr.site() }
		if len(cr.suspects) == 1 || slices.ContainsFunc(c.crashes[i+1:], same) {
			continue
		}
		report := seq.When(cr.isExit, "the test process ") + strings.Join(cr.lines, "\n")
		f := Failure{Package: cr.pkg, Output: report + "\nrunning: " + strings.Join(namesOf(cr.suspects), ", ")}
		if cr.lacksMemory() {
			r.Environment = append(r.Environment, f)
		} else {
			r.Failures = append(r.Failures, f)
		}
	}
}

func namesOf(tests []*test) []string { return seq.Map(tests, func(t *test) string { return t.name }) }

// Crashed maps each package whose latest run crashed to the tests that may have caused the crash. It omits a package if
// no test is a suspect.
func (c *Collector) Crashed() map[string][]string {
	suspects := map[string][]string{}
	for _, p := range c.order {
		if p.name == "" && p.crash != nil && len(p.crash.suspects) > 0 {
			suspects[p.pkg] = namesOf(p.crash.suspects)
		}
	}
	return suspects
}

// Rewind prepares for a rerun of a package: it forgets the tests that have to run again, and returns the tests to skip.
// withheld are the tests without a result that the latest run skipped, and runs is the value of -count.
func (c *Collector) Rewind(pkg string, withheld []string, runs int) (done []string) {
	open := slices.Concat(withheld, c.Crashed()[pkg])
	incomplete := func(t *test) bool {
		if t == nil || t.result == "" {
			return true
		}
		return t.attrs["case"] == "" && slices.ContainsFunc(open, func(name string) bool {
			return strings.HasPrefix(name, t.name+"/")
		})
	}
	forgotten, results := map[*test]bool{}, map[string]int{}
	for _, t := range c.order {
		if t.pkg != pkg {
			continue
		}
		t.exitLine = ""
		switch ordinary := c.ordinaryTestOf(t); {
		case ordinary != nil && slices.ContainsFunc(ordinary.withSubtests(), func(sub *test) bool { return sub.crash != nil }):
			results[ordinary.name] += runs
		case ordinary != nil: // It has one cell, so it runs again as a whole, or not at all.
			forgotten[t] = ordinary.isUnfinished()
			if t == ordinary && !forgotten[t] {
				results[t.name]++
			}
		case t.name != "" && t.crash != nil:
			results[t.name] += runs
		case t.name == "", incomplete(t), c.inUnfinishedCase(t),
			hasTrials(t.kind()) && incomplete(c.tests[key{pkg, path.Dir(t.name)}]): // A sweep's trials derive from its fault-free run.
			forgotten[t] = true
		default:
			results[t.name]++
		}
	}
	c.order = slices.DeleteFunc(c.order, func(t *test) bool { return forgotten[t] })
	maps.DeleteFunc(c.tests, func(_ key, t *test) bool { return forgotten[t] })
	maps.DeleteFunc(results, func(_ string, n int) bool { return n < runs })
	return slices.Sorted(maps.Keys(results))
}

// maxCrashedEpisodes limits the restarts of an exploration, each of which needs a new cluster.
const maxCrashedEpisodes = 4

// episodeOf returns the test that a crash of t counts against. For an exploration, it creates a test for the crashed
// goroutine's schedule. That schedule is then compared like any failed trial, and the exploration runs again.
func (c *Collector) episodeOf(t *test, plan string) *test {
	k := key{t.pkg, path.Dir(t.name) + "/" + plan}
	earlier := seq.Count(c.order, func(other *test) bool { return other.crash != nil && path.Dir(other.attrs["case"]) == t.attrs["case"] })
	_, err := schedule.Parse(plan)
	if err != nil || t.kind() != evidence.ExplorationCase || c.tests[k] != nil || earlier >= maxCrashedEpisodes {
		return t
	}
	episode := c.test(k)
	episode.attrs = maps.Clone(t.attrs)
	episode.artifacts = t.artifacts
	episode.attrs["case"] += "/" + plan
	episode.attrs[evidence.KindAttr] = string(evidence.TrialCase)
	episode.attrs["claim"] = "the client survives the episode " + plan
	delete(episode.attrs, "replay")
	return episode
}

// CrashedSchedules returns the schedules that have crashed the process of a package.
func (c *Collector) CrashedSchedules(pkg string) (plans []string) {
	for _, t := range c.order {
		plan := path.Base(t.attrs["case"])
		if t.pkg == pkg && t.crash != nil && t.kind() == evidence.TrialCase && schedule.IsNamed(plan) {
			plans = append(plans, plan)
		}
	}
	return plans
}
