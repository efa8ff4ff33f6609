package testenv

import (
	"slices"
	"sync/atomic"
)

// bypass notices a client that connects past the links, where no network fault reaches it.
type bypass struct {
	// offered says that the test has asked for such addresses.
	offered atomic.Bool
	// connected says that a client was on the links when a fault began.
	connected bool
	// dials is the number of connections at the start of the recovery. The proofs of faults make some.
	dials int
}

func (e *Env) connectionCounts() (made, open int) {
	for _, b := range e.brokers {
		m, o := b.ConnectionCounts()
		made, open = made+m, open+o
	}
	return made, open
}

// noteConnectedClients is called before a fault is applied.
func (e *Env) noteConnectedClients() {
	_, open := e.connectionCounts()
	e.bypass.connected = e.bypass.connected || open > 0
}

// isBypassed reports whether all faults were those of links that no client has used, before or after them.
func (e *Env) isBypassed() bool {
	if !e.bypass.offered.Load() || e.bypass.connected || e.ofSuite || e.c.Client.none || e.anyFaultActive() {
		return false
	}
	made, open := e.connectionCounts()
	hitsBroker := func(i *Injected) bool { return !i.fault.ofLinks }
	return made == e.bypass.dials && open == 0 && !slices.ContainsFunc(e.faults, hitsBroker)
}
