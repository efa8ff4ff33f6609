package kafka

import (
	"context"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strconv"

	"github.com/brokerfault/brokerfault/testenv/internal/broker"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/cluster/zookeeper"
)

func zooKeeper(distribution dist.Distribution) broker.Node {
	return broker.Node{
		Name: ZooKeeper,
		// A broker needs ZooKeeper to hand over its partitions before it exits.
		Layer:        broker.Metadata,
		Distribution: distribution,
		Ports:        []broker.Port{{Name: ZooKeeper, Inside: 2181}},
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

// RegisterTopic creates a topic on brokers before 0.10.1, by creating a znode that the controller watches. brokers is the
// number of brokers in the cluster.
func RegisterTopic(ctx context.Context, zooKeeper string, t Topic, brokers int) error {
	assigned := map[string][]int{}
	for p, placed := range t.Placement {
		assigned[strconv.Itoa(p)] = placed
	}
	for p := range t.Partitions {
		for r := range t.Replicas {
			number := strconv.Itoa(p)
			assigned[number] = append(assigned[number], 1+(p+r)%brokers)
		}
	}
	data, err := json.Marshal(map[string]any{"version": 1, "partitions": assigned})
	if err != nil {
		return fmt.Errorf("describe its partitions: %w", err)
	}
	return zookeeper.Create(ctx, zooKeeper, "/brokers/topics/"+t.Name, data)
}

// Unregistered returns an error unless ZooKeeper responds and a broker is no longer registered. A broker that finds its
// own ID registered exits immediately.
func Unregistered(ctx context.Context, zooKeeper string, id int) error {
	paths, err := zookeeper.Ephemerals(ctx, zooKeeper)
	if err != nil {
		return err
	}
	if slices.Contains(paths, "/brokers/ids/"+strconv.Itoa(id)) {
		return fmt.Errorf("broker %d is still registered in zookeeper", id)
	}
	return nil
}
