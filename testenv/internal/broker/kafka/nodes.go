// Package kafka contains everything that is specific to Kafka: its nodes and their settings, the jars of a version, a
// client for the requests that the harness itself sends, and the Kafka-specific faults, which are methods of [Cluster].
// It also configures the ZooKeeper of versions before 3.3.
package kafka

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
)

// Names of the nodes and ports of a Kafka cluster.
const (
	// ClientPort is the port that clients use.
	ClientPort = "client"
	// InternalPort is the port that brokers, and the harness, use.
	InternalPort   = "internal"
	controllerPort = "controller"
	// ZooKeeper names both the ZooKeeper node of a cluster without KRaft and its port.
	ZooKeeper = "zookeeper"
)

const (
	controllerNode = "controller"
	controllerID   = 100
)

// NodeName returns the name of a broker's node; id counts from 1.
func NodeName(id int) string { return fmt.Sprintf("kafka-%d", id) }

// BrokerID returns the ID of the broker that a node runs, and false for any other node.
func BrokerID(node string) (id int, ok bool) {
	id, err := strconv.Atoi(strings.TrimPrefix(node, "kafka-"))
	return id, err == nil
}

type cluster struct {
	Topology

	distribution dist.Distribution
	security     *Security
}

// Nodes returns the nodes of a cluster. Versions before 3.3, where KRaft became production-ready
// (KIP-833), have a ZooKeeper.
func Nodes(distribution dist.Distribution, t Topology, security *Security) []broker.Node {
	c := cluster{t, distribution, security}
	var nodes []broker.Node
	if c.zooKeeper() {
		nodes = append(nodes, zooKeeper(distribution))
	} else if t.DedicatedController {
		nodes = append(nodes, broker.Node{
			Name: controllerNode, Distribution: distribution, Layer: broker.Metadata,
			Ports:  []broker.Port{{Name: controllerPort, Inside: 9093}},
			Launch: func(at broker.Site) broker.Launch { return c.launch(at, controllerID) },
		})
	}
	for id := 1; id <= t.Size(); id++ {
		nodes = append(nodes, c.node(id))
	}
	return nodes
}

// HasOneAddress reports whether a broker of this version uses one address for both clients and brokers. There are no
// listener names before 0.10.2 (KIP-103).
func HasOneAddress(version string) bool { return dist.Before(version, 0, 10, 2) }

// HasZooKeeper reports whether this version runs with a ZooKeeper.
func HasZooKeeper(version string) bool { return dist.Before(version, 3, 3) }

func (c cluster) oneAddress() bool { return HasOneAddress(c.distribution.Version) }
func (c cluster) zooKeeper() bool  { return HasZooKeeper(c.distribution.Version) }

func (c cluster) node(id int) broker.Node {
	ports := []broker.Port{{Name: ClientPort, Inside: 9092, Client: true, AsAdvertised: c.oneAddress()}}
	if !c.oneAddress() {
		ports = append(ports, broker.Port{Name: InternalPort, Inside: 9094})
	}
	if c.Combined(c.distribution.Version) {
		ports = append(ports, broker.Port{Name: controllerPort, Inside: 9093})
	}
	return broker.Node{
		Name:         NodeName(id),
		Distribution: c.distribution,
		Ports:        ports,
		Launch:       func(at broker.Site) broker.Launch { return c.launch(at, id) },
		Data:         dataDir,
		Spare:        id > c.Brokers,
	}
}

// NodeNames returns the node names for broker IDs.
func NodeNames(ids []int) []string { return seq.Map(ids, NodeName) }
