package judge

import (
	"fmt"
	"maps"
	"math/bits"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

const (
	noBusyLoopClaim = "no goroutine runs in a busy loop"
	boundedClaim    = "no connections or goroutines pile up"
	// A client that exceeds one of these limits between two profiles is doing real work, so its goroutines are not sampled.
	maxQuietBytes, maxQuietMessages = 512 << 10, 600
	// suspicionLimit is how long the end of a case waits for further profiles of a goroutine that keeps running.
	suspicionLimit = 15 * time.Second
)

// goroutines holds what the profiles have shown of a case's goroutines.
type goroutines struct {
	// suspect and meter are nil until the profiles begin.
	suspect atomic.Pointer[monitor.Suspect]
	meter   atomic.Pointer[lease.Meter]
	loops   monitor.BusyLoops
	// callers is the highest result of [monitor.Suspect.Callers].
	callers atomic.Int64
	// handled counts the calls of [Judge.NoteWork].
	handled atomic.Int64
	// functions and wantsQuiet belong to [Judge.NoteService] and [Judge.WantsQuiet].
	functions  atomic.Int64
	wantsQuiet atomic.Bool
	// beforeFaults and atEnd count the client's goroutines before the first fault, and before the clients are closed.
	beforeFaults, atEnd monitor.Census
	// callersBefore and closersBefore count the service's goroutines, and what the clean-up closes, before the first fault.
	callersBefore, closersBefore int
}

// WatchGoroutines begins to take a goroutine profile each second, if the case has a broker and a client in this process.
// Call it before each wait and each fault, because the case may have started a further broker.
func (j *Judge) WatchGoroutines() {
	if !j.JudgesClient() || !j.c.Client.IsLibrary() {
		return
	}
	g := &j.goroutines
	if former := g.meter.Swap(new(j.leases.Meter())); former != nil {
		return // The profiles have begun already, and continue with the new meter.
	}
	suspect := j.newSuspect()
	g.suspect.Store(suspect)
	if poll.IsVirtual() {
		j.scope.Go(func() { j.countCallers(suspect) })
		return
	}
	traffic := func() (bytes, messages int64) { return g.meter.Load().Bytes(), j.leases.Tally().Read().Confirmed }
	j.scope.Go(func() {
		bytes, messages := traffic()
		for j.scope.Pause(time.Second) {
			formerBytes, formerMessages := bytes, messages
			bytes, messages = traffic()
			profile := monitor.RecentProfile()
			g.callers.Store(max(g.callers.Load(), int64(suspect.Callers(profile))))
			var running map[string]string
			if bytes-formerBytes <= maxQuietBytes && messages-formerMessages <= maxQuietMessages {
				running = j.findRunning(suspect, profile)
			}
			g.loops.Sample(running)
		}
	})
}

// findRunning returns the goroutines that run in a profile, or soon after it. A busy loop also waits for a moment, so a suspect
// gets a second profile. A loop that hands work to another goroutine may wait for a lock half of the time, so it gets several.
func (j *Judge) findRunning(suspect *monitor.Suspect, profile string) map[string]string {
	const lockProfiles, lockInterval = 4, 20 * time.Millisecond
	loops := &j.goroutines.loops
	running := suspect.RunningIn(profile)
	atLocks := suspect.AtLocksIn(profile)
	if !loops.Decided() {
		maps.Copy(running, suspect.RunningIn(monitor.Profile()))
	}
	isActive := len(running) > 0
	for range lockProfiles {
		atLocks = seq.Filter(atLocks, func(name string) bool { return running[name] == "" && (isActive || loops.HasScore(name)) })
		if len(atLocks) == 0 || !j.scope.Pause(lockInterval) {
			break
		}
		later := suspect.RunningIn(monitor.Profile())
		maps.DeleteFunc(later, func(name, _ string) bool { return !slices.Contains(atLocks, name) })
		maps.Copy(running, later)
	}
	return running
}

// countCallers replaces the watch on a virtual clock. That clock advances only while all goroutines wait, so it has no
// busy loops to find. Other tests have other clocks and cannot share a profile, so to save CPU time, the profiles are
// taken only 1, 2, 4 and so on seconds after each call of [Judge.WatchGoroutines].
func (j *Judge) countCallers(suspect *monitor.Suspect) {
	g := &j.goroutines
	var meter *lease.Meter
	for seconds := uint(1); j.scope.Pause(time.Second); seconds++ {
		if latest := g.meter.Load(); latest != meter {
			meter = latest
			seconds = 1
		}
		if bits.OnesCount(seconds) == 1 {
			g.callers.Store(max(g.callers.Load(), int64(suspect.Callers(monitor.Profile()))))
		}
	}
}

func (j *Judge) newSuspect() *monitor.Suspect {
	run, _ := pprof.Label(j.scope.Context(), panicking.RunLabel)
	s := &monitor.Suspect{
		Test: j.t.Name(), Run: run, IsOfService: isOfService,
		Caller: panicking.FunctionName(RunCall), Prober: panicking.FunctionName(runProbe),
	}
	if j.c.Client.Module != "" {
		library, _ := j.c.Library()
		s.Modules = []string{library, j.c.Client.Module}
	}
	return s
}

// NoteWork records that the calling goroutine has handled a message, so that a handler which computes is not taken for a
// busy loop. Any goroutine may call it.
func (j *Judge) NoteWork() {
	j.goroutines.handled.Add(1)
	suspect := j.goroutines.suspect.Load()
	if suspect == nil || j.goroutines.loops.Decided() {
		return
	}
	name := suspect.NameOf(ownFrames())
	if j.goroutines.functions.Load() > 0 {
		j.goroutines.loops.Postpone(name)
		return
	}
	j.goroutines.loops.Forget(func(function string) bool { return function == name })
}

// NoteResult is [Judge.NoteWork] for a message that was found among the service's results, so any goroutine may have handled it.
func (j *Judge) NoteResult() {
	j.goroutines.handled.Add(1)
	if j.goroutines.functions.Load() > 0 {
		j.goroutines.loops.PostponeAll()
		return
	}
	j.goroutines.loops.Forget(func(string) bool { return true })
}

// Handled returns how many messages have been handled so far. Any goroutine may call it.
func (j *Judge) Handled() int64 { return j.goroutines.handled.Load() }

// NoteService records that the case runs a service. Its clients stay open during the final checks, so its handlers can be
// watched until they are idle. In other cases, a deferred Close may make a correct loop spin by then.
func (j *Judge) NoteService() { j.goroutines.functions.Add(1) }

// WantsQuiet reports whether a feed has to pause. Only a lack of messages tells a handler that computes from one that
// spins between its messages. Any goroutine may call it.
func (j *Judge) WantsQuiet() bool { return j.goroutines.wantsQuiet.Load() }

// NoteCall is like [Judge.NoteWork], for a call of a busy client that has succeeded.
func (j *Judge) NoteCall() { j.goroutines.loops.Forget(monitor.IsCall) }

// ownFrames returns the stack of the calling goroutine, the innermost frame first.
func ownFrames() (all []runtime.Frame) {
	counters := make([]uintptr, 128)
	frames := runtime.CallersFrames(counters[:runtime.Callers(0, counters)])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		all = append(all, frame)
	}
	return all
}

