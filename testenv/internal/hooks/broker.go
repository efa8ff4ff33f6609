package hooks

import (
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
	"github.com/brokerfault/brokerfault/testenv/internal/network/link"
)

// Broker is the private part of a cluster, or of some of its nodes.
type Broker interface {
	// Frames returns the rules of the links. It returns nil for a Kafka whose links see only encrypted bytes.
	Frames() *framing.Rules
	// CacheLookups makes the links respond to repeated lookups themselves, until stop is called. It does nothing for
	// RocketMQ, and where the links see only encrypted bytes.
	CacheLookups() (stop func())
	// ClientConnections counts the connections that clients have made, without those of proofs.
	ClientConnections() int64
	// HeldSockets counts the sockets of this process that were connected to the links and are not closed, even if
	// their connection has ended. It returns zero except on Linux.
	HeldSockets() int
	// NewLinks opens further links, by the client address that each stands for. A client that begins at them is led
	// to no others. faults inspects their connections, except those of gRPC. The caller closes them.
	NewLinks(faults link.Inspector) (map[string]*link.Link, error)
}

// PublicBroker is a *testenv.Broker, *testenv.Kafka, *testenv.Pulsar or *testenv.RocketMQ.
type PublicBroker interface{ private() Broker }

// Handle makes the struct that embeds it a [PublicBroker], and adds no exported name to it.
type Handle struct{ broker Broker }

// NewHandle returns the handle of a private part.
func NewHandle(b Broker) Handle { return Handle{b} }

func (h Handle) private() Broker { return h.broker }

// OfBroker returns the private part of a broker.
func OfBroker(b PublicBroker) Broker { return b.private() }
