package judge

import (
	"maps"
	"math/bits"
	"runtime"
	"runtime/pprof"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/client/monitor"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
)

const (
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
	// callers is the highest result of [monitor.Suspect.Callers].
	callers atomic.Int64
	// handled counts the calls of [Judge.NoteWork].
	handled atomic.Int64
	// hasFunction and wantsQuiet belong to [Judge.NoteService] and [Judge.WantsQuiet].
	hasFunction atomic.Bool
	wantsQuiet  atomic.Bool
}

// WatchGoroutines begins to take a goroutine profile each second, if the case has a broker and a client in this process.
// Call it before each wait and each fault, because the case may have started a further broker.
func (j *Judge) WatchGoroutines() {
	if !j.JudgesClient() || !j.c.Tested().IsLibrary() {
		return
	}
	g := &j.goroutines
	if former := g.meter.Swap(new(j.leases.Meter())); former != nil {
		return // The profiles have begun already, and continue with the new meter.
	}
	sampler := j.sampler()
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
			sampler.AddProfile(running)
		}
	})
}

// findRunning returns the goroutines that run in a profile, or soon after it. A busy loop also waits for a moment, so a suspect
// gets a second profile. A loop that hands work to another goroutine may wait for a lock half of the time, so it gets several.
func (j *Judge) findRunning(suspect *monitor.Suspect, profile string) map[string]string {
	const lockProfiles, lockInterval = 4, 20 * time.Millisecond
	sampler := j.samples.Load()
	running := suspect.RunningIn(profile)
	atLocks := suspect.AtLocksIn(profile)
	if !sampler.IsDecided() {
		maps.Copy(running, suspect.RunningIn(monitor.Profile()))
	}
	isActive := len(running) > 0
	for range lockProfiles {
		atLocks = seq.Filter(atLocks, func(name string) bool { return running[name] == "" && (isActive || sampler.HasScore(name)) })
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
	frames := ownFrames() // They end with the entry function and runtime.goexit.
	s := &monitor.Suspect{
		Test: j.t.Name(), Run: run, Entry: frames[len(frames)-2].Function, IsOfService: isOfService,
		Caller: panicking.FunctionName(RunCall), Prober: panicking.FunctionName(runProbe),
	}
	if j.c.Tested().Module != "" {
		library, _ := j.c.Library()
		s.Modules = []string{library, j.c.Tested().Module}
	}
	return s
}

// NoteWork records that the calling goroutine has handled a message, so that a handler which computes is not taken for a
// busy loop. Any goroutine may call it.
func (j *Judge) NoteWork() {
	j.goroutines.handled.Add(1)
	suspect := j.goroutines.suspect.Load()
	if suspect == nil || j.samples.Load().IsDecided() {
		return
	}
	caller := suspect.NameOf(ownFrames())
	j.noteWork(func(name string) bool { return name == caller }, j.goroutines.hasFunction.Load())
}

// NoteResult is [Judge.NoteWork] for a message that was found among the service's results, so any goroutine may have handled it.
func (j *Judge) NoteResult() {
	j.goroutines.handled.Add(1)
	j.noteWork(func(string) bool { return true }, j.goroutines.hasFunction.Load())
}

func (j *Judge) noteWork(hasWorked func(name string) bool, keepsWatching bool) {
	if s := j.samples.Load(); s != nil {
		s.NoteWork(hasWorked, keepsWatching)
	}
}

// Handled returns how many messages have been handled so far. Any goroutine may call it.
func (j *Judge) Handled() int64 { return j.goroutines.handled.Load() }

// NoteService records that the case runs a service. Its clients stay open during the final checks, so its handlers can be
// watched until they are idle. In other cases, a deferred Close may make a correct loop spin by then.
//
// isOfReplaced recognizes the goroutines of the instances that a fault has ended.
func (j *Judge) NoteService(isOfReplaced func(monitor.Stack) bool) {
	j.goroutines.hasFunction.Store(true)
	j.censuses.isOfReplaced = isOfReplaced
}

// WantsQuiet reports whether a feed has to pause. Only a lack of messages tells a handler that computes from one that
// spins between its messages. Any goroutine may call it.
func (j *Judge) WantsQuiet() bool { return j.goroutines.wantsQuiet.Load() }

// NoteCall is like [Judge.NoteWork], for a call of a busy client that has succeeded.
func (j *Judge) NoteCall() { j.noteWork(monitor.IsCall, false) }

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
	if j.goroutines.suspect.Load() == nil {
		return nil
	}
	if s := j.sampler(); j.IsPassing() && !s.IsDecided() {
		defer j.record.Announce(check.GoroutinesNoBusyLoop.Text)()
		j.goroutines.wantsQuiet.Store(true)
		defer j.goroutines.wantsQuiet.Store(false)
		// A goroutine that is still undecided at the limit has been parked too often for a busy loop.
		decided := poll.That("a goroutine keeps running", s.IsDecided)
		_, _ = poll.Until(j.scope.Context(), poll.Options{Budget: suspicionLimit}, decided)
	}
	return j.judgeSamples(check.GoroutinesNoBusyLoop)
}
