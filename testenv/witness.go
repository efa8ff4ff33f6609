package testenv

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

type witness struct {
	claim string
	probe Probe
	// closing says that the clients under test are closed before it is asked, and underFault
	// that it is asked while a fault is active.
	closing, underFault bool
	// closed says that the clients under test were closed for it.
	closed bool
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

// hasDefaultWitness reports whether a working broker shows that the client is at fault. That takes a claim
// about the client, and a broker that no fault has touched.
func (e *Env) hasDefaultWitness() bool {
	return e.c.NoFault && len(e.brokers) > 0 && e.c.About != AboutBroker && e.c.About != AboutRelease
}

func (e *Env) defaultWitness() *witness {
	var probes []Probe
	for _, b := range e.brokers {
		probes = append(probes, b.ready)
	}
	return &witness{claim: "no fault was injected and the readiness probe passes", probe: Independent(inOrder(probes...))}
}

func (e *Env) ask() (evidence.Blame, string) {
	e.t.Helper()
	if e.witness == nil {
		e.witness = e.defaultWitness()
	}
	if e.witness.closing {
		e.closeClients()
		e.witness.closed = true
	}
	wait := evidence.Begun(e.witness.claim, e.scaled(witnessBudget))
	e.trace(wait, "witness", "%s?", e.witness.claim)
	r, err := poll.Until(e.ctx, poll.Options{Budget: e.scaled(witnessBudget), Every: time.Second}, poll.Probe(e.witness.probe))
	if e.logStack(err) || r.Hung || errors.Is(err, poll.ErrGoexit) {
		return evidence.Unknown, fmt.Sprintf("inconclusive: the witness did not finish (%v)", err)
	}
	if errors.As(err, new(independentError)) {
		return evidence.Broker, fmt.Sprintf("an independent client fails too (%s: %v)", e.witness.claim, err)
	}
	if err != nil {
		return evidence.Unknown, e.afterUpgrade(fmt.Sprintf("a fresh client fails too (%s: %v), but it may use the same library, so client and broker cannot be told apart", e.witness.claim, err))
	}
	e.sayWait(wait.After(r.Took), "witness", "%s after %v", e.witness.claim, r.Took.Round(time.Millisecond))
	return evidence.Client, e.witness.claim
}
