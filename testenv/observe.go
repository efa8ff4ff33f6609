package testenv

import (
	"slices"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/runtime"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/lifecycle"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/observed"
)

// observe records the settings that requests reveal, unless the test writes those requests itself.
func (e *Env) observe(watch func(*observed.Clients, *framing.Rules), rules *framing.Rules) {
	if !e.c.Client.none {
		watch(&e.clients, rules)
	}
}

// Observed returns the sorted values that the client's requests have shown for a property so far: "library",
// "acks", "idempotence", "isolation level", "session timeout", "subscription type", "topic" or "group". It
// counts all clients that the test connects to the broker's addresses. It returns nothing with [NoClient], and if the
// links cannot read the requests.
func (e *Env) Observed(property string) []string {
	return e.clients.Values(observed.Property(property))
}

// attribute names the observed setting that explains a failure. Its fix replaces the general hints. Only in
// a suite are all requests on the links the client's: a case of an incident has further clients, such as its witness.
func (e *Env) attribute(f *failure) {
	f.AdoptCause(f.err)
	if !e.ofSuite {
		return
	}
	// The remaining faults of a suite move leaders, but those of a program hit the program.
	movesLeaders := func(i *lifecycle.Injection) bool { return i.OfBroker || (!i.OfLinks && !e.c.Client.program) }
	failover := slices.ContainsFunc(e.brokers, (*Broker).hasFollowers) && e.faults.Any(movesLeaders)
	if cause := e.clients.Explain(observed.Failure{Check: f.Check, Symptom: f.Symptom, Failover: failover}); cause.Setting != "" && !f.Listed {
		f.Cause, f.Hint = cause.Setting, cause.Fix
	}
}

// hasFollowers reports whether it is a Kafka with several brokers. With one, acks=1 is as good as acks=all.
func (b *Broker) hasFollowers() bool {
	return slices.ContainsFunc(b.nodes, func(n runtime.Node) bool { return n.Name() == kafka.NodeName(2) })
}
