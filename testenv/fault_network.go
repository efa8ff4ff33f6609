package testenv

import (
	"fmt"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/link"
)

func (b *Broker) onLinks(name string, steps fault.Steps) Fault {
	return Fault{Name: name, ofLinks: true, hits: b}.with(steps)
}

// Cut returns the fault of a network that resets every connection between clients
// and broker. It heals by letting new connections through.
func (b *Broker) Cut() Fault {
	return b.onLinks("the links to "+b.nodes.Name()+" are cut", b.nodes.Cut())
}

// AcceptAndClose returns the fault of a restarting broker, or of a load balancer without a backend: the open connections are
// closed gracefully, and each new one is accepted and closed before its first response. Clients read EOF where [Broker.Cut]
// gives them a reset, and some take that for a wrong TLS or SASL setting. It heals by letting new connections through.
func (b *Broker) AcceptAndClose() Fault {
	return b.onLinks(b.nodes.Name()+" accepts connections and closes them", b.nodes.AcceptAndClose())
}

// Unreachable returns the fault of a network that drops all packets between clients and the broker:
// dials time out, and open connections go silent. The other brokers still reach it, so nothing fails
// over; for that, use [Broker.PowerOff]. Healing resets the connections that lost bytes. TCP
// keep-alive probes are still acknowledged.
func (b *Broker) Unreachable() Fault {
	f := b.onLinks(b.nodes.Name()+" is unreachable", b.nodes.Unreachable())
	f.hidesDials = true
	return f
}

// CutToBroker returns a one-way network partition: nothing that clients send reaches the broker, but they still receive
// what it sends. Connections stay open and new ones are accepted. Healing resets the connections that lost bytes.
func (b *Broker) CutToBroker() Fault {
	name := "nothing from clients reaches " + b.nodes.Name()
	return b.onLinks(name, b.nodes.CutOneWay(link.Up, name))
}

// CutToClients is the reverse of [Broker.CutToBroker]: the broker receives and applies requests, but nothing that it
// sends reaches the clients.
func (b *Broker) CutToClients() Fault {
	name := "nothing from " + b.nodes.Name() + " reaches clients"
	return b.onLinks(name, b.nodes.CutOneWay(link.Down, name))
}

// Latency returns the fault of a slow network: data in each direction arrives d later, so a round trip takes 2*d
// longer. d must be between 1 ms and a minute. Healing delivers the delayed data immediately. Connection setup is not
// delayed.
func (b *Broker) Latency(d time.Duration) Fault {
	f := b.onLinks(fmt.Sprintf("the links to %s add %v of latency", b.nodes.Name(), d), b.nodes.Latency(d))
	f.BitesWithin = 2*min(max(d, 0), lease.MaxLatency) + 30*time.Second
	f.slows = true
	return f
}

// Throttle returns the fault of limited bandwidth: each direction of each connection carries bytesPerSecond, which must
// be between 1 byte and 16 MiB.
func (b *Broker) Throttle(bytesPerSecond int) Fault {
	f := b.onLinks(fmt.Sprintf("the links to %s pass %d bytes a second", b.nodes.Name(), bytesPerSecond), b.nodes.Throttle(bytesPerSecond))
	f.slows = true
	return f
}

// ResetConnections returns a one-shot fault: each connection between clients and broker is
// reset, and new ones are let through. It takes effect if a client was connected.
func (b *Broker) ResetConnections() Fault {
	return b.onLinks("the connections to "+b.nodes.Name()+" are reset", b.nodes.ResetConnections())
}

// CloseConnections returns a one-shot fault: each connection between clients and broker is closed gracefully, as when a
// load balancer restarts, and new ones are let through. Both sides read EOF, and a side that keeps sending gets a
// reset. It takes effect if a client was connected.
func (b *Broker) CloseConnections() Fault {
	return b.onLinks("the connections to "+b.nodes.Name()+" are closed", b.nodes.CloseConnections())
}

// SilenceConnections returns the fault of a firewall or NAT that has forgotten the connections between clients and
// broker: nothing arrives on them any more, not even a FIN or a reset, but new connections work. It takes effect if a
// client was connected.
//
// Such connections never recover, so the fault is [Fault.Lasting]: the clock of [Env.Recovers] starts at the injection.
// The clean-up, or Heal, resets them. TCP keep-alive probes are still acknowledged, so a client that relies on them
// alone does not notice this fault. In production it would, after two minutes with Go's defaults.
func (b *Broker) SilenceConnections() Fault {
	f := b.onLinks("the connections to "+b.nodes.Name()+" go silent", b.nodes.SilenceConnections())
	f.avoidable = true
	return f.Lasting()
}

// RefuseConnections returns the fault of a broker that accepts no more connections: each new one
// is reset as soon as it is accepted, and open ones are not affected.
func (b *Broker) RefuseConnections() Fault {
	return b.onLinks("new connections to "+b.nodes.Name()+" are refused", b.nodes.RefuseConnections())
}
