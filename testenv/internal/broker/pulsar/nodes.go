// Package pulsar contains everything that is specific to Pulsar: its nodes and settings, the jars of a version, the
// handshake of its binary protocol, and the Pulsar-specific faults, which are methods of [Cluster].
package pulsar

import (
	"maps"
	"net"
	"path"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
)

// Names of standalone's only node and of the ports.
const (
	NodeName   = "pulsar"
	BinaryPort = "binary"
	HTTPPort   = "http"
	// plainPort is the broker's internal port if clients use TLS.
	plainPort = "plain"
	// bookiePort belongs to standalone's embedded bookie, which only its broker uses. StoragePort belongs to a separate
	// bookie.
	bookiePort  = "bookie"
	StoragePort = "storage"

	// dataDir holds the bookie's data and the metadata, relative to the node's directory.
	dataDir = "data"
)

// standalone returns a standalone Pulsar: broker, bookie and metadata store in one JVM. It responds to binary lookups
// with "connect through the service URL", so a client whose service URL is the link stays on the link, whatever the
// broker advertises. The broker still advertises the link, for HTTP lookups.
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

// ZooKeeper names the metadata store's node and its port.
const ZooKeeper = "zookeeper"

// sessionMillis is how long a dead broker keeps its topics. The default is 30 s.
const sessionMillis = "10000"

// Nodes returns the nodes in the order in which they start.
func (t Topology) Nodes(distribution dist.Distribution, security *Security, config map[string]string) []broker.Node {
	if t.Standalone() {
		return t.standalone(distribution, security, config)
	}
	nodes := []broker.Node{{Name: ZooKeeper, Distribution: distribution, Layer: broker.Metadata,
		Ports: []broker.Port{{Name: ZooKeeper, Inside: 2181}}, Launch: launchZooKeeper}}
	for id := 1; id <= t.Bookies; id++ {
		nodes = append(nodes, broker.Node{
			Name: BookieName(id), Distribution: distribution, Data: dataDir, Layer: broker.Storage,
			Ports:  []broker.Port{{Name: StoragePort, Inside: 3181}},
			Launch: func(at broker.Site) broker.Launch { return launchBookie(at, config) },
		})
	}
	for id := 1; id <= t.Brokers; id++ {
		nodes = append(nodes, broker.Node{
			Name: t.BrokerName(id), Distribution: distribution, Ports: brokerPorts(security),
			Launch: func(at broker.Site) broker.Launch { return t.launchBroker(at, security, config) },
		})
	}
	return nodes
}

// smallJVM overrides the initial heap of jvmFlags.
var smallJVM = slices.Concat(jvmFlags, []string{
	"-Xms32m", "-Xmn8m", "-Dzookeeper.admin.enableServer=false", "-Dzookeeper.jmx.log4j.disable=true",
})

func launchZooKeeper(at broker.Site) broker.Launch {
	return broker.Launch{
		Main: broker.Program{
			Class: "org.apache.zookeeper.server.ZooKeeperServerMain", Args: []string{path.Join(at.Home, "zookeeper.conf")},
		},
		JVM: smallJVM,
		Files: map[string]string{"log4j2.xml": broker.Log4j2, "zookeeper.conf": broker.Properties(map[string]string{
			"dataDir":                path.Join(at.Home, dataDir),
			"clientPortAddress":      at.Bind,
			"clientPort":             strconv.Itoa(at.Port(ZooKeeper)),
			"tickTime":               "500",
			"maxSessionTimeout":      "600000",
			"maxClientCnxns":         "0",
			"forceSync":              "no",
			"preAllocSize":           "1024",
			"4lw.commands.whitelist": "dump",
		}, nil)},
	}
}

func ledgerMetadata(at broker.Site) string {
	return "zk+hierarchical://" + at.Peer(ZooKeeper, ZooKeeper) + ledgersPath
}

func peerHost(at broker.Site, port string) string {
	host, _, _ := net.SplitHostPort(at.Peer(at.Node, port)) // the runtime's address is valid
	return host
}

func launchBookie(at broker.Site, config map[string]string) broker.Launch {
	settings := bookieDefaults()
	maps.Copy(settings, map[string]string{
		"bookiePort":         strconv.Itoa(at.Port(StoragePort)),
		"advertisedAddress":  peerHost(at, StoragePort),
		"metadataServiceUri": ledgerMetadata(at),
		"zkTimeout":          sessionMillis,
		"journalDirectory":   path.Join(at.Home, dataDir, "journal"),
		"ledgerDirectories":  path.Join(at.Home, dataDir, "ledgers"),
	})
	if net.ParseIP(at.Bind).IsLoopback() {
		settings["listeningInterface"] = loopback(at.Bind)
	}
	return broker.Launch{
		Main:  broker.Program{Class: "org.apache.bookkeeper.server.Main", Args: []string{"--conf", path.Join(at.Home, "bookkeeper.conf")}},
		JVM:   smallJVM,
		Files: map[string]string{"log4j2.xml": broker.Log4j2, "bookkeeper.conf": broker.Properties(settings, config)},
	}
}

// launchBroker returns a broker's command and files. Its only advertised listener is its link, so that no lookup lets a
// client bypass the links.
func (t Topology) launchBroker(at broker.Site, security *Security, config map[string]string) broker.Launch {
	listener := "link:pulsar://" + at.Advertised(BinaryPort)
	if security.TLS {
		listener = "link:pulsar://" + at.Peer(at.Node, plainPort) + ",link:pulsar+ssl://" + at.Advertised(BinaryPort)
	}
	settings := brokerDefaults(at)
	maps.Copy(settings, map[string]string{
		"advertisedAddress":                 peerHost(at, HTTPPort),
		"advertisedListeners":               listener,
		"internalListenerName":              "link",
		"metadataStoreUrl":                  "zk:" + at.Peer(ZooKeeper, ZooKeeper),
		"metadataStoreSessionTimeoutMillis": sessionMillis,
		"bookkeeperMetadataServiceUri":      ledgerMetadata(at),
		// A broker that stops hands its topics over first.
		"brokerShutdownTimeoutMs": "10000",
	})
	maps.Copy(settings, t.behindProxy(at))
	for _, key := range quorums {
		settings[key] = strconv.Itoa(t.copies())
	}
	secrets, files := security.settings(at)
	maps.Copy(settings, secrets)
	files["log4j2.xml"] = broker.Log4j2
	files["broker.conf"] = broker.Properties(settings, config)
	args := []string{"--broker-conf", path.Join(at.Home, "broker.conf")}
	return broker.Launch{
		Main:  broker.Program{Class: "org.apache.pulsar.PulsarBrokerStarter", Args: args},
		JVM:   jvmFlags,
		Files: files,
	}
}
