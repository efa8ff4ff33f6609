// Package rocketmq has everything that is specific to RocketMQ: its nodes and their settings, the
// jars of a version, and clients of its two protocols: remoting, which name server and broker
// use, and the gRPC of the proxy. The steps of its own faults are methods of [Cluster] and [Frames].
package rocketmq

import (
	"fmt"
	"strings"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
)

// Names of RocketMQ's nodes and ports, and of the cluster.
const (
	NameServer = "nameserver"
	Broker     = "broker"
	Proxy      = "proxy"

	NamesPort    = "names"
	RemotingPort = "remoting"
	GRPCPort     = "grpc"

	replicaPort       = "ha"
	proxyRemotingPort = "proxy-remoting"

	// storeDir is the broker's data directory, below the node's own.
	storeDir = "store"

	// MostBrokers is how many brokers there can be.
	MostBrokers = 9

	// ClusterName is the name of the cluster, and of a topic that every broker of the cluster has.
	ClusterName = "DefaultCluster"
)

// NodeName returns the name of a broker's node; id counts from 1. The only broker of most clusters
// is plainly "broker".
func NodeName(id int) string {
	if id == 1 {
		return Broker
	}
	return fmt.Sprintf("%s-%d", Broker, id)
}

// ProxyName returns the name of a proxy's node; id counts from 1. The first is plainly "proxy".
func ProxyName(id int) string {
	if id == 1 {
		return Proxy
	}
	return fmt.Sprintf("%s-%d", Proxy, id)
}

// ProxyNames returns the nodes of a number of proxies; zero is one.
func ProxyNames(proxies int) (names []string) {
	for id := 1; id <= max(1, proxies); id++ {
		names = append(names, ProxyName(id))
	}
	return names
}

// IsProxy reports whether a node is a proxy.
func IsProxy(node string) bool { return strings.HasPrefix(node, Proxy) }

// IsBroker reports whether a node is a master or a replica.
func IsBroker(node string) bool { return strings.HasPrefix(node, Broker) }

// BrokerName returns the name under which a broker registers itself: "broker-a" for the first.
func BrokerName(id int) string { return "broker-" + string(rune('a'+id-1)) }

// Topology has the parameters of a cluster's nodes.
type Topology struct {
	Distribution dist.Distribution
	// Brokers is how many there are, each the master of its own queues.
	Brokers int
	// Proxies is how many proxies there are; zero is one.
	Proxies int
	// Replicated gives each broker a replica.
	Replicated bool
	// Config is that of each broker, ProxyConfig that of the proxy.
	Config, ProxyConfig map[string]string
	// Users are those that can log in. The zero value has everyone do everything.
	Users Users
}

// Nodes returns a name server, the brokers and a gRPC proxy in cluster mode, each as a node of its
// own. So broker and proxy can be killed separately. And only in cluster mode does a route
// contain the endpoint that the client connected to, so that clients stay on the link; a proxy in
// local mode returns its own port.
//
// A broker advertises the address at which the proxy reaches it. Clients of the remoting protocol
// get that of its link from the link of the name server: see Routes.
//
// The proxy's ports and the brokers' ports for replicas are open on every
// interface: RocketMQ has no setting for them.
func (c Topology) Nodes() []broker.Node {
	nodes := []broker.Node{{
		Name:         NameServer,
		Distribution: c.Distribution,
		Ports:        []broker.Port{{Name: NamesPort, Inside: 9876, Client: true}},
		Launch:       forRelease(c.Distribution, launchNameServer),
	}}
	for id := 1; id <= c.Brokers; id++ {
		nodes = append(nodes, c.brokerNode(NodeName(id), id))
		if c.Replicated {
			nodes = append(nodes, c.brokerNode(ReplicaName(id), id))
		}
	}
	for id := 1; id <= max(1, c.Proxies); id++ {
		nodes = append(nodes, c.proxyNode(ProxyName(id)))
	}
	return nodes
}

func (c Topology) proxyNode(name string) broker.Node {
	return broker.Node{
		Name:         name,
		Distribution: c.Distribution,
		Ports: []broker.Port{
			{Name: GRPCPort, Inside: 8081, Client: true, Everywhere: true},
			{Name: proxyRemotingPort, Inside: 8080, Everywhere: true},
		},
		Launch: forRelease(c.Distribution, func(at broker.Site) broker.Launch { return launchProxy(at, c.Users, c.ProxyConfig) }),
		// The proxy exits if the name server does not answer its first request, including the
		// connection, within three seconds. No setting changes that (DefaultAdminService).
		GivesUp: "create system broadcast topic",
	}
}

func (c Topology) brokerNode(name string, id int) broker.Node {
	return broker.Node{
		Name:         name,
		Distribution: c.Distribution,
		Ports: []broker.Port{
			// The broker also opens the port two below it, for its fast remoting server.
			{Name: RemotingPort, Inside: 10911, Client: true, Also: []int{-2}},
			{Name: replicaPort, Inside: 10912, Everywhere: true},
		},
		Launch: forRelease(c.Distribution, func(at broker.Site) broker.Launch { return c.launchBroker(at, id) }),
		Data:   storeDir,
	}
}
