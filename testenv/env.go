package testenv

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/supervisor"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/client/busy"
	"github.com/brokerfault/brokerfault/testenv/internal/client/program"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/sweep"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/gomod/built"
	"github.com/brokerfault/brokerfault/testenv/internal/support/goroutine"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/scope"
	"github.com/brokerfault/brokerfault/testenv/internal/support/settings"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/panicking"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/record"
)

// Env owns everything that a scenario starts. When the test ends, also after a
// failure or a panic, it heals the faults, waits for the goroutines, closes the
// clients, writes the evidence and stops the brokers, in that order. Its
// methods are for the test's goroutine, except where noted. Probes may call Log and Note.
//
// A store that the test starts before [Env.RunService] or [Env.RunProgram], and stops with t.Cleanup, outlives the service.
// Such a clean-up runs after the clients are closed and [Env.Context] is canceled, and before the brokers are stopped.
type Env struct {
	t        testing.TB
	c        *subject.Case
	settings settings.Settings

	// Each of these components owns a part of the test's state. None of them can end the test: they return the reason,
	// and Env passes it to endIf.
	scope    *scope.Scope
	leases   *lease.Set
	faults   lifecycle.Faults
	busy     *busy.Set
	services service.Set
	programs program.Set
	judge    *judge.Judge
	record   *record.Record

	holder *holder
	table  table
}

// New begins a case, and fails the test if a setting is invalid.
//
// Unless the case has [NoClient], each fault has to affect the client, and each recovery has to involve the broker. If the
// traffic through the links (the proxies in front of the broker) shows otherwise, the test ends as inconclusive.
func New(t testing.TB, c Case) *Env {
	t.Helper()
	if _, isFuzzTest := t.(*testing.F); isFuzzTest {
		t.Fatal("a case cannot belong to a testing.F, which its fuzz target cannot use: begin the case inside the target, with its t")
	}
	e := newEnv(t, c)
	e.record.ReportCase()
	e.t.Cleanup(e.cleanup)
	e.t.Cleanup(e.runFinalChecks)
	context.AfterFunc(e.t.Context(), e.services.Release)
	e.begin()
	return e
}

func newEnv(t testing.TB, c Case) *Env {
	e := &Env{t: t, c: c.private()}
	e.c.OfUser = built.IsUsersPackage()
	if suite, is := t.(hooks.Suite); is {
		e.t = suite.TB
		e.c.OfSuite = true
	}
	e.table = table{test: e.t, goroutine: goroutine.ID()}
	owners := new(hooks.Owners)
	labelled := panicking.LabelRun(e.t.Name(), e.t.Context())
	noteCleanup := func(step string, took time.Duration, err error) {
		e.t.Helper()
		e.judge.NoteCleanup(step, took, err)
	}
	e.scope = scope.New(hooks.With(labelled, owners), e.t.Helper, noteCleanup)
	limitByTimeout(e.t, e.scope)
	progress := func(event lease.Event) {
		e.t.Helper()
		e.record.Progress(event)
	}
	options := lease.Options{
		Name: e.t.Name(), Case: e.c, Settings: &e.settings, Scope: e.scope,
		Progress: progress, Helper: e.t.Helper, Tally: new(tally.Tally),
	}
	e.holder = newHolder(options, e.endIf)
	e.holder.skip = e.Unsupported
	e.leases = e.holder.leases
	e.record = record.New(e.t, e.c, &e.settings, e.scope, e.leases)
	e.judge = judge.New(e.t, e.c, &e.settings, e.scope, e.leases, &e.faults, e.record)
	e.busy = busy.NewSet(e.scope, e.leases, e.judge.NoteCall)
	*owners = hooks.Owners{
		Env: privateEnv{e}, Test: e.t, Case: e.c, Settings: &e.settings,
		Leases: e.leases, Faults: &e.faults, Busy: e.busy, Services: &e.services, Programs: &e.programs,
		Judge: e.judge, Record: e.record,
	}
	return e
}

// limitByTimeout makes a scope end shortly before go test's -timeout.
func limitByTimeout(t testing.TB, life *scope.Scope) {
	// A benchmark has no deadline, and neither has a test on a virtual clock.
	if limited, is := t.(interface{ Deadline() (time.Time, bool) }); is && !poll.IsVirtual() {
		if deadline, has := limited.Deadline(); has {
			life.SetDeadline(deadline)
		}
	}
}

