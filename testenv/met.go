package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/engine/verdict"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

// meetLimit is how long a client that is in use gets to notice a fault. It covers three heartbeats of a Kafka consumer.
const meetLimit = 10 * time.Second

// meeting is whether the client under test has met an injected fault.
type meeting struct {
	// effects is nil if the case is not judged by that: it has no client or no broker, or it is a suite's.
	*effects
	// settled says that later effects belong to other faults. Then met and idle have the result.
	settled, met, idle bool
	// awaited says that the client was given time to notice the fault.
	awaited bool
}

func (e *Env) newMeeting(f Fault) meeting {
	if e.ofSuite || e.c.Client.none || len(e.brokers) == 0 {
		return meeting{settled: true, met: true}
	}
	return meeting{effects: e.watchEffects(f)}
}

// noteEnd is called when the fault is healed, or when a one-shot fault is over.
func (m *meeting) noteEnd() {
	if !m.settled {
		m.effects.noteEnd()
	}
}

// settle writes to the timeline what the fault has done to the client.
func (i *Injected) settle() {
	e, m := i.env, &i.meeting
	e.t.Helper()
	if m.settled {
		return
	}
	seen := m.seen()
	m.settled, m.met, m.idle = true, len(seen) > 0, m.isIdle()
	switch {
	case m.met:
		e.say("client", "%s: the client %s", i.fault.Name, joinClauses(seen))
	case m.mayHaveDialed():
		m.met = true
		e.say("client", "%s: the client connected only afterwards, and the links cannot see its earlier dials", i.fault.Name)
	default:
		e.say("client", "%s: the links saw no effect on the client", i.fault.Name)
	}
}

// joinClauses returns "a, b, and c".
func joinClauses(clauses []string) string {
	last := len(clauses) - 1
	if last == 0 {
		return clauses[0]
	}
	return strings.Join(clauses[:last], ", ") + ", and " + clauses[last]
}

// settleEarlierFaults is called before a fault is injected. A fault that no wait has followed yet shares its effects
// with the new one, as a renewed certificate does with a reset of the connections.
func (e *Env) settleEarlierFaults() {
	e.t.Helper()
	for _, i := range e.faults {
		if i.healed && e.judged {
			i.settle()
		}
	}
}

// awaitMeeting gives the client time to notice the latest fault, and reports whether that took any.
func (e *Env) awaitMeeting() (waited bool) {
	if len(e.faults) == 0 {
		return false
	}
	m := &e.faults[len(e.faults)-1].meeting
	if m.settled || m.awaited {
		return false
	}
	m.awaited = true
	// The result does not matter here: judgeMeetings draws the conclusion.
	r, _ := poll.Until(e.ctx, poll.Options{Budget: e.scaled(meetLimit), Every: 50 * time.Millisecond}, func(context.Context) error {
		if len(m.seen()) == 0 {
			return errors.New("the client has not met the fault")
		}
		return nil
	})
	return r.Probes > 1
}

// judgeMeetings keeps a case from passing silently if its client has not met a fault. It runs before the clean-up
// heals anything.
func (e *Env) judgeMeetings() {
	e.t.Helper()
	for _, i := range e.faults[:min(len(e.faults), e.injected)] {
		i.settle()
	}
	if e.t.Failed() || e.t.Skipped() || e.outcome().Verdict != evidence.Recovered {
		return
	}
	// Rounds of one fault count together, and so does a fault that is applied to one node after another.
	kindOf := func(i *Injected) string { return digits.ReplaceAllString(i.fault.Name, "#") }
	var reported []string
	for _, i := range e.faults {
		isMet := func(other *Injected) bool { return other.meeting.met && kindOf(other) == kindOf(i) }
		if slices.ContainsFunc(e.faults, isMet) || slices.Contains(reported, kindOf(i)) {
			continue
		}
		reported = append(reported, kindOf(i))
		switch certain := i.fault.hits != nil || i.fault.causesErrors || i.meeting.idle; {
		case certain && e.requiresMeeting:
			reason := fmt.Sprintf("the client did not meet the fault %q, so the case proves nothing: %s; %s", i.fault.Name, noEffect, i.advice())
			e.recordEnding(verdict.Unproven(evidence.FaultNotMet, reason))
		case certain || e.requiresMeeting:
			e.warnOfUnmetFault(i)
		}
	}
}

const noEffect = "it lost no connection, waited for nothing and got no error response"

// advice returns what to change in a case whose client has not met the fault.
func (i *Injected) advice() string {
	switch f := i.fault; {
	case i.meeting.idle && len(i.env.busy) > 0:
		return "its calls send nothing through the links, so give it the broker's client addresses, and a call that reaches the broker"
	case f.hits == nil && !f.causesErrors && !i.meeting.idle:
		return "if the links cannot see the effect of this fault, set Fault.Met to a probe that can"
	case f.hits != nil && f.hits != f.hits.whole:
		return "choose a node that the client uses, such as the leader of its partition, and keep the client in use with Env.Busy"
	case len(i.env.busy) > 0:
		return "make its call use what the fault is about, or let the fault last longer with Fault.For"
	}
	return "keep the client in use during the fault, with Env.Busy or the Feed of a numbered topic"
}

func (e *Env) warnOfUnmetFault(i *Injected) {
	e.t.Helper()
	const claim = "the client meets the fault"
	e.addWarning(evidence.FailedCheck{
		Check: evidence.FaultMetCheck, Symptom: Violation, Warning: true, Claim: claim, Reason: claim + ": " + noEffect,
		Fault: i.fault.Name, Expected: claim, Observed: noEffect + ", so the case may prove nothing",
		Responsible: "the case", Hint: i.advice(),
	})
}
