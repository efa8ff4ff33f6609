package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/history"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// Injected is a fault that has been injected.
type Injected struct {
	env  *Env
	life *lifecycle.Injection
}

// healLimit has room for a broker's start.
const healLimit = readyLimit + 30*time.Second

// Inject injects a fault and returns once it is proven to have taken effect. A fault that does
// not take effect fails the test, which would prove nothing.
func (e *Env) Inject(f Fault) *Injected {
	e.t.Helper()
	f.Name = cmp.Or(f.Name, "a fault without a name")
	if f.Apply == nil || f.Bites == nil {
		e.endUnproven(evidence.BadScenario, "inject %q: a fault needs Apply and a proof, Bites", f.Name)
	}
	if e.c.NoFault {
		e.endUnproven(evidence.BadScenario, "inject %q: the case declares NoFault", f.Name)
	}
	if f.ofBroker && e.c.Concurrent {
		e.endUnproven(evidence.BadScenario,
			"inject %q: it would hit other tests on the same broker, for the case is Concurrent; take Shares in its place", f.Name)
	}
	within := e.scaled(f.budget())
	e.healAfterStall()
	e.judgeRecoveries()
	for _, step := range e.beforeEachFault {
		step()
	}
	if e.faults.Latest() == nil {
		e.studyBusyClients()
	}
	e.reportMeetings(e.faults.SettleEarlier())
	wait, began := evidence.Begun(f.Name, within), time.Now()
	defer e.announce("the injection of a fault (" + f.Name + ")")()
	e.trace(wait, "fault", "%s: injecting", f.Name)
	e.markLogs()
	e.noteInHistory(history.Injected, f.Name)
	// It may be partly applied after an error, so it is healed in any case.
	i := &Injected{env: e, life: e.faults.Begin(e.stepsOf(f, e.judgesClient()))}
	e.harmed = e.harmed || f.harms
	var then thenClock
	acted, err := e.withCohort(i.life, "inject", func() error {
		return i.life.Inject(context.WithValue(e.ctx, thenClockKey{}, &then), e.ctx)
	})
	if err == nil && !acted { // Each test of a cohort has its own steps after the fault.
		_, err = poll.Until(e.ctx, poll.Options{Budget: e.scaled(f.budget())}, NoRetry(inOrder(f.then...)))
	}
	if e.faults.Clock.Hidden = 0; f.ofLinks { // Other faults are often composed of slow steps.
		e.faults.Clock.Hidden = time.Duration(then.took.Load())
	}
	if err != nil && f.ofLinks && (then.unfinished.Load() > 0 || e.faults.Clock.Hidden > within/2) {
		err = fmt.Errorf("%w; %s", err, thenAdvice)
	}
	if proof, failed := errors.AsType[lifecycle.ProofError](err); failed {
		e.notProven(f.Name, proof.Err)
	} else if err != nil {
		e.endUnproven(kindOfFaultError(err), "inject %q: %v", f.Name, err)
	}
	e.sayWait(wait.After(time.Since(began)), "fault", "%s: took effect", f.Name)
	if why := e.standstill(); why != "" {
		e.Note("%s", why)
	}
	e.faults.NoteProven(i.life)
	if f.duration != 0 {
		i.Last(f.duration)
	}
	if !i.life.IsActive() || f.lasting {
		e.noteChanceToRecover()
	}
	switch {
	case !i.life.IsActive():
		i.life.NoteEnd()
		e.faults.StartRecovery(i.life, "fault")
	case f.lasting:
		e.faults.StartRecovery(i.life, "fault")
	case f.duration != 0:
		i.Heal()
	}
	return i
}

// recordFaults is Inject for faults that are over.
func (e *Env) recordFaults(name string, unproven error) {
	e.t.Helper()
	wait := evidence.Begun(name, 0)
	e.trace(wait, "fault", "%s: injected by the workload", name)
	e.markLogs()
	if unproven != nil {
		e.notProven(name, unproven)
	}
	e.sayWait(wait.After(0), "fault", "%s: took effect", name)
	e.faults.NoteProven(nil)
}

// kindOfFaultError does not blame a fault for go test's time limit.
func kindOfFaultError(err error) evidence.ReasonKind {
	if errors.As(err, new(*outOfTime)) {
		return evidence.OutOfTime
	}
	return evidence.FaultFailed
}

// markLogs notes where the brokers' logs are at the first fault.
func (e *Env) markLogs() {
	if e.logsAtFault != nil {
		return
	}
	e.logsAtFault = map[string]int64{}
	for _, b := range e.brokers {
		for _, n := range b.nodes {
			e.logsAtFault[n.LogFile()] = size(n.LogFile())
		}
	}
}

// Last lets the fault last for a duration, which BROKERFAULT_SCALE does not change. It checks
// nothing: use [Env.Holds] for a claim about that time.
func (i *Injected) Last(d time.Duration) {
	e := i.env
	e.t.Helper()
	if d < 0 {
		e.endUnproven(evidence.BadScenario, "let %q last: negative duration %v", i.life.Name, d)
	}
	e.Note("%s: lasts for %v", i.life.Name, d)
	defer e.announce("the end of a fault (" + i.life.Name + ")")()
	if !e.pause(d) {
		e.endUnproven(e.interrupted(nil), "let %q last: %v", i.life.Name, context.Cause(e.ctx))
	}
}

// pause reports whether a duration has passed before the test has ended.
func (e *Env) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-e.ctx.Done():
		return false
	}
}

// Heal undoes the fault; a second call does nothing. The clock of Recovers
// starts when it returns.
func (i *Injected) Heal() {
	e := i.env
	e.t.Helper()
	if !i.life.IsActive() {
		return
	}
	wait, began := evidence.Begun(i.life.Name, e.scaled(healLimit)), time.Now()
	defer e.announce("the healing of a fault (" + i.life.Name + ")")()
	e.trace(wait, "heal", "%s: healing", i.life.Name)
	e.noteChanceToRecover()
	i.life.NoteEnd()
	if _, err := e.withCohort(i.life, "heal", func() error { return i.life.Undo(e.ctx) }); err != nil {
		e.endUnproven(kindOfFaultError(err), "heal %q: %v", i.life.Name, err)
	}
	e.noteInHistory(history.Healed, i.life.Name)
	e.faults.NoteHealed(i.life)
	e.sayWait(wait.After(e.faults.Clock.Start.Sub(began)), "heal", "%s: healed", i.life.Name)
}

// healActive heals the active faults that meet a condition, the latest first.
func (e *Env) healActive(condition func(*lifecycle.Injection) bool) {
	e.t.Helper()
	for _, i := range slices.Backward(e.faults.All()) {
		if condition(i) {
			(&Injected{e, i}).Heal()
		}
	}
}