// begin reads the settings, and ends the test if the case is invalid or cannot run.
func (e *Env) begin() {
	e.t.Helper()
	s, err := settings.FromEnvironment()
	if err = errors.Join(err, sweep.CheckSettings(s)); err != nil {
		e.environmentf(evidence.BadSettings, "read the settings: %v", err)
	}
	e.settings = s
	if e.c.Broker != "" {
		e.endIf(e.c.CheckBroker())
		e.record.Attr("broker", e.c.Broker)
	}
	e.endIf(e.c.CheckKnown())
	if s.List {
		e.record.List()
		e.NotRun("BROKERFAULT_LIST=1 only lists")
	}
	if err := supervisor.Supported(); err != nil {
		e.endUnsupported(err, testing.Short())
	}
	if err := e.record.DisableCache(); err != nil {
		e.environmentf(evidence.BadSettings, "%v", err)
	}
	if e.c.Name == "" {
		e.Note("the case has no Name: faultgate neither lists nor runs it by name")
	} else {
		e.record.Say("case", "%s: %s", e.c.Name, e.c.Claim)
	}
	if e.c.Tested().IsLibrary() {
		if !e.c.IsUndecided() {
			e.record.ReportClient()
		}
		e.endIf(checkVersions(e.Context(), e.t, e.c, e.record))
	}
}

// checkVersions returns an error if a test is built with other clients than its service ships, and warns if it cannot tell.
func checkVersions(ctx context.Context, t testing.TB, c *subject.Case, r *record.Record) error {
	t.Helper()
	warning, err := c.CheckVersions(ctx)
	if warning != "" {
		r.Note("warning: %s", warning)
	}
	return err
}

// endUnsupported ends a test on an operating system without brokers. Only -short skips it, because plain go test would
// otherwise print ok although no case has run.
func (e *Env) endUnsupported(reason error, isShort bool) {
	e.t.Helper()
	if isShort {
		e.NotRun("%v", reason)
	}
	e.environmentf(evidence.BadSettings, "%v, or skip the cases with go test -short", reason)
}

// endIf ends the test if reason is not nil. The judge decides whether the test fails or is skipped.
func (e *Env) endIf(reason error) {
	if reason == nil {
		return
	}
	e.t.Helper()
	e.table.end(e.judge.End(reason))
}

// environmentf ends the test because nothing can be proven. The verdict is inconclusive, unless a check has failed.
func (e *Env) environmentf(kind evidence.ReasonKind, format string, args ...any) {
	e.t.Helper()
	e.endIf(evidence.Environmentf(kind, format, args...))
}

// Context returns a context that is canceled when the test ends, when a broker exits unexpectedly, or shortly before go
// test's -timeout.
func (e *Env) Context() context.Context { return e.scope.Context() }

// UniqueName returns name with a suffix that no other test has, for the topics, groups and namespaces
// of a case that shares its cluster. The suffix is a hyphen followed by lowercase letters and digits.
func (e *Env) UniqueName(name string) string { return UniqueName(name) }

// Full reports whether BROKERFAULT_PROFILE is "full", which asks for the timings of the original incidents.
func (e *Env) Full() bool { return e.settings.Profile == "full" }

// ByProfile returns full if [Env.Full] is true, and fast otherwise.
func (e *Env) ByProfile(fast, full time.Duration) time.Duration {
	if e.Full() {
		return full
	}
	return fast
}

// Go runs f on a goroutine that the Env waits for. Its context ends with the test. A panic of f fails the case, as one of
// the function of [Env.RunService] does.
func (e *Env) Go(f func(ctx context.Context)) {
	if f != nil {
		service.Go(e.scope, e.judge, f)
	}
}

// CloseAtEnd registers a client to be closed at the end, before the brokers are stopped. A close that has not returned
// after 75 s fails the check client/closes. A nil function is ignored. A probe may call CloseAtEnd too, so that the probe
// of [Env.Witness] returns even if its client's Close hangs.
func (e *Env) CloseAtEnd(name string, closeClient func()) {
	if closeClient != nil {
		e.scope.CloseAtEnd(name, closeClient)
	}
}

// NotRun ends the test with the verdict "not run" and the reason. With BROKERFAULT_REQUIRE=1 the test also fails.
func (e *Env) NotRun(format string, args ...any) {
	e.t.Helper()
	if e.settings.Require && !e.settings.List {
		reason := e.record.Hide(fmt.Sprintf(format, args...))
		e.judge.NotRun(reason)
		const fails = true
		e.table.end("not run, and BROKERFAULT_REQUIRE=1 asks for every test to run: "+reason, fails)
	}
	e.Unsupported(format, args...)
}

// Unsupported ends the test with the verdict "not run" and the reason, even with BROKERFAULT_REQUIRE=1. Use it for a
// feature that the client or the broker lacks on every machine.
func (e *Env) Unsupported(format string, args ...any) {
	e.t.Helper()
	reason := e.record.Hide(fmt.Sprintf(format, args...))
	e.judge.NotRun(reason)
	const fails = false
	e.table.end("not run: "+reason, fails)
}
