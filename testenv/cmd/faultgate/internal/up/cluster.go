package up

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/pulsar/wire"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/placeholders"
)

// tokenLife is the lifetime of Pulsar tokens. It outlasts any use of the broker.
const tokenLife = 365 * 24 * time.Hour

// cluster is a running broker of any kind. One of kafka, pulsar and rocketMQ is not nil.
type cluster struct {
	kafka    *testenv.Kafka
	pulsar   *testenv.Pulsar
	rocketMQ *testenv.RocketMQ

	version string
	// whole is the entire cluster, and node returns a broker by its number, or a proxy of an attached RocketMQ.
	whole *testenv.Broker
	node  func(id int) *testenv.Broker
	// nodes has the names of [Spec.nodes] as keys, and "" for the whole cluster. It is nil if the cluster is attached.
	nodes map[string]*testenv.Broker
	// values returns the current values of the placeholders, with the content of files.
	values      func() map[string]string
	createTopic func(ctx context.Context, name string, t Topic) error
}

func startCluster(ctx context.Context, h holder, s Spec) (c cluster, err error) {
	switch {
	case s.IsAttached():
		c, err = attachCluster(h, s)
	case s.Broker == "kafka":
		c, err = startKafka(h, s)
	case s.Broker == "rocketmq":
		c, err = startRocketMQ(h, s)
	default:
		c, err = startPulsar(h, s)
	}
	if err != nil {
		return c, err
	}
	for _, name := range slices.Sorted(maps.Keys(s.Topics)) {
		if err := c.createTopic(ctx, name, s.Topics[name]); err != nil {
			return c, fmt.Errorf("create the topic %q: %w", name, err)
		}
	}
	return c, h.Leases().All()[0].Whole().ListenOnIPv6()
}

func (s Spec) numbered(c cluster) map[string]*testenv.Broker {
	nodes := map[string]*testenv.Broker{"": c.whole}
	for id := 1; id <= s.Nodes; id++ {
		nodes[strconv.Itoa(id)] = c.node(id)
	}
	return nodes
}

func startKafka(h holder, s Spec) (cluster, error) {
	k, err := h.StartKafka(testenv.KafkaSpec{
		Version: s.Version, Image: s.Image, Brokers: s.Nodes, Config: s.config(),
		Security: placeholders.KafkaSecurity(s.TLS, s.Auth), Authorizer: s.ACLs, DataLimit: int64(s.DiskMiB) << 20,
		DedicatedController: s.Nodes == 2, // Two controllers would lose their quorum with either node.
	})
	if err != nil {
		return cluster{}, err
	}
	c := kafkaCluster(k)
	c.nodes = s.numbered(c)
	return c, nil
}

func kafkaCluster(k *testenv.Kafka) cluster {
	return cluster{
		kafka: k, version: k.Version(), whole: k.Broker, node: k.Node,
		values: func() map[string]string {
			v := placeholders.KafkaCredentials(k)
			v["brokers"] = strings.Join(k.Addresses(), ",")
			return v
		},
		createTopic: func(ctx context.Context, name string, t Topic) error {
			return k.CreateTopic(ctx, name, max(1, t.Partitions))
		},
	}
}

func startPulsar(h holder, s Spec) (cluster, error) {
	p, err := h.StartPulsar(testenv.PulsarSpec{
		Version: s.Version, Image: s.Image, Brokers: s.pulsarTopology().Brokers, Config: s.config(),
		Security: testenv.PulsarSecurity{TLS: s.TLS, Tokens: s.Auth != ""}, DataLimit: int64(s.DiskMiB) << 20,
	})
	if err != nil {
		return cluster{}, err
	}
	admin, err := hooks.OfBroker(p).Expose(s.pulsarTopology().BrokerName(1), pulsar.HTTPPort, s.AdminPort)
	c := pulsarCluster(p, "http://"+admin)
	c.nodes = s.numbered(c)
	if s.Nodes > 1 {
		c.nodes["bookie"] = p.Bookie(1)
		c.nodes["zookeeper"] = p.MetadataStore()
	}
	return c, err
}

func pulsarCluster(p *testenv.Pulsar, admin string) cluster {
	return cluster{
		pulsar: p, version: p.Version(), whole: p.Broker, node: p.Node,
		values: func() map[string]string {
			v := placeholders.Files(p.Authority(), p.TLSConfig())
			v["brokers"] = p.ServiceURL()
			v["admin"] = admin
			v["token"] = p.Token(tokenLife)
			return v
		},
		createTopic: func(ctx context.Context, name string, t Topic) error {
			if t.Partitions > 0 {
				return p.CreatePartitionedTopic(ctx, name, t.Partitions)
			}
			return p.Admin(ctx, http.MethodPut, "/admin/v2/"+strings.Replace(wire.FullName(name), "://", "/", 1), nil, nil)
		},
	}
}

func startRocketMQ(h holder, s Spec) (cluster, error) {
	r, err := h.StartRocketMQ(testenv.RocketMQSpec{
		Version: s.Version, Image: s.Image, Brokers: s.Nodes, Config: s.config(),
		Proxies: s.Proxies, ACL: s.Auth != "", DataLimit: int64(s.DiskMiB) << 20,
	})
	if err != nil {
		return cluster{}, err
	}
	c := cluster{
		rocketMQ: r, version: r.Version(), whole: r.Broker, node: r.Node,
		values: func() map[string]string {
			v := map[string]string{"brokers": r.Endpoints(), "nameserver": r.NameServerAddress()}
			v["user"], v["password"] = r.Credentials()
			return v
		},
		createTopic: func(ctx context.Context, name string, t Topic) error {
			return r.CreateTopic(ctx, testenv.RocketMQTopic{Name: name, Queues: t.Partitions, Type: t.Type})
		},
	}
	c.nodes = s.numbered(c)
	c.nodes["nameserver"] = r.NameServer()
	for i, name := range rocketmq.ProxyNames(s.Proxies) {
		c.nodes[name] = r.ProxyNode(i + 1)
	}
	return c, nil
}
