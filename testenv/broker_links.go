package testenv

import "fmt"

// Bypass returns the address behind one of the broker's client addresses (host:port). Network and
// frame faults do not affect connections to it, so a reference client that uses it cannot absorb a
// fault or satisfy its proof. The result may change when the broker restarts.
func (b *Broker) Bypass(address string) (string, error) {
	for _, l := range b.links {
		if l.Address() == address {
			return l.Target()
		}
	}
	return "", fmt.Errorf("%q is not a client address of %s", address, b.name)
}

// ConnectionCounts returns how many connections were made to the broker's client addresses, refused
// ones and the proofs of faults included, and how many are open now.
func (b *Broker) ConnectionCounts() (made, open int) {
	for _, l := range b.links {
		made += int(l.Counts().Accepted)
		open += l.Open()
	}
	return made, open
}
