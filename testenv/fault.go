package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/history"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// Fault describes a failure to inject: how to apply it, how to verify that it took effect, and how
// to undo it.
type Fault struct {
	// Name says what is wrong while it lasts: "the backlog quota is exceeded".
	Name string
	// Apply injects it.
	Apply func(ctx context.Context) error
	// Bites is the proof: it succeeds once the fault has taken effect. It must
	// be able to fail; a fault without proof is rejected. If it returns an error of a connection, of an
	// admin call or of a context, the report says that the proof could not run; any other error means
	// that the fault had no effect.
	Bites Probe
	// BitesWithin bounds Apply and, again, Bites; zero is 30 s.
	BitesWithin time.Duration
	// Heal undoes it; nil means that the fault needs no undoing. It is tried
	// until it succeeds, within three and a half minutes: a broker that has just come back may
	// reject an administrative call at first.
	Heal func(ctx context.Context) error
	// Met succeeds once the client under test has met the fault. It is only for a fault whose effect the links cannot
	// see, such as a new partition. With nil, the client has to lose a connection, wait, or get an error response.
	Met Probe

	// hits selects the nodes whose links show the fault's effect on clients. It is nil for other faults.
	hits *Broker
	// freezes says that those nodes stop responding, and keep their connections.
	freezes bool
	// slows says that those nodes respond, but slowly.
	slows bool
	// causesErrors says that a client which meets the fault gets an error response, and that the links can read it.
	causesErrors bool
	// effect, if it is not nil, returns what the fault itself knows to have done to the client, or "".
	effect func() string
	// duration is that of For.
	duration time.Duration
	// harms says that a broker is no longer what its spec says, even when it is healed.
	harms bool
	// ofBroker says that it hits all clients of the broker, and so every test that uses it.
	ofBroker bool
	// ofLinks says that it hits only connections or frames, and so moves no leader.
	ofLinks bool
	// then has the functions of Then. In a cohort, the tests that do not apply the fault call them too.
	then []func(ctx context.Context) error
	// lasting says that it stays until the clean-up.
	lasting bool
	// endsUnhealed says that the clean-up need not heal it: a killed broker would be started only to
	// be stopped.
	endsUnhealed bool
}

// Then returns the fault with something to be started once it was applied, and before
// the proof: the client's call that a fault of the wire is to hit. It must not wait
// for what the fault keeps back, so start a blocking call with [Env.Go]. If after a fault of the wire it
// outlasts the budget of the next [Env.Recovers], it may have hidden a stall, and the case has no verdict.
func (f Fault) Then(start func(ctx context.Context) error) Fault {
	apply := f.Apply
	if apply == nil || start == nil {
		return f
	}
	timed := func(ctx context.Context) error {
		if clock, is := ctx.Value(thenClockKey{}).(*thenClock); is {
			defer clock.start()()
		}
		return start(ctx)
	}
	f.Apply, f.then = inOrder(apply, timed), append(slices.Clip(f.then), start)
	return f
}

const thenAdvice = "the function of Then must not wait for the client: start its call with Env.Go"

type thenClockKey struct{}

// thenClock measures the functions of Then during one injection.
type thenClock struct{ unfinished, took atomic.Int64 }

func (c *thenClock) start() (stop func()) {
	began := time.Now()
	c.unfinished.Add(1)
	return func() {
		c.took.Add(int64(time.Since(began)))
		c.unfinished.Add(-1)
	}
}

// Lasting returns the fault as a lasting one: other brokers make up for it, or the client has to.
// The clock of [Env.Recovers] starts when it is injected, clients are judged while it is
// active, and the clean-up heals it.
func (f Fault) Lasting() Fault {
	f.lasting, f.duration = f.Heal != nil, 0
	return f
}

// For returns the fault with a duration: [Env.Inject] lets it last that long after its proof, heals it, and only
// then returns. BROKERFAULT_SCALE does not change the duration.
func (f Fault) For(d time.Duration) Fault {
	f.duration, f.lasting = d, false
	return f
}

// isRepeatable reports whether the fault is known to work again once it is over.
func (f Fault) isRepeatable() bool { return (f.ofLinks || f.hits != nil) && !f.lasting && !f.harms }

// budget returns BitesWithin or its default.
func (f Fault) budget() time.Duration { return cmp.Or(f.BitesWithin, 30*time.Second) }

