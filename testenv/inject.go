package testenv

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
	"github.com/brokerfault/brokerfault/testenv/internal/client/subject"
	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/judge"
)

// Injected is the handle that [Env.Inject] returns, for keeping a fault active and healing it.
type Injected struct {
	env  *Env
	life *lifecycle.Injection
}

// Inject injects a fault and returns once it has taken effect ([Fault.Bites]). A fault that does not take effect fails
// the test, because the test would prove nothing.
func (e *Env) Inject(f Fault) *Injected {
	e.t.Helper()
	f.Name = cmp.Or(f.Name, "a fault without a name")
	e.endIf(f.checkFor(e.c, "in the testenv.Case, replace `Concurrent: true` with `Shares: true`"))
	if f.Met != nil {
		e.stopBeforeEarlierCleanups()
	}
	if e.c.IsUndecided() { // The test function uses a client itself.
		e.noteFunction()
	}
	e.prepareForFault(f)
	defer e.record.Announce("the injection of a fault (" + f.Name + ")")()
	i := e.applyAndProve(f)
	if f.duration != 0 && !f.isSeries {
		i.Last(f.duration)
	}
	switch {
	case !i.life.IsActive() || f.lasting:
		i.startRecovery()
	case f.duration != 0:
		i.Heal()
	}
	return i
}

// checkFor returns an error if the test must not inject the fault. advice says how to get a broker that allows every fault.
func (f Fault) checkFor(c *subject.Case, advice string) error {
	var why string
	switch {
	case f.Apply == nil || f.Bites == nil:
		why = "a fault needs Apply and a proof, Bites"
	case f.duration < 0:
		why = fmt.Sprintf("negative duration %v", f.duration)
	case c.NoFault:
		why = "the case declares NoFault"
	case f.ofBroker && c.Concurrent:
		why = "it would hit the other tests on this broker; " + advice
	default:
		return nil
	}
	return evidence.Environmentf(evidence.BadScenario, "inject %q: %s", f.Name, why)
}

// prepareForFault finishes the checks of the earlier faults, or observes the clients before the first one.
func (e *Env) prepareForFault(f Fault) {
	e.t.Helper()
	e.healAfterStall()
	e.endIf(e.judge.PrepareFault(e.holder.stepsOf(f)))
	if e.faults.Latest() == nil {
		e.busy.FindProducers()
		e.busy.FindConsumer()
	}
	e.judge.ReportMeetings(e.faults.SettleEarlier())
}

// applyAndProve returns a fault that has taken effect, or ends the test.
func (e *Env) applyAndProve(f Fault) *Injected {
	e.t.Helper()
	wait := evidence.Begun(f.Name, e.settings.Scaled(f.budget()))
	began := time.Now()
	e.record.BeginFault(wait, e.faults.Latest() == nil, "injecting")
	e.record.NoteInHistory(history.Injected, f.Name)
	e.leases.Tally().Log.BeginFault(f.Name)
	e.noteBrokers()
	e.programs.NoteFault()
	// The clean-up heals the fault from now on, because an error may leave it partly applied.
	i := &Injected{env: e, life: e.faults.Begin(e.stepsOf(f))}
	if f.harms {
		e.leases.MarkHarmed()
	}
	err := i.apply(f)
	serviceHangs := e.judge.IsServiceHang(err)
	if err != nil && !serviceHangs {
		e.endIf(e.judge.RequireRunningService()) // The proof may have waited for a service that has exited.
		e.endIf(e.judge.FaultFailed("inject", f.Name, err))
	}
	outcome := "took effect"
	if serviceHangs {
		outcome = "the service has not stopped"
	}
	e.record.SayWait(wait.After(time.Since(began)), "fault", "%s: %s", f.Name, outcome)
	if why := e.leases.Standstill(); why != "" {
		e.Note("%s", why)
	}
	e.faults.NoteProven(i.life)
	e.endIf(e.judge.JudgeStops(f.Name))
	if serviceHangs {
		e.endIf(e.judge.FailServiceHang(err))
	}
	return i
}

// stepsOf converts a fault for package lifecycle. If the fault's effect on the client is checked, it adds Read, which
// samples the client's traffic and calls.
func (e *Env) stepsOf(f Fault) lifecycle.Fault {
	steps := e.holder.stepsOf(f)
	if e.judge.WatchesClient() {
		steps.Retries = e.judge.WatchRetries(e.Context())
		readLinks := e.holder.watch(f)
		steps.Read = func() lifecycle.Reading {
			r := readLinks()
			r.Activity = e.judge.Activity()
			e.busy.AddTo(&r)
			return r
		}
	}
	return steps
}

