package testenv

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/scheduler"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
	"github.com/brokerfault/brokerfault/testenv/internal/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

// Env owns everything that a scenario starts. When the test ends, also after a
// failure or a panic, it heals the faults, waits for the goroutines, closes the
// clients, writes the evidence and stops the brokers, in that order. Its
// methods are for the test's goroutine, except where noted. Probes may call Log and Note.
type Env struct {
	t        testing.TB
	c        Case
	ofSuite  bool // see hooks.Suite
	settings settings.Settings
	ctx      context.Context
	cancel   context.CancelCauseFunc
	timeline *evidence.Timeline
	logsLock sync.Mutex
	logs     map[string]*Log

	scheduler    *scheduler.Scheduler
	brokers      []*Broker
	faults       lifecycle.Faults
	harmed       bool // a broker was, so that no other test may be given it
	closers      closers
	work         sync.WaitGroup
	version      string // of the broker
	runtime      string // where it runs
	dir          string // the test's package
	activeFaults activeFaults
	offersBypass atomic.Bool // the test has asked for addresses that lead past the links
	witness      *witness
	counted      []counted
	counts       map[string]int
	ending       verdict.Result // why the test has ended early, if no check is the reason
	result       verdict.Result // zero until the clean-up
	failures     failures
	warnings     []evidence.FailedCheck
	histories    []*history.History
	relaunch     func(name string, l *broker.Launch) // changes how brokers are launched, if it is not nil
	fixedPorts   map[string]int                      // see hooks.Hold
	began        time.Time
	timings      map[phase]time.Duration

	// probeBegan is when the latest probe of a wait began.
	probeBegan atomic.Pointer[time.Time]
	// brokersInReplay is how many brokers the reported replay command names.
	brokersInReplay int

	// logsAtFault is how long each node's log was at the first fault.
	logsAtFault map[string]int64
	snapshot    *snapshot

	busy []*BusyClient
	// claimed has the recoveries that the links have yet to see.
	claimed []*claimedRecovery
	control control
	// beforeEachFault and atEnd have the steps of [hooks.Env.BeforeEachFault] and [hooks.Env.AtEnd].
	beforeEachFault, atEnd []func()
	// activity counts the probes and goroutines that the case has started.
	activity atomic.Int64

	// claimedGroups has the names of [hooks.Env.ClaimGroup].
	claimedGroups sync.Map

	// clients is what the links have seen of the client under test.
	clients observed.Clients

	// deadline is go test's own, if it has one, and alarm what goes off before it.
	deadline time.Time
	alarm    *time.Timer
}

// New begins a scenario. It fails the test if a setting is wrong. Unlike in an [Incident], a fault that the client
// misses, or a recovery that the links do not see, causes at most a warning.
func New(t testing.TB, c Case) *Env {
	t.Helper()
	suite, ofSuite := t.(hooks.Suite)
	if ofSuite {
		t = suite.TB
	}
	c.Broker = strings.ToLower(c.Broker)
	e := &Env{
		t: t, c: c, ofSuite: ofSuite, scheduler: processScheduler, timeline: evidence.NewTimeline(),
		logs: map[string]*Log{}, counts: map[string]int{},
		began: time.Now(), timings: map[phase]time.Duration{},
	}
	e.dir, _ = os.Getwd()
	e.ctx, e.cancel = context.WithCancelCause(hooks.With(panicking.Label(t.Name()), privateEnv{e}))
	e.attr("case", c.Name)
	e.attr(evidence.KindAttr, string(evidence.PlainCase))
	e.attr("claim", c.Claim)
	if c.Issue != "" {
		e.attr("issue", c.Issue)
	}
	e.attr("client", c.Client.Module)
	e.attr("client_version", c.Client.Version())
	e.watchDeadline(t)
	t.Cleanup(e.cleanup)
	t.Cleanup(e.runFinalChecks) // A failed check ends only this function.
	s, err := settings.FromEnvironment()
	if err != nil {
		e.endUnproven(evidence.BadSettings, "read the settings: %v", err)
	}
	e.settings = s
	if c.Broker != "" {
		e.checkBroker()
		e.attr("broker", c.Broker)
	}
	e.checkListed()
	if s.List {
		e.list()
		e.NotRun("BROKERFAULT_LIST=1 only lists")
	}
	if err := supervisor.Supported(); err != nil {
		e.NotRun("%v", err)
	}
	if c.Name == "" {
		e.Note("the case has no Name: faultgate neither lists nor runs it by name")
	} else {
		e.say("case", "%s: %s", c.Name, c.Claim)
	}
	if !c.Client.none && !c.Client.program {
		e.reportClient()
		e.checkClient()
	}
	return e
}

