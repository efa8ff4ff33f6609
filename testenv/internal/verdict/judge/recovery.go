package judge

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/fault/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/record"
)

// ThenAdvice is the hint for a case whose Then function has waited for the client.
const ThenAdvice = "the function of Then must not wait for the client: start its call with Env.Go"

const awaitResponse = "let the probe wait for the broker's response, as a synchronous send or the receipt of a new message does"

// slowProbe is a threshold: a successful probe that takes longer is assumed to have waited for the broker.
const slowProbe = 2 * time.Second

// ConfirmInterval is the time between two readings of the proxies' traffic.
const ConfirmInterval = 20 * time.Millisecond

// Recovery is a wait that passed after a fault. Traffic between client and broker may still have to confirm it.
type Recovery struct {
	Claim string
	// Start is when the recovery clock started. With a zero Budget, no time is reported.
	Start  time.Time
	Budget time.Duration
	// Missing describes the expected traffic that was not seen in time.
	Missing error

	took time.Duration
	// done is closed once traffic confirms the recovery, or Missing is final.
	done chan struct{}
}

// Deadline returns the end of the recovery's budget.
func (r *Recovery) Deadline() poll.Deadline { return poll.Deadline{From: r.Start, Budget: r.Budget} }

// AwaitRecovery waits until a probe succeeds. The budget counts from the latest heal, or from the injection of a fault
// that is lasting or needs no healing. If an earlier check has failed, it counts from this call. The Recovery is nil if
// the wait fails.
func (j *Judge) AwaitRecovery(c Check, claim string, budget time.Duration, probe poll.Probe) (_ *Recovery, end error) {
	j.t.Helper()
	clock := &j.faults.Clock
	if clock.Start.IsZero() {
		why := "no fault was injected"
		if j.faults.AwaitsHealing() {
			why = "no fault was healed"
		}
		return nil, evidence.Environmentf(evidence.BadScenario, "%s: %s, so there is nothing to recover from", claim, why)
	}
	budget = j.budget(c, claim, budget)
	if j.Continues() {
		// The waits since the failure took time that the scenario did not plan for.
		clock.Restart("start of this wait")
	}
	left := budget - poll.Since(clock.Start)
	if left <= 0 {
		return nil, evidence.Environmentf(evidence.BadScenario,
			"%s: the budget of %v had expired before the wait began: wait sooner after the %s, or raise the budget",
			claim, budget, clock.Event)
	}
	defer j.record.Announce(claim)()
	j.record.Trace(evidence.Begun(claim, budget), "recovers", "%s, budget %v, counted from the %s (%v ago)",
		claim, budget, clock.Event, poll.Since(clock.Start).Round(time.Millisecond))
	c.begin(probe, clock.Start)
	left += c.SteadyFor
	recovered := j.record.Time(record.Recovery)
	r, err := j.until(c, left)
	recovered()
	took := poll.Since(clock.Start)
	if c.SteadySince != nil {
		took = poll.Between(clock.Start, c.SteadySince())
	}
	switch {
	case err != nil:
		if late, is := errors.AsType[*poll.NotWithin](err); is && late.Budget == left {
			late.Budget = budget // The message names the whole budget, and not the part that was left for this call.
		}
		return nil, j.Fail(c, claim, budget, err)
	case clock.Hidden > budget:
		return nil, evidence.Environmentf(evidence.BadScenario, "%s: a stall may have passed during the injection, which took %v; %s",
			claim, clock.Hidden.Round(time.Millisecond), ThenAdvice)
	case j.isBypassed():
		return nil, evidence.Environmentf(evidence.BadScenario,
			"%s: no client has connected through the links, so the faults hit nothing; "+
				"give the client under test Addresses, not AdminAddresses", claim)
	}
	j.faults.NoteWait()
	clock.Hidden = 0
	hasWaited := r.Probes > 1 || r.Took > slowProbe
	if c.SteadySince == nil && hasWaited {
		j.requests.probeNeedsBroker = true
	}
	return &Recovery{Claim: claim, Start: clock.Start, Budget: budget, took: took}, nil
}

// confirmation returns a function that fails until the traffic confirms a recovery from the latest fault. Any goroutine
// may call it.
func (j *Judge) confirmation(c lifecycle.ReportedRecovery) func() error {
	i := j.faults.Recovering()
	if i == nil || i.Read == nil {
		return func() error { return nil }
	}
	before := i.Observe()
	meter := j.leases.Meter()
	requests := j.leases.Tally()
	return func() error {
		o := before
		o.Now.Traffic = meter.Traffic()
		o.Now.Published = requests.Sent()
		if c.Consumes {
			o.Now.Polled = requests.Read().Polled(time.Now())
		}
		return o.Confirm(c)
	}
}

// Confirm checks a recovery that a probe has reported: it waits until the links see the client work with the broker
// again, or until the deadline. The recovery time includes this wait.
func (j *Judge) Confirm(r *Recovery, deadline poll.Deadline, c lifecycle.ReportedRecovery) {
	j.watch(r, deadline, j.confirmation(c))
}

func (j *Judge) watch(r *Recovery, deadline poll.Deadline, confirm func() error) {
	for r.Missing = confirm(); r.Missing != nil; r.Missing = confirm() {
		if deadline.HasPassed() || !j.scope.Pause(ConfirmInterval) {
			return
		}
		r.took = min(r.Budget, poll.Since(r.Start))
	}
}

