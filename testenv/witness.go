package testenv

import "github.com/brokerfault/brokerfault/testenv/internal/judge"

// Witness registers what a fresh client on the same broker does when the
// client under test has not recovered: "a fresh producer sends". It is tried for 15 s, once a
// second. If it succeeds, the client under test is at fault. If it fails too, a bug of the library that both
// use would look the same as one of the broker, so nobody is blamed: see [Independent]. A later
// call replaces the witness. The probe must do all that the next wait claims: a fresh producer says
// nothing about a consumer, and where each message has to come once, the probe should fail if the
// topic has one twice.
func (e *Env) Witness(claim string, fresh Probe) {
	e.t.Helper()
	e.endIf(checkWait(claim, 0, fresh))
	e.judge.SetWitness(&judge.Witness{Claim: claim, Probe: fresh})
}

// WitnessAfterClose is [Env.Witness] for a client that leaves something behind on the broker
// until it is closed, such as an exclusive producer or the membership of a group: the clients
// registered with [Env.CloseAtEnd] are closed before the fresh one is asked.
func (e *Env) WitnessAfterClose(claim string, fresh Probe) {
	e.t.Helper()
	e.endIf(checkWait(claim, 0, fresh))
	e.judge.SetWitness(&judge.Witness{Claim: claim, Probe: fresh, Closing: true})
}

// WitnessUnderFault is for a claim about the time of a fault, such as "sends fail within their
// timeout": the fresh client is asked while the fault is active. If it can do what is
// claimed, the client under test is at fault.
func (e *Env) WitnessUnderFault(claim string, fresh Probe) {
	e.t.Helper()
	e.endIf(checkWait(claim, 0, fresh))
	e.judge.SetWitness(&judge.Witness{Claim: claim, Probe: fresh, UnderFault: true})
}

// Independent marks a witness that shares no code with the client under test, such as one that uses the methods of
// [Kafka], [Pulsar] or [RocketMQ], or another library. Only the failure of such a witness blames the broker.
func Independent(witness Probe) Probe {
	if witness == nil {
		return nil // Witness rejects it.
	}
	return judge.Independent(witness)
}