// Context ends with the test, as soon as a broker exits unexpectedly, and shortly before go
// test's -timeout.
func (e *Env) Context() context.Context { return e.ctx }

// InContainers reports whether the test's brokers run in containers, which [Broker.FillDisk] needs.
// It also returns false if no runtime is available; starting a broker reports why.
func (e *Env) InContainers() bool {
	rt, err := runtimeOf(e.ctx, e.settings)
	return err == nil && rt.Name() == "container"
}

// UniqueName returns name with a suffix that no other test has, for the topics, groups and namespaces
// of a case that shares its cluster. The suffix is a hyphen followed by lowercase letters and digits.
func (e *Env) UniqueName(name string) string {
	return name + "-" + strings.ToLower(rand.Text()[:8])
}

// Full reports whether the profile is "full", which uses the timings of the original incidents.
func (e *Env) Full() bool { return e.settings.Profile == "full" }

// ByProfile picks a duration by the profile.
func (e *Env) ByProfile(fast, full time.Duration) time.Duration {
	if e.Full() {
		return full
	}
	return fast
}

// Go runs f on a goroutine that the Env waits for. Its context ends with the test.
func (e *Env) Go(f func(ctx context.Context)) {
	if f != nil {
		e.activity.Add(1)
		e.work.Go(func() { f(e.ctx) })
	}
}

// CloseAtEnd registers a client to be closed at the end, before the brokers are
// stopped. A close that does not return within 10 s is noted and left behind. A nil function is ignored.
// A probe may call it, too: a witness whose own close hangs would blame nobody.
func (e *Env) CloseAtEnd(name string, closeClient func()) {
	if closeClient != nil {
		e.closers.add(closer{name, closeClient})
	}
}

// Log returns the named client's log, an io.Writer to give to its logger. It is kept with the
// evidence, and its lines can be counted.
func (e *Env) Log(name string) *Log {
	e.logsLock.Lock()
	defer e.logsLock.Unlock()
	if e.logs[name] == nil {
		e.logs[name] = &Log{}
	}
	return e.logs[name]
}

// RecordCount records a count that the report shows.
func (e *Env) RecordCount(name string, n int) {
	e.t.Helper()
	e.counts[name] = n
	e.say("evidence", "%s: %d", name, n)
}

// Note writes to the timeline.
func (e *Env) Note(format string, args ...any) {
	e.t.Helper()
	e.say("note", format, args...)
}

// NotRun ends the test with the verdict "not run" and the reason. With
// BROKERFAULT_REQUIRE=1 that is a failure.
func (e *Env) NotRun(format string, args ...any) {
	e.t.Helper()
	if e.settings.Require && !e.settings.List {
		reason := fmt.Sprintf(format, args...)
		e.recordEnding(verdict.NotRun(reason))
		e.t.Fatalf("not run, and BROKERFAULT_REQUIRE=1 asks for every test to run: %s", reason)
	}
	e.Unsupported(format, args...)
}

// Unsupported ends the test with the verdict "not run" and the reason, also with
// BROKERFAULT_REQUIRE=1: it is for what the client or the broker cannot do, which no machine
// changes.
func (e *Env) Unsupported(format string, args ...any) {
	e.t.Helper()
	reason := fmt.Sprintf(format, args...)
	e.recordEnding(verdict.NotRun(reason))
	e.t.Skipf("not run: %s", reason)
}

// say writes a line to the timeline and to the test's log.
func (e *Env) say(kind, format string, args ...any) {
	e.t.Helper()
	e.sayWait(nil, kind, format, args...)
}

// sayWait says the beginning or the end of a wait.
func (e *Env) sayWait(w *evidence.Wait, kind, format string, args ...any) {
	e.t.Helper()
	e.t.Log(e.timeline.AddWait(w, kind, format, args...))
}

func (e *Env) scaled(d time.Duration) time.Duration {
	return time.Duration(float64(d) * e.settings.Scale)
}
