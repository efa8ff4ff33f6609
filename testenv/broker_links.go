package testenv

// Bypass returns the address behind one of the broker's client addresses (host:port). Network and
// frame faults do not affect connections to it, so a reference client that uses it cannot absorb a
// fault or satisfy its proof. The result may change when the broker restarts. Bypass also accepts the
// addresses that brokers advertise on such connections.
func (b *Broker) Bypass(address string) (string, error) { return b.nodes.Bypass(address) }

// ConnectionCounts returns how many connections were made to the broker's client addresses, the proofs
// of faults included, and how many are open now. Dials to a killed or unreachable broker are not seen.
func (b *Broker) ConnectionCounts() (made, open int) { return b.nodes.ConnectionCounts() }
