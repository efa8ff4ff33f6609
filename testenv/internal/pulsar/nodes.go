// Package pulsar has everything that is specific to Pulsar: its nodes and settings, the jars of a
// version, the handshake of its binary protocol, and the steps of its own faults, which are methods of [Cluster].
package pulsar

import (
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
)

// Names of standalone's only node and of the ports.
const (
	NodeName   = "pulsar"
	BinaryPort = "binary"
	HTTPPort   = "http"
	// plainPort is for the broker itself where clients need TLS.
	plainPort = "plain"
	// bookiePort is standalone's, which only its broker reaches. StoragePort is a separate bookie's.
	bookiePort  = "bookie"
	StoragePort = "storage"

	// dataDir is the directory of the bookie and of the metadata, below the node's own.
	dataDir = "data"
)

// standalone returns a standalone Pulsar: broker, bookie and metadata store in one JVM. It responds to
// binary lookups with "connect through the service URL", so a client whose service URL is the
// link stays on the link, whatever the broker advertises. The broker advertises the link all the
// same, for HTTP lookups.
func (t Topology) standalone(distribution dist.Distribution, security *Security, config map[string]string) []broker.Node {
	return []broker.Node{{
		Name:         NodeName,
		Distribution: distribution,
		Ports:        append(brokerPorts(security), broker.Port{Name: bookiePort, Inside: 3181}),
		Launch:       func(at broker.Site) broker.Launch { return t.launch(at, security, config) },
		Data:         dataDir,
	}}
}

func brokerPorts(security *Security) []broker.Port {
	ports := []broker.Port{{Name: BinaryPort, Inside: 6650, Client: true}, {Name: HTTPPort, Inside: 8080}}
	if security.TLS {
		ports = append(ports, broker.Port{Name: plainPort, Inside: 6652})
	}
	return ports
}
