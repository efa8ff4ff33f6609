package judge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

const (
	// The stacks are sampled several times, because a single sample cannot distinguish a short call from a blocked one.
	samples     = 5
	samplePause = 50 * time.Millisecond
	// maxCalls limits the calls that a failure names.
	maxCalls = 4
	// A probe that begins at least longProbe before its deadline is sampled lastMoment before that deadline. A later
	// sample would miss its call, which the deadline ends.
	longProbe  = time.Second
	lastMoment = 100 * time.Millisecond
)

// role is what a goroutine does for the case. A failure names the earlier roles first.
type role int

const (
	ofProbe role = iota
	ofBusyClient
	ofClose
	ofService
	ofEnvGo
	ofNothing
)

var roleNames = []string{
	"the wait's function", "a call of the busy client", "the closing of a client", "the service", "a goroutine of env.Go", "a goroutine",
}

// roleMarks has the functions whose frames show a role.
var roleMarks = map[string]role{
	panicking.FunctionName(runProbe): ofProbe, panicking.FunctionName(RunCall): ofBusyClient,
	panicking.FunctionName(scope.RunClose): ofClose, panicking.FunctionName(RunGoroutine): ofEnvGo,
	panicking.FunctionName(RunService): ofService,
}

// call is the place at which the user's code, on one goroutine, has called other code.
type call struct {
	role role
	// task is the user's outermost function on the stack, which stays the same while the goroutine loops.
	task string
	// function is the function that the user's innermost frame has called, or empty. line is the location of that frame,
	// or empty if the harness has called the function itself.
	function, line string
	isWaiting      bool
	// isIdle says that the goroutine only waits for the end of a context.
	isIdle bool
	// caller is the innermost line of the user's test that has led to line, or empty.
	caller string
}

// isSame reports whether two goroutines are in the same call, however they have got there.
func (c call) isSame(other call) bool {
	other.caller = c.caller
	return c == other
}

// callOf returns the call of a stack, whose innermost frame comes first. It reports whether the goroutine runs the user's
// code and has not called the harness.
func callOf(stack []runtime.Frame) (c call, found bool) {
	c.role = ofNothing
	for i, f := range stack {
		role, isMark := roleMarks[f.Function]
		isUsers := isTestCode(f) || isOfService(f)
		if found && c.caller == "" && isTestCode(f) {
			c.caller = fmt.Sprintf("%s:%d", path.Base(f.File), f.Line)
		}
		if !found && (isMark || isUsers) {
			found = true
			if slices.ContainsFunc(stack[:i], isHarness) {
				return call{}, false
			}
			if i > 0 {
				c.function = shortName(stack[i-1])
			}
			if isUsers {
				c.line = fmt.Sprintf("%s:%d (%s)", path.Base(f.File), f.Line, shortName(f))
				c.isIdle = strings.HasPrefix(c.function, "runtime.chanrecv") && receivesFromDone(f)
			}
		}
		if isMark {
			c.role = role
			break
		}
		if isUsers {
			c.task = f.Function
		}
	}
	c.isWaiting = slices.ContainsFunc(stack, func(f runtime.Frame) bool {
		return f.Function == "runtime.gopark" || f.Function == "runtime.cgocall" || built.PackageOf(f.Function) == "syscall"
	})
	return c, found && c.function+c.line != ""
}

// doneReceive matches a receive from the channel of a context, such as "<-session.Context().Done()".
var doneReceive = regexp.MustCompile(`<-[\w.()]+\.Done\(\)`)

// receivesFromDone reports whether a frame's line of source code receives from a Done channel. A stack does not show which
// channel a goroutine waits for.
func receivesFromDone(f runtime.Frame) bool {
	source, _ := os.ReadFile(f.File) // Without the source, the call counts as any other receive.
	lines := strings.Split(string(source), "\n")
	return 0 < f.Line && f.Line <= len(lines) && doneReceive.MatchString(lines[f.Line-1])
}

// operations maps the runtime's functions to the channel operations that they implement.
var operations = map[string]string{
	"runtime.chansend1": "a send on a channel", "runtime.chanrecv1": "a receive from a channel",
	"runtime.chanrecv2": "a receive from a channel", "runtime.selectgo": "a select", "runtime.block": "a select",
}

// place returns "in kgo.(*Client).Close, called at worker.go:24 (worker.Run), from worker_test.go:31".
func (c call) place() string {
	return c.innermostPlace() + seq.When(c.caller != "", ", from "+c.caller)
}

func (c call) innermostPlace() string {
	switch {
	case c.line == "":
		return "in " + c.function
	case operations[c.function] != "":
		return "in " + operations[c.function] + " at " + c.line
	case c.function == "", strings.HasPrefix(c.function, "runtime."):
		return "at " + c.line
	}
	return "in " + c.function + ", called at " + c.line
}

// activity is what some goroutines were doing while they were sampled. For a waiting call, count is the number of
// goroutines that were in it in every sample. Otherwise the call is a task's latest one, and count is the number of
// samples in which that task was running.
type activity struct {
	call
	count int
}

func (a activity) String() string {
	switch {
	case !a.isWaiting:
		return fmt.Sprintf("%s was running in %d of %d samples, last %s", roleNames[a.role], a.count, samples, a.place())
	case a.count > 1:
		return fmt.Sprintf("%s and %d more wait %s", roleNames[a.role], a.count-1, a.place())
	}
	return roleNames[a.role] + " waits " + a.place()
}

