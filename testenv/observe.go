package testenv

import "github.com/brokerfault/brokerfault/testenv/internal/network/observed"

// Observed returns the sorted values that the client's requests have shown for a property so far: "library",
// "acks", "idempotence", "isolation level", "session timeout", "subscription type", "topic" or "group". It
// counts all clients that the test connects to the broker's addresses. It returns nothing with [NoClient], and if the
// links cannot read the requests.
func (e *Env) Observed(property string) []string {
	return e.leases.Observed().Values(observed.Property(property))
}