// judgeBusyLoops reports the goroutines that have kept running. It waits only while one of them is still a suspect.
func (j *Judge) judgeBusyLoops() (end error) {
	j.t.Helper()
	if loops := &j.goroutines.loops; j.IsPassing() && !loops.Decided() {
		defer j.record.Announce(noBusyLoopClaim)()
		j.goroutines.wantsQuiet.Store(true)
		defer j.goroutines.wantsQuiet.Store(false)
		// A goroutine that is still undecided at the limit has been parked too often for a busy loop.
		decided := poll.That("a goroutine keeps running", loops.Decided)
		_, _ = poll.Until(j.scope.Context(), poll.Options{Budget: suspicionLimit}, decided)
	}
	return j.failByAct(evidence.BusyLoopCheck, noBusyLoopClaim, j.busyLoopError())
}

// busyLoopError describes the goroutines that keep running. It returns nil if there are none.
func (j *Judge) busyLoopError() error {
	found := j.goroutines.loops.Found()
	if len(found) == 0 {
		return nil
	}
	err := fmt.Errorf("goroutines that keep running without work: %s", strings.Join(found, ", "))
	return WithSigns(verdict.Signs{ClientAct: "the goroutine is its own"}, WithSymptom(evidence.Violation, err))
}

// census counts the client's goroutines. It returns nil if the case watches none.
func (j *Judge) census() monitor.Census {
	suspect := j.goroutines.suspect.Load()
	if suspect == nil {
		return nil
	}
	return suspect.Census(monitor.Profile())
}

