package testenv

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
)

// confirmInterval is the time between two readings of the links.
const confirmInterval = 20 * time.Millisecond

// claimedRecovery is a wait that has passed, and whose recovery the links may not have seen yet.
type claimedRecovery struct {
	claim string
	// start is that of the clock. A zero budget reports no time.
	start        time.Time
	took, budget time.Duration
	probes       int
	// done is closed once the links have seen the recovery, or once missing says what they have not seen in time.
	done    chan struct{}
	missing error
}

// confirmation returns a function that reports what the links have not seen of a recovery from the latest fault. Any
// goroutine may call it.
func (e *Env) confirmation(c lifecycle.Claim) func() error {
	i := e.faults.Recovering()
	if i == nil || i.Read == nil {
		return func() error { return nil }
	}
	observed, brokers := i.Observe(), slices.Clone(e.brokers)
	return func() error {
		o := observed
		o.Now.Traffic, o.Now.Published = trafficOf(brokers), publishedTo(brokers)
		return o.Confirm(c)
	}
}

// watch waits until the recovery is confirmed, at most until the deadline. Its time then counts up to that moment.
func (r *claimedRecovery) watch(e *Env, deadline time.Time, confirm func() error) {
	for r.missing = confirm(); r.missing != nil; r.missing = confirm() {
		if time.Now().After(deadline) || !e.pause(confirmInterval) {
			return
		}
		r.took = min(r.budget, time.Since(r.start))
	}
}

// claimRecovery reports a recovery once the links have seen it. It does not wait for that, because the next wait may be
// the first that makes the client send something.
func (e *Env) claimRecovery(r *claimedRecovery) {
	e.t.Helper()
	confirm := e.confirmation(lifecycle.Claim{})
	if !e.faults.Strict || e.isCutOff() || confirm() == nil {
		e.reportRecovery(r)
		return
	}
	e.Note("%s: the probe succeeds, but the links have not seen the client work with the broker yet", r.claim)
	r.done = make(chan struct{})
	e.claimed = append(e.claimed, r)
	e.work.Go(func() {
		defer close(r.done)
		r.watch(e, r.start.Add(r.budget), confirm)
	})
}

// judgeRecoveries ends the case if the links have not seen a recovery that it has claimed. It runs before each further
// fault, and at the end.
func (e *Env) judgeRecoveries() {
	e.t.Helper()
	claimed := e.claimed
	e.claimed = nil
	for _, r := range claimed {
		<-r.done
		e.judgeRecovery(r, awaitResponse+"; if it only requires Close or an error, use Within in place of Recovers")
	}
}

const awaitResponse = "let the probe wait for the broker's response, as a synchronous send or the receipt of a new message does"

func (e *Env) judgeRecovery(r *claimedRecovery, advice string) {
	e.t.Helper()
	if r.missing == nil {
		e.reportRecovery(r)
		return
	}
	if kind := e.interrupted(nil); kind != "" {
		e.endUnproven(kind, "%s: %v", r.claim, context.Cause(e.ctx))
	}
	if e.failures.continued() {
		return // The failure explains the silence.
	}
	e.judgeMeetings() // A client that has not even met the fault needs other advice.
	e.endUnproven(evidence.RecoveryNotSeen, "%s: the probe succeeds without the broker, so the client may be stalled: %v; %s",
		r.claim, r.missing, advice)
}

func (e *Env) reportRecovery(r *claimedRecovery) {
	e.t.Helper()
	if r.budget == 0 {
		return
	}
	wait := evidence.Begun(r.claim, r.budget).After(r.took)
	e.sayWait(wait, "recovered", "%s: %v of %v (%d probes)", r.claim, r.took.Round(time.Millisecond), r.budget, r.probes)
	e.noteRecovery(r.claim, r.took, r.budget)
}

// warnOfSilence warns of a case that passes although its client has not used the broker since the last fault was over.
func (e *Env) warnOfSilence() {
	e.t.Helper()
	claimed := e.faults.Clock.Tightest.Budget > 0
	neverOver := e.faults.AwaitsHealing() || (e.isCutOff() && !claimed)
	if !e.isPassing() || neverOver || lifecycle.ConsequenceOf(e.faults.Strict, claimed) == lifecycle.Passes {
		return
	}
	missing := e.confirmation(lifecycle.Claim{})()
	missedFault := slices.ContainsFunc(e.warnings, func(w evidence.FailedCheck) bool { return w.Check == evidence.FaultMetCheck })
	if missing == nil || missedFault {
		return
	}
	const claim = "the client works with the broker again"
	e.addWarning(evidence.FailedCheck{
		Check: evidence.RecoverySeenCheck, Symptom: Violation, Warning: true, Claim: claim, Reason: fmt.Sprintf("%s: %v", claim, missing),
		Fault: e.faults.Recovering().Name, Expected: claim, Observed: missing.Error() + ", so the case proves no recovery",
		Responsible: "the case", Hint: "that is expected if the case only requires Close or an error; otherwise " + awaitResponse,
	})
}