// activities returns the calls that wait in all samples, and the tasks that run in most of them.
func activities(sampled [][]call) []activity {
	var all []activity
	running := map[call]activity{}
	for i, calls := range sampled {
		seen := map[call]bool{}
		for k, c := range calls {
			task := call{role: c.role, task: c.task}
			if !c.isWaiting && !seen[task] {
				running[task] = activity{c, running[task].count + 1}
				seen[task] = true
			}
			isCounted := slices.ContainsFunc(calls[:k], c.isSame)
			if i > 0 || !c.isWaiting || isCounted {
				continue
			}
			counts := seq.Map(sampled, func(calls []call) int { return seq.Count(calls, c.isSame) })
			if fewest := slices.Min(counts); fewest > 0 {
				all = append(all, activity{c, fewest})
			}
		}
	}
	for _, a := range running {
		if 2*a.count > len(sampled) {
			all = append(all, a)
		}
	}
	slices.SortFunc(all, func(a, b activity) int {
		return cmp.Or(cmp.Compare(a.role, b.role), cmp.Compare(a.String(), b.String()))
	})
	return all
}

func callsOf(stacks [][]runtime.Frame) (calls []call) {
	for _, stack := range stacks {
		if c, found := callOf(stack); found {
			calls = append(calls, c)
		}
	}
	return calls
}

// sampleStacks returns the stacks of the case's goroutines at several moments, or at one if there is nothing to compare.
func (j *Judge) sampleStacks() [][][]runtime.Frame {
	sampled := [][][]runtime.Frame{j.record.OwnStacks()}
	if len(callsOf(sampled[0])) == 0 && len(describeBlockages(sampled, j.clientModules())) == 0 {
		return sampled
	}
	for len(sampled) < samples {
		time.Sleep(samplePause)
		sampled = append(sampled, j.record.OwnStacks())
	}
	return sampled
}

// sampleCalls returns what the goroutines of the case are doing.
func (j *Judge) sampleCalls() []activity { return activities(seq.Map(j.sampleStacks(), callsOf)) }

// watchProbe captures the stacks just before a probe's deadline, unless stop is called first.
func (j *Judge) watchProbe(ctx context.Context) (stop func() bool) {
	j.atDeadline.Store(nil)
	deadline, _ := ctx.Deadline()
	if time.Until(deadline) < longProbe {
		return func() bool { return false }
	}
	capture := func() { j.atDeadline.Store(new(j.record.OwnStacks())) }
	return time.AfterFunc(time.Until(deadline)-lastMoment, capture).Stop
}

// snapshot is what the stacks and the brokers' logs show at the moment of a failure, before a witness changes them.
type snapshot struct {
	activities []activity
	// lines describe the activities, and the call of a probe that its deadline has ended.
	lines     []string
	exception string
}

// takeSnapshot returns the snapshot of a failed wait. It samples the calls only if something has not happened in time.
func (j *Judge) takeSnapshot(wait Check, err error) snapshot {
	s := snapshot{exception: j.record.NewException()}
	isLate := slices.Contains(symptomsIfBehind(err), evidence.Stall) || errors.Is(err, poll.ErrHung) || errors.Is(err, ErrCallHangs)
	if !isLate || j.c.Generated().MixesClients {
		s.lines = j.describeReturns()
		return s
	}
	sampled := j.sampleStacks()
	s.activities = activities(seq.Map(sampled, callsOf))
	stacks := j.atDeadline.Swap(nil)
	if stacks != nil && wait.probe != nil && errors.As(err, new(*poll.NotWithin)) {
		for _, c := range callsOf(*stacks) {
			if c.role == ofProbe && !slices.ContainsFunc(s.activities, func(a activity) bool { return a.isSame(c) }) {
				s.lines = append(s.lines, "when the time ran out, the wait's function was "+c.place())
			}
		}
	}
	// A healthy service waits for its context too. That wait matters only in a goroutine that should have returned.
	shown := seq.Filter(s.activities, func(a activity) bool { return !a.isIdle || a.role < ofService || errors.Is(err, ErrServiceHangs) })
	s.lines = seq.Distinct(append(s.lines, seq.Map(shown, activity.String)...))
	if more := len(s.lines) - maxCalls; more > 1 {
		s.lines = append(s.lines[:maxCalls], fmt.Sprintf("and %d other calls", more))
	}
	s.lines = slices.Concat(j.describeReturns(), s.lines, describeBlockages(sampled, j.clientModules()))
	return s
}

// describeLeftovers returns the calls that keep a step of the clean-up from returning, each after a semicolon.
func (j *Judge) describeLeftovers() (text string) {
	for _, a := range j.sampleCalls() {
		if a.role == ofClose || a.role == ofService || a.role == ofEnvGo {
			text += "; " + a.String()
		}
	}
	return text
}

// harnessDir is the directory of package testenv, as it appears in stack frames.
var harnessDir = func() string {
	_, file, _, _ := runtime.Caller(0)
	return path.Join(file, "../../../..") + "/"
}()

func isTestCode(f runtime.Frame) bool { return strings.HasSuffix(f.File, "_test.go") }

func isHarness(f runtime.Frame) bool { return IsHarnessFile(f.File) }

// IsHarnessFile reports whether the file of a stack frame belongs to the harness, and not to a test or a client.
func IsHarnessFile(file string) bool {
	return strings.HasPrefix(file, harnessDir) && !strings.HasSuffix(file, "_test.go")
}

func isOfService(f runtime.Frame) bool {
	return !isHarness(f) && built.IsLocal(built.PackageOf(f.Function))
}

// shortName returns a name such as "kgo.(*Client).Close".
func shortName(f runtime.Frame) string { return strings.ReplaceAll(path.Base(f.Function), "%2e", ".") }