// apply applies the fault, calls the functions of Then, and waits for Bites.
func (i *Injected) apply(f Fault) error {
	e := i.env
	ctx := e.Context()
	budget := e.settings.Scaled(f.budget())
	var timer followUpTimer
	acted, err := e.leases.Together(i.life, "inject", func() error {
		applying := service.WithTiming(ctx, service.Timing{
			For: f.duration, Within: budget, Traffic: e.settings.Scaled(time.Duration(waits.Traffic)),
		})
		return i.life.Inject(context.WithValue(applying, followUpTimerKey{}, &timer), ctx)
	})
	if err == nil && !acted {
		// Another test of the cohort has applied the fault, but each test calls its own functions of Then.
		followUps := poll.NoRetry(poll.InOrder(f.followUps...))
		_, err = poll.Until(ctx, poll.Options{Budget: budget}, followUps)
	}
	e.faults.Clock.Hidden = 0
	if !f.ofLinks { // Other faults often consist of slow steps, so their duration says nothing about the client.
		return err
	}
	e.faults.Clock.Hidden = time.Duration(timer.total.Load())
	waitedForClient := timer.running.Load() > 0 || e.faults.Clock.Hidden > budget/2
	if err != nil && waitedForClient {
		return fmt.Errorf("%w; %s", err, judge.ThenAdvice)
	}
	return err
}

// startRecovery starts the clock of a fault that the client has to recover from without Heal being called.
func (i *Injected) startRecovery() {
	e := i.env
	e.t.Helper()
	e.judge.NoteChanceToRecover()
	if !i.life.IsActive() {
		i.life.NoteEnd()
		e.leases.Tally().Log.EndFault(i.life.Name, e.faults.AnyActive())
	}
	e.faults.StartRecovery(i.life, "fault")
	e.noteCalm()
}

// Last keeps the fault active for d, which BROKERFAULT_SCALE does not change. It checks nothing: use [Env.Holds] for a
// claim about that time.
func (i *Injected) Last(d time.Duration) {
	e := i.env
	e.t.Helper()
	if d < 0 {
		e.environmentf(evidence.BadScenario, "let %q last: negative duration %v", i.life.Name, d)
	}
	e.Note("%s: lasts for %v", i.life.Name, d)
	defer e.record.Announce("the end of a fault (" + i.life.Name + ")")()
	if !e.scope.Pause(d) {
		e.environmentf(e.judge.Interrupted(nil), "let %q last: %v", i.life.Name, context.Cause(e.Context()))
	}
}

// Heal undoes the fault; a second call does nothing. The clock of [Env.Recovers] starts when Heal returns.
func (i *Injected) Heal() {
	e := i.env
	e.t.Helper()
	if !i.life.IsActive() {
		return
	}
	e.endIf(e.judge.RejectProgramMistake())
	wait := evidence.Begun(i.life.Name, e.settings.Scaled(lease.HealLimit))
	began := time.Now()
	defer e.record.Announce("the healing of a fault (" + i.life.Name + ")")()
	e.record.Trace(wait, "heal", "%s: healing", i.life.Name)
	e.judge.NoteChanceToRecover()
	i.life.AskMet()
	i.life.NoteEnd()
	if _, err := e.leases.Together(i.life, "heal", func() error { return i.life.Undo(e.Context()) }); err != nil {
		e.endIf(e.judge.FaultFailed("heal", i.life.Name, err))
	}
	e.record.NoteInHistory(history.Healed, i.life.Name)
	e.faults.NoteHealed(i.life)
	e.noteCalm()
	e.leases.Tally().Log.EndFault(i.life.Name, e.faults.AnyActive())
	e.record.SayWait(wait.After(e.faults.Clock.Start.Sub(began)), "heal", "%s: healed", i.life.Name)
	e.endIf(e.judge.JudgeStops(i.life.Name))
}

// healAfterStall heals the lasting faults, so that a stalled client can catch up for the remaining
// checks. The scenario heals the other faults itself, and may have checks that need them.
func (e *Env) healAfterStall() {
	e.t.Helper()
	if e.judge.TakeStall() {
		e.healActive(func(i *lifecycle.Injection) bool { return i.Lasting })
	}
}

// healActive heals the matching faults, the latest first.
func (e *Env) healActive(condition func(*lifecycle.Injection) bool) {
	e.t.Helper()
	for _, i := range slices.Backward(e.faults.All()) {
		if condition(i) {
			(&Injected{e, i}).Heal()
		}
	}
}
