package kafka

import (
	"path"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
)

// zooKeeper returns the node of the ZooKeeper whose jars are part of Kafka's distribution.
func zooKeeper(bill dist.Bill) broker.Node {
	return broker.Node{
		Name: ZooKeeper,
		// A broker needs ZooKeeper to hand over its partitions before it exits.
		StopsLast: true,
		Bill:      bill,
		Ports:     []broker.Port{{Name: ZooKeeper, Inside: 2181}},
		Launch: func(at broker.Site) broker.Launch {
			file := path.Join(at.Home, "zookeeper.properties")
			return broker.Launch{
				Main: broker.Program{Class: "org.apache.zookeeper.server.quorum.QuorumPeerMain", Args: []string{file}},
				JVM: append([]string{
					"-Xms32m", "-Xmx96m", "-Dzookeeper.jmx.log4j.disable=true", "-Dzookeeper.admin.enableServer=false",
				}, jvmFlags...),
				Files: map[string]string{
					"zookeeper.properties": broker.Properties(map[string]string{
						"dataDir":           path.Join(at.Home, "data"),
						"clientPortAddress": at.Bind,
						"clientPort":        strconv.Itoa(at.Port(ZooKeeper)),
						"tickTime":          "1000",
						"maxClientCnxns":    "0",
						// The command that lists the registered brokers.
						"4lw.commands.whitelist": "dump",
					}, nil),
					"log4j.properties": log4j1,
				},
			}
		},
	}
}