// Injected is a fault that has been injected.
type Injected struct {
	env     *Env
	fault   Fault
	healed  bool
	meeting meeting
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
		e.endUnproven(evidence.BadScenario, "inject %q: it would hit other tests on the same broker, for the case is Concurrent; take Shares in its place", f.Name)
	}
	within := e.scaled(f.budget())
	e.healAfterStall()
	for len(e.beforeFault) > 0 {
		step := e.beforeFault[0]
		e.beforeFault = e.beforeFault[1:]
		step()
	}
	e.settleEarlierFaults()
	wait, began := evidence.Begun(f.Name, within), time.Now()
	defer e.announce("the injection of a fault (" + f.Name + ")")()
	e.trace(wait, "fault", "%s: injecting", f.Name)
	e.markLogs()
	e.noteInHistory(history.Injected, f.Name)
	e.unprepared = e.unprepared || len(e.faults) == 0 && !e.judged
	i := &Injected{env: e, fault: f, healed: f.Heal == nil, meeting: e.newMeeting(f)}
	// It may be partly applied after an error, so it is healed in any case.
	e.faults = append(e.faults, i)
	e.harmed = e.harmed || f.harms
	var then thenClock
	acted, err := e.withCohort(f, "inject", func() error { return f.applyAndProve(context.WithValue(e.ctx, thenClockKey{}, &then), within) })
	if err == nil && !acted { // Each test of a cohort has its own steps after the fault.
		_, err = poll.Until(e.ctx, poll.Options{Budget: e.scaled(f.budget())}, NoRetry(inOrder(f.then...)))
	}
	if e.spentInThen = 0; f.ofLinks { // Other faults are often composed of slow steps.
		e.spentInThen = time.Duration(then.took.Load())
	}
	if err != nil && f.ofLinks && (then.unfinished.Load() > 0 || e.spentInThen > within/2) {
		err = fmt.Errorf("%w; %s", err, thenAdvice)
	}
	if proof, failed := errors.AsType[failedProof](err); failed {
		e.notProven(f.Name, proof.error)
	} else if err != nil {
		e.endUnproven(kindOfFaultError(err), "inject %q: %v", f.Name, err)
	}
	e.sayWait(wait.After(time.Since(began)), "fault", "%s: took effect", f.Name)
	if why := e.standstill(); why != "" {
		e.Note("%s", why)
	}
	e.injected, e.judged = e.injected+1, false
	if f.duration != 0 {
		i.Last(f.duration)
	}
	switch {
	case i.healed:
		i.meeting.noteEnd()
		e.startRecovery("fault")
	case f.lasting:
		e.startRecovery("fault")
	case f.duration != 0:
		i.Heal()
	}
	return i
}

// startRecovery starts the clock of Recovers at an event.
func (e *Env) startRecovery(event string) {
	e.recoveryStart, e.recoveryEvent = time.Now(), event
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
	e.injected, e.judged = e.injected+1, false
}

// failedProof is the error of a fault that was applied and then not seen to take effect.
type failedProof struct{ error }

func (f Fault) applyAndProve(ctx context.Context, within time.Duration) error {
	if _, err := poll.Until(ctx, poll.Options{Budget: within}, NoRetry(f.Apply)); err != nil {
		return err
	}
	if _, err := poll.Until(ctx, poll.Options{Budget: within}, poll.Probe(f.Bites)); err != nil {
		return failedProof{err}
	}
	return nil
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
		e.endUnproven(evidence.BadScenario, "let %q last: negative duration %v", i.fault.Name, d)
	}
	e.Note("%s: lasts for %v", i.fault.Name, d)
	defer e.announce("the end of a fault (" + i.fault.Name + ")")()
	if !e.pause(d) {
		e.endUnproven(e.interrupted(nil), "let %q last: %v", i.fault.Name, context.Cause(e.ctx))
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
	if i.healed {
		return
	}
	wait, began := evidence.Begun(i.fault.Name, e.scaled(healLimit)), time.Now()
	defer e.announce("the healing of a fault (" + i.fault.Name + ")")()
	e.trace(wait, "heal", "%s: healing", i.fault.Name)
	i.meeting.noteEnd()
	if _, err := e.withCohort(i.fault, "heal", func() error {
		_, err := poll.Until(e.ctx, poll.Options{Budget: e.scaled(healLimit), Every: 200 * time.Millisecond}, i.fault.Heal)
		return err
	}); err != nil {
		e.endUnproven(kindOfFaultError(err), "heal %q: %v", i.fault.Name, err)
	}
	i.healed = true
	e.noteInHistory(history.Healed, i.fault.Name)
	e.startRecovery("healing")
	e.sayWait(wait.After(e.recoveryStart.Sub(began)), "heal", "%s: healed", i.fault.Name)
}
