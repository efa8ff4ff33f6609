package testenv

import (
	"context"
	"errors"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict"
)

type witness struct {
	claim string
	probe Probe
	// closing says that the clients under test are closed before it is asked, and underFault
	// that it is asked while a fault is active.
	closing, underFault bool
	// bypasses says that it does not use the links.
	bypasses bool
	// closed says that the clients under test were closed for it.
	closed bool
	// ofBusy says that [Env.Busy] has made it, and asked that it was tried.
	ofBusy, asked bool
}

// witnessBudget is ample for a client that has just been made.
const witnessBudget = 15 * time.Second

// Witness registers what a fresh client on the same broker does when the
// client under test has not recovered: "a fresh producer sends". It is tried for 15 s, once a
// second. If it succeeds, the client under test is at fault. If it fails too, a bug of the library that both
// use would look the same as one of the broker, so nobody is blamed: see [Independent]. A later
// call replaces the witness. The probe must do all that the next wait claims: a fresh producer says
// nothing about a consumer, and where each message has to come once, the probe should fail if the
// topic has one twice.
func (e *Env) Witness(claim string, fresh Probe) {
	e.t.Helper()
	e.requireProbe(claim, fresh)
	e.witness = &witness{claim: claim, probe: fresh}
}

// WitnessAfterClose is [Env.Witness] for a client that leaves something behind on the broker
// until it is closed, such as an exclusive producer or the membership of a group: the clients
// registered with [Env.CloseAtEnd] are closed before the fresh one is asked.
func (e *Env) WitnessAfterClose(claim string, fresh Probe) {
	e.t.Helper()
	e.requireProbe(claim, fresh)
	e.witness = &witness{claim: claim, probe: fresh, closing: true}
}

// WitnessUnderFault is for a claim about the time of a fault, such as "sends fail within their
// timeout": the fresh client is asked while the fault is active. If it can do what is
// claimed, the client under test is at fault.
func (e *Env) WitnessUnderFault(claim string, fresh Probe) {
	e.t.Helper()
	e.requireProbe(claim, fresh)
	e.witness = &witness{claim: claim, probe: fresh, underFault: true}
}

// Independent marks a witness that shares no code with the client under test, such as one that uses the methods of
// [Kafka], [Pulsar] or [RocketMQ], or another library. Only the failure of such a witness blames the broker.
func Independent(witness Probe) Probe {
	if witness == nil {
		return nil // Witness says so
	}
	return func(ctx context.Context) error {
		if err := witness(ctx); err != nil {
			return independentError{err}
		}
		return nil
	}
}

type independentError struct{ error }

func (e independentError) Unwrap() error { return e.error }

// witnessFor returns the witness that can be asked about a failed wait, or nil.
func (e *Env) witnessFor(q verdict.Inquiry) *witness {
	if e.witness != nil && (e.witness.underFault || !q.FaultActive) {
		return e.witness
	}
	// In these cases, a broker that works is enough to blame the client.
	aboutClient := e.c.About != AboutBroker && e.c.About != AboutRelease
	switch {
	case len(e.brokers) == 0 || e.faults.AnyActive():
	case q.Hung != "":
		return e.readiness("the readiness probe passes while " + q.Hung + " hangs")
	case e.c.NoFault && aboutClient && q.Cause != verdict.ProbePanicked:
		return e.readiness("no fault was injected and the readiness probe passes")
	}
	return nil
}

// readiness returns the witness that all brokers are ready.
func (e *Env) readiness(claim string) *witness {
	var probes []Probe
	for _, b := range e.brokers {
		probes = append(probes, b.ready)
	}
	return &witness{claim: claim, probe: Independent(inOrder(probes...))}
}

// ask tries a witness, which may be nil.
func (e *Env) ask(w *witness) verdict.Testimony {
	e.t.Helper()
	if w == nil {
		return verdict.Testimony{}
	}
	w.asked = true
	for _, l := range linksOf(e.brokers) {
		l.SetWitnessing(!w.bypasses)
		defer l.SetWitnessing(false)
	}
	if w.closing {
		e.closeClients()
		w.closed = true
	}
	wait := evidence.Begun(w.claim, e.scaled(witnessBudget))
	e.trace(wait, "witness", "%s?", w.claim)
	r, err := poll.Until(e.ctx, poll.Options{Budget: e.scaled(witnessBudget), Every: time.Second}, w.probe)
	e.logStack(err)
	said := verdict.Testimony{Claim: w.claim, Err: err}
	switch {
	case isPanic(err) || r.Hung || errors.Is(err, poll.ErrGoexit):
		said.Outcome = verdict.Unfinished
	case errors.As(err, new(independentError)):
		said.Outcome = verdict.FailedIndependently
	case err != nil:
		said.Outcome, said.Upgrade = verdict.FailedToo, e.afterUpgrade()
	default:
		said.Outcome = verdict.Succeeded
		e.sayWait(wait.After(r.Took), "witness", "%s after %v", w.claim, r.Took.Round(time.Millisecond))
	}
	return said
}
