// Package broker describes the nodes of any broker as data: their jars, configuration files and
// ports. It does not depend on a runtime: a node gets a Site, which describes where it runs.
package broker

import (
	"context"
	"net"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
)

// Node describes one JVM of a broker.
type Node struct {
	// Name is unique within the broker and a valid host name: "pulsar", "kafka-1".
	Name string
	// Distribution provides the jars of the class path.
	Distribution dist.Distribution
	// Ports are all ports that the node listens on.
	Ports []Port
	// Launch returns what to start at a site.
	Launch func(at Site) Launch
	// Data is the directory below Home in which a broker stores messages. It contains no file
	// that is rendered before each start. It is empty for a node that stores nothing.
	Data string
	// DataLimit is the size in bytes of a separate file system for Data; zero means that Data is on the shared file
	// system.
	DataLimit int64
	// Spare is set if the node is allocated with the others, but stays down until a fault starts it.
	Spare bool
	// Layer says when the node is stopped: after the nodes of the layers above it, which need it in order to stop.
	Layer Layer
	// GivesUp is the message that the node logs when it aborts its startup because another node was slow to respond. The
	// node is then restarted. Empty means that it never aborts.
	GivesUp string
}

// Layer is a part of a cluster that the layers before it depend on.
type Layer int

// The layers, in the order in which they stop.
const (
	// Serving nodes are brokers and proxies.
	Serving Layer = iota
	// Storage nodes hold the messages of the serving ones, as bookies do.
	Storage
	// Metadata nodes are ZooKeeper and a dedicated controller.
	Metadata
	// Layers is the number of layers.
	Layers
)

// Port is a port that a node listens on.
type Port struct {
	// Name is unique within the node: "binary", "http".
	Name string
	// Inside is the port number in a node's own network (a container). A process gets a free port
	// of the machine instead.
	Inside int
	// Client is set if clients use this port, so that it needs a link (the harness's TCP proxy) in front of it.
	Client bool
	// AsAdvertised is set if a node with its own network listens on the port number of its link instead of Inside. A
	// broker needs that if it connects to itself at its advertised address.
	AsAdvertised bool
	// Also are the offsets, from this port's number, of further ports that the node opens. They
	// are reserved together with this port.
	Also []int
}

// Site describes where a node runs, as the node itself sees it.
type Site struct {
	// Node is the node's own name.
	Node string
	// Home is the absolute path of the node's own directory, which exists and is empty at its
	// first start.
	Home string
	// Bind is the address to listen on.
	Bind string
	// Port returns the number to listen on for one of the node's own ports.
	Port func(name string) int
	// Peer returns the host:port at which the other nodes of the broker reach a node; the node
	// itself can be one of them.
	Peer func(node, port string) string
	// IP is the address to which the other nodes resolve this node's host name. It is empty if Peer returns IP
	// addresses, or if there is no other node.
	IP string
	// Advertised returns the host:port of the link in front of one of the node's client ports:
	// the address that the broker advertises.
	Advertised func(port string) string
}

// Launch is everything that is needed to start a node.
type Launch struct {
	// Setup lists programs that run to completion, in order, before the node's first start.
	Setup []Program
	// Makes is the directory below Home that Setup creates. It is set only if Setup writes
	// nowhere else, and if the result is the same for the same MadeFrom and jars, so that it can
	// be copied from an earlier node. Empty means that Setup always runs.
	Makes string
	// MadeFrom identifies everything that Setup's result depends on besides the jars.
	MadeFrom string
	// BeforeRestart lists programs that run to completion, in order, before each start except the first. They remove
	// leftovers of a killed node that would block its start. They must be idempotent, because a failure is retried once.
	BeforeRestart []Program
	// Main is the broker itself.
	Main Program
	// JVM lists the flags for the JVMs of all these programs, such as heap size and --add-opens.
	JVM []string
	// Env are environment variables, KEY=VALUE.
	Env []string
	// Files maps paths below Home to their content. They are written before each start.
	Files map[string]string
}

// Program is a Java program.
type Program struct {
	Class string
	Args  []string
}

// View is a running cluster as one test sees it. Readiness probes are written against it.
type View interface {
	// Address returns the host:port of the test's link in front of a port. If the port has no link, or a network fault
	// blocks it, it returns the result of Direct.
	Address(node, port string) (string, error)
	// Direct returns the host:port of the port itself.
	Direct(node, port string) (string, error)
	// Advertised returns the host:port that the node was told to advertise for a client port.
	Advertised(node, port string) string
	// Down reports whether the node is stopped, paused or not yet started.
	Down(node string) bool
	// Handshake calls shake with a new connection to Address.
	Handshake(ctx context.Context, node, port string, shake func(net.Conn) error) error
}

// Running returns the IDs, from 1 to count, of the nodes that are not down.
func Running(v View, count int, nodeName func(id int) string) []int {
	var ids []int
	for id := 1; id <= count; id++ {
		if !v.Down(nodeName(id)) {
			ids = append(ids, id)
		}
	}
	return ids
}