// ReportOnceConfirmed reports a recovery once traffic confirms it. It returns without waiting for that traffic, because
// the client may send nothing until the case's next wait uses it.
func (j *Judge) ReportOnceConfirmed(r *Recovery) {
	j.t.Helper()
	confirm := j.confirmation(lifecycle.ReportedRecovery{})
	if j.IsCutOff() || confirm() == nil {
		j.reportRecovery(r)
		return
	}
	j.record.Note("%s: the probe succeeds, but the links have not seen the client work with the broker yet", r.Claim)
	r.done = make(chan struct{})
	j.unconfirmed = append(j.unconfirmed, r)
	j.scope.Go(func() {
		defer close(r.done)
		j.watch(r, r.Deadline(), confirm)
	})
}

// judgeRecoveries returns an error if a probe has reported a recovery that the links' traffic did not confirm. It runs
// before each further fault, and at the end.
func (j *Judge) judgeRecoveries() (end error) {
	j.t.Helper()
	unconfirmed := j.unconfirmed
	j.unconfirmed = nil
	for _, r := range unconfirmed {
		<-r.done
		if end := j.JudgeRecovery(r, "; if it only requires Close or an error, use Within in place of Recovers"); end != nil {
			return end
		}
	}
	return nil
}

// JudgeRecovery reports a recovery that traffic has confirmed. Otherwise it returns an error, to whose message it appends
// advice.
func (j *Judge) JudgeRecovery(r *Recovery, advice string) (end error) {
	j.t.Helper()
	if r.Missing == nil {
		j.reportRecovery(r)
		return nil
	}
	if kind := j.Interrupted(nil); kind != "" {
		return evidence.Environmentf(kind, "%s: %v", r.Claim, context.Cause(j.scope.Context()))
	}
	if j.Continues() {
		return nil // The failure explains the silence.
	}
	if end := j.requireMeetings(); end != nil { // A client that has not even met the fault needs other advice.
		return end
	}
	return evidence.Environmentf(evidence.RecoveryNotSeen,
		"%s: the probe succeeds without the broker, so the client may be stalled: %v; %s",
		r.Claim, r.Missing, awaitResponse+advice)
}

func (j *Judge) reportRecovery(r *Recovery) {
	j.t.Helper()
	if r.Budget == 0 {
		return
	}
	wait := evidence.Begun(r.Claim, r.Budget).After(r.took)
	j.record.SayWait(wait, "recovered", "%s: %v of %v", r.Claim, r.took.Round(time.Millisecond), r.Budget)
	if !j.Continues() {
		j.faults.Clock.Record(r.Claim, r.took, r.Budget)
	}
}

// Reading is the timing of a successful wait that measured its own time.
type Reading struct {
	Claim string
	// At is when the wait succeeded.
	At time.Time
	// Counted is the longest time that the wait counted against its Limit.
	Counted, Limit time.Duration
}

// RecordRecovery reports the time from the latest heal to r.At, or r.Counted if that time exceeds r.Limit. A wait can
// succeed that late if the client kept making progress or the broker was slow.
func (j *Judge) RecordRecovery(r Reading) {
	j.t.Helper()
	const hasOwnClock = true
	j.recordRecovery(r, hasOwnClock)
}

// RecordTime reports the time since the latest heal as it is, even if it exceeds the budget.
func (j *Judge) RecordTime(claim string, budget time.Duration) {
	j.t.Helper()
	const hasOwnClock = false
	j.recordRecovery(Reading{Claim: claim, At: time.Now(), Limit: budget}, hasOwnClock)
}

func (j *Judge) recordRecovery(r Reading, hasOwnClock bool) {
	j.t.Helper()
	clock := &j.faults.Clock
	if clock.Start.IsZero() || j.Continues() {
		return
	}
	took := poll.Between(clock.Start, r.At)
	text := fmt.Sprintf("%v after the %s", took.Round(time.Millisecond), clock.Event)
	if hasOwnClock && took > r.Limit {
		took = r.Counted
		text += fmt.Sprintf(", of which %v count against the limit", took.Round(time.Millisecond))
	}
	j.record.SayWait(evidence.Begun(r.Claim, r.Limit).After(took), "recovered", "%s: %s", r.Claim, text)
	clock.Record(r.Claim, took, r.Limit)
}

// requireTraffic returns an error if a case would pass although its client has not used the broker since the last fault
// was over. The client gets a budget for that, because it may work in bursts.
func (j *Judge) requireTraffic() (end error) {
	j.t.Helper()
	hasRecovered := j.faults.Clock.Tightest.Budget > 0
	neverOver := j.faults.Unhealed() != nil || (j.IsCutOff() && !hasRecovered)
	if !j.IsPassing() || neverOver {
		return nil
	}
	confirm := j.confirmation(lifecycle.ReportedRecovery{})
	advice := ""
	findMissing := func() error {
		advice = awaitResponse
		if err := confirm(); err != nil || !hasRecovered {
			return err
		}
		advice = "check the messages with a numbered topic"
		return j.unseenRecovery()
	}
	missing := findMissing()
	if missing == nil || len(lifecycle.Unmet(j.faults.Own())) > 0 { // A fault that was not met needs other advice.
		return nil
	}
	if j.omissions.maySkip(evidence.RecoverySeenCheck) {
		j.LeftOut(evidence.RecoverySeenCheck, missing.Error())
		return nil
	}
	const claim = "the client works with the broker again"
	defer j.record.Announce(claim)()
	for deadline := poll.In(j.Budget()); missing != nil && !deadline.HasPassed(); missing = findMissing() {
		if !j.scope.Pause(tallyInterval) {
			return evidence.Environmentf(j.Interrupted(nil), "%s: %v", claim, context.Cause(j.scope.Context()))
		}
	}
	if missing == nil {
		return nil
	}
	return evidence.Environmentf(evidence.RecoveryNotSeen,
		"%v, so the case proves no recovery: %s; if the case only requires Close or an error, call env.MaySkip(%q)",
		missing, advice, evidence.RecoverySeenCheck)
}