// countBeforeFaults takes the counts with which those at the end of the case are compared.
func (j *Judge) countBeforeFaults() {
	g := &j.goroutines
	suspect := g.suspect.Load()
	if suspect == nil {
		return
	}
	profile := monitor.Profile()
	g.beforeFaults = suspect.Census(profile)
	g.callersBefore = suspect.Callers(profile)
	g.closersBefore = j.scope.CountClosers()
}

// judgeOpenClients reports the clients that a service has piled up, although it may close them when it stops. It waits only
// while there seem to be some, because the service may still be closing them.
func (j *Judge) judgeOpenClients() (end error) {
	j.t.Helper()
	g := &j.goroutines
	if g.beforeFaults == nil || g.functions.Load() == 0 || !j.IsPassing() {
		return nil
	}
	owners := monitor.Owners{Workers: g.callersBefore, Added: max(0, j.scope.CountClosers()-g.closersBefore)}
	open := j.census()
	kinds := g.suspect.Load().OfClients(monitor.PiledUp(g.beforeFaults, open, owners))
	if len(kinds) == 0 {
		return nil
	}
	areGone, end := j.linger(boundedClaim, time.Now(), monitor.LingerLimit, func() bool {
		open = j.census()
		remaining := monitor.PiledUp(g.beforeFaults, open, owners)
		kinds = seq.Filter(kinds, func(kind string) bool { return slices.Contains(remaining, kind) })
		return len(kinds) == 0
	})
	if areGone || end != nil {
		return end
	}
	return j.failPileUp("still running while the service runs", open, kinds)
}

// judgePileUp reports the clients that were opened since the first fault, and that still run after the case has closed
// its clients. It waits only while there seem to be some, because a closed client's goroutines may take time to end.
func (j *Judge) judgePileUp() (end error) {
	j.t.Helper()
	base, open := j.goroutines.beforeFaults, j.goroutines.atEnd
	if base == nil || len(open.Grown(base, monitor.MinAbandoned)) == 0 {
		return nil
	}
	var kinds []string
	areGone, end := j.linger(boundedClaim, time.Now(), monitor.LingerLimit, func() bool {
		kinds = monitor.Abandoned(base, open, j.census())
		return len(kinds) == 0
	})
	if areGone || end != nil {
		return end
	}
	return j.failPileUp("still running after the clients were closed", open, kinds)
}

func (j *Judge) failPileUp(state string, open monitor.Census, kinds []string) (end error) {
	j.t.Helper()
	grown := seq.Map(kinds, func(kind string) string { return open.DescribeGrowth(j.goroutines.beforeFaults, kind) })
	err := &evidence.HintedError{
		Err:  fmt.Errorf("grown since the first fault, and %s: %s", state, strings.Join(grown, ", ")),
		Hint: "close a client before you replace it",
	}
	signs := verdict.Signs{ClientAct: "it has opened what is left, and has not closed it"}
	return j.failByAct(evidence.BoundedCheck, boundedClaim, WithSigns(signs, WithSymptom(evidence.Violation, err)))
}
