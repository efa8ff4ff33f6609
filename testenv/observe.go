package testenv

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
)

// observe records the settings of the client under test. Only in a claim are all requests on the links that
// client's: a case of an incident has further clients, such as its witness.
func (e *Env) observe(watch func(*observed.Clients, *framing.Rules), rules *framing.Rules) {
	if e.c.Help != "" {
		watch(&e.clients, rules)
	}
}

// Observed returns the sorted values that the client's requests have shown for a property so far: "library",
// "acks", "idempotence", "isolation level", "session timeout", "subscription type", "topic" or "group". It
// returns nothing unless the [Case] has Help, as the claims of the suites do, and the links can read the requests.
func (e *Env) Observed(property string) []string {
	return e.clients.Values(observed.Property(property))
}

// attribute names the observed setting that explains a failure. Its fix replaces the general hints.
func (e *Env) attribute(f *failure) {
	f.AdoptCause(f.err)
	// The remaining faults of a suite move leaders, but those of a program hit the program.
	failover := slices.ContainsFunc(e.faults, func(i *Injected) bool { return i.fault.ofBroker || !i.fault.ofLinks && !e.c.Client.program })
	if cause := e.clients.Explain(observed.Failure{Check: f.Check, Symptom: f.Symptom, Failover: failover}); cause.Setting != "" && !f.Listed {
		f.Cause, f.Hint = cause.Setting, cause.Fix
	}
}
