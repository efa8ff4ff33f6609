package hooks

import "github.com/brokerfault/brokerfault/testenv/internal/network/link"

// Package testenv sets these when it is initialized.
var (
	// CacheLookups makes the links of a *testenv.Broker respond to repeated lookups themselves, until stop is
	// called. It does nothing for RocketMQ, and where the links see only encrypted bytes.
	CacheLookups func(broker any) (stop func())

	// ClientConnections counts the connections that clients have made to a *testenv.Broker, without those of proofs.
	ClientConnections func(broker any) int64

	// HeldSockets counts the sockets of this process that were connected to a *testenv.Broker and are not closed,
	// even if their connection has ended. It returns zero except on Linux.
	HeldSockets func(broker any) int

	// NewLinks opens further links to a *testenv.Kafka, *testenv.Pulsar or *testenv.RocketMQ, by the client address
	// that each stands for. A client that begins at them is led to no others. faults inspects their connections,
	// except those of gRPC. The caller closes them.
	NewLinks func(broker any, faults link.Inspector) (map[string]*link.Link, error)
)
