package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

// Inject injects a fault into the broker of an ordinary test (see [StartKafka]), and returns once the fault has taken
// effect. If it has no effect, the test ends. A case calls [Env.Inject] instead.
//
//	heal := kafka.Inject(t, kafka.Kill())
//	require.Error(t, send())
//	heal()
//	require.NoError(t, send())
//
// heal undoes the fault, and returns once the broker works again. Any goroutine may call it, and a second call does
// nothing. A fault that is still active is healed when t ends. t may be a subtest of the test that has started the broker.
//
// A fault of the network, such as [Broker.Cut], has to hit a client, or t fails when it ends. With [Fault.For], the fault is
// over when Inject returns, so the client has to be at work before. A broker may be killed or restarted without a client.
//
// A fault of single requests, such as [Kafka.Lose], takes effect only when a client sends such a request. Inject therefore
// returns as soon as that fault is in place, unless it has [Fault.Then] or [Fault.For]. heal then waits for the effect, and
// fails the test if there is none.
func (b *Broker) Inject(t testing.TB, f Fault) (heal func()) {
	t.Helper()
	o := b.holder.ordinary
	if o == nil {
		b.holder.Helper()
		b.holder.environmentf(evidence.BadScenario, "inject %q: the broker belongs to a case, so call Env.Inject", f.Name)
	}
	f.Name = cmp.Or(f.Name, "a fault without a name")
	if o.isInFuzzTarget() {
		t.Fatalf("inject %q: the broker belongs to the testing.F, which a fuzz target cannot use: "+
			"start the broker inside the fuzz target, with its t and with testenv.Shared or testenv.Reused", f.Name)
	}
	if err := poll.RequireRealClock(); err != nil {
		t.Fatalf("inject %q: %v", f.Name, err)
	}
	if err := f.checkFor(o.holder.Case, "start this test's broker with testenv.Reused"); err != nil {
		t.Fatal(err)
	}
	i := o.begin(t, f)
	t.Cleanup(i.end) // An error may leave the fault partly applied.
	if err := i.inject(); err != nil {
		t.Fatal(err)
	}
	isOneShot := f.Heal == nil && i.laterProof == nil
	if isOneShot || f.duration > 0 {
		o.holder.Scope.Pause(f.duration)
		i.heal()
	} else {
		i.returned = time.Now()
	}
	return i.heal
}

// ordinaryInjection is a fault of an ordinary test, from its injection to its healing.
type ordinaryInjection struct {
	*ordinaryTest

	// injector is the test that has injected the fault, which may be a subtest of the broker's test.
	injector testing.TB
	life     *lifecycle.Injection
	// laterProof is the proof of a fault that waits for a request. It is nil if the injection includes the proof.
	laterProof Probe
	// hasDuration says that Inject heals the fault. returned is when Inject has left it active, or zero.
	hasDuration bool
	returned    time.Time

	healing sync.Mutex
	isOver  bool
}

// begin records a fault that is about to be applied.
func (o *ordinaryTest) begin(injector testing.TB, f Fault) *ordinaryInjection {
	o.t.Helper()
	i := &ordinaryInjection{ordinaryTest: o, injector: injector, hasDuration: f.duration > 0}
	steps := o.holder.stepsOf(f)
	if f.needsRequest && len(f.followUps) == 0 && f.duration == 0 {
		i.laterProof = f.Bites
		steps.Proof = func(context.Context) error { return nil }
	}
	mustMeet := f.ofLinks && f.hits != nil // A fault of requests has its proof in the request.
	if mustMeet {
		steps.Read = i.watch(f)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.settleEarlier()
	if mustMeet {
		o.expectMeeting(i)
	}
	if f.harms {
		o.holder.leases.MarkHarmed()
	}
	o.record.BeginFault(evidence.Begun(f.Name, steps.ProofLimit), o.faults.Latest() == nil, "injecting")
	o.holder.Tally.Log.BeginFault(f.Name)
	i.life = o.faults.Begin(steps)
	return i
}

func (i *ordinaryInjection) inject() error {
	i.t.Helper()
	ctx := i.holder.Scope.Context()
	err := i.life.Inject(ctx, ctx)
	if proof, is := errors.AsType[lifecycle.ProofError](err); is {
		return i.unproven(proof.Err)
	}
	if err != nil {
		return fmt.Errorf("inject %q: %w", i.life.Name, err)
	}
	if i.laterProof == nil {
		i.noteEffect()
	} else {
		i.record.Say("fault", "%s: in place", i.life.Name)
	}
	return nil
}

func (i *ordinaryInjection) unproven(err error) error {
	return fmt.Errorf("the fault %q was not seen to take effect: %w", i.life.Name, err)
}

func (i *ordinaryInjection) noteEffect() {
	i.t.Helper()
	wait := evidence.Begun(i.life.Name, i.life.ProofLimit).After(time.Since(i.life.Began))
	i.record.SayWait(wait, "fault", "%s: took effect", i.life.Name)
}

// heal does not call Fatal, because it may run on any goroutine.
func (i *ordinaryInjection) heal() {
	i.healing.Lock()
	defer i.healing.Unlock()
	if i.isOver {
		return
	}
	i.injector.Helper()
	i.t.Helper()
	i.isOver = true
	i.awaitEffect()
	i.noteEnd()
	if err := i.life.Undo(i.holder.Scope.Context()); err != nil {
		i.injector.Errorf("heal %q: %v", i.life.Name, err)
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.life.IsActive() {
		i.faults.NoteHealed(i.life)
		i.record.Say("heal", "%s: healed", i.life.Name)
	}
	i.holder.Tally.Log.EndFault(i.life.Name, i.faults.AnyActive())
}

// awaitEffect fails the test unless a fault that waits for a request takes effect. A test that has failed or was skipped
// may never have sent that request.
func (i *ordinaryInjection) awaitEffect() {
	i.injector.Helper()
	i.t.Helper()
	if i.laterProof == nil || i.injector.Failed() || i.injector.Skipped() {
		return
	}
	if _, err := poll.Until(i.holder.Scope.Context(), poll.Options{Budget: i.life.ProofLimit}, i.laterProof); err != nil {
		i.injector.Error(i.unproven(err))
		return
	}
	i.noteEffect()
}

// end heals the fault when its test ends, but does not start a broker that is about to be stopped.
func (i *ordinaryInjection) end() {
	i.injector.Helper()
	i.t.Helper()
	if i.life.EndsUnhealed && i.injector.Name() == i.t.Name() {
		i.healing.Lock()
		defer i.healing.Unlock()
		i.isOver = true
		return
	}
	i.settleIfActive()
	i.heal()
}
