// Package kafka has everything that is specific to Kafka: its nodes and their settings, the jars
// of a version, and a client for the requests that the harness itself sends. It has the same for
// the ZooKeeper of versions before 3.3.
package kafka

import (
	"fmt"
	"maps"
	"strconv"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/dist"
)

// Names of the nodes and ports of a Kafka cluster.
const (
	// ClientPort is the port that clients use.
	ClientPort = "client"
	// InternalPort is the port that brokers, and the harness, use.
	InternalPort   = "internal"
	controllerPort = "controller"
	// ZooKeeper is the name of the node that versions without KRaft have beside the brokers, and
	// of its port.
	ZooKeeper = "zookeeper"
)

// NodeName returns the name of a broker's node; id counts from 1.
func NodeName(id int) string { return fmt.Sprintf("kafka-%d", id) }

// BrokerID returns the ID of the broker that a node runs, and false for the ZooKeeper.
func BrokerID(node string) (id int, ok bool) {
	id, err := strconv.Atoi(strings.TrimPrefix(node, "kafka-"))
	return id, err == nil
}

// cluster has the parameters of a cluster's nodes.
type cluster struct {
	bill    dist.Bill
	brokers int
	config  map[string]string         // of all brokers
	own     map[int]map[string]string // of one, by its ID
	// security is what clients are asked for.
	security *Security
}

// settings returns what is set for a broker, on top of the defaults.
func (c cluster) settings(id int) map[string]string {
	if c.own[id] == nil {
		return c.config
	}
	all := map[string]string{}
	maps.Copy(all, c.config)
	maps.Copy(all, c.own[id])
	return all
}

// Nodes returns the nodes of a cluster. From 3.3, where KRaft is production-ready
// (KIP-833; 2.8 has no transactions in that mode), each broker is its own controller as
// well; older versions have a ZooKeeper beside the brokers. config is for all brokers, and own for
// single ones, by their IDs.
func Nodes(bill dist.Bill, brokers int, config map[string]string, own map[int]map[string]string, security *Security) []broker.Node {
	c := cluster{bill, brokers, config, own, security}
	var nodes []broker.Node
	if c.zooKeeper() {
		nodes = append(nodes, zooKeeper(bill))
	}
	for id := 1; id <= brokers; id++ {
		nodes = append(nodes, c.node(id))
	}
	return nodes
}

// HasOneAddress reports whether a broker of this version has one address for
// clients and brokers alike: there are no listener names before 0.10.2 (KIP-103).
func HasOneAddress(version string) bool { return dist.Before(version, 0, 10, 2) }

// HasZooKeeper reports whether this version runs with a ZooKeeper.
func HasZooKeeper(version string) bool { return dist.Before(version, 3, 3) }

func (c cluster) oneAddress() bool { return HasOneAddress(c.bill.Version) }
func (c cluster) zooKeeper() bool  { return HasZooKeeper(c.bill.Version) }

func (c cluster) node(id int) broker.Node {
	ports := []broker.Port{{Name: ClientPort, Inside: 9092, Client: true, AsAdvertised: c.oneAddress()}}
	if !c.oneAddress() {
		ports = append(ports, broker.Port{Name: InternalPort, Inside: 9094})
	}
	if !c.zooKeeper() {
		ports = append(ports, broker.Port{Name: controllerPort, Inside: 9093})
	}
	return broker.Node{
		Name:   NodeName(id),
		Bill:   c.bill,
		Ports:  ports,
		Launch: func(at broker.Site) broker.Launch { return c.launch(at, id) },
		Data:   dataDir,
	}
}
