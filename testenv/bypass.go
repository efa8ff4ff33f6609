package testenv

import "github.com/brokerfault/brokerfault/testenv/internal/lifecycle"

// isBypassed reports whether the client seems to connect past the links: the test has asked for such addresses, all
// faults were those of links, and no client has used the links.
func (e *Env) isBypassed() bool {
	if !e.offersBypass.Load() || e.ofSuite || e.c.Client.none || e.faults.AnyActive() {
		return false
	}
	for _, b := range e.brokers {
		for name, l := range b.current().links {
			if l.Clients().Connected > b.clientsAtStart[name].Connected {
				return false
			}
		}
	}
	return !e.faults.Any(func(i *lifecycle.Injection) bool { return !i.OfLinks })
}
