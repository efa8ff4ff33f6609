package testenv

import (
	"context"

	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// KafkaSpec says which Kafka to start. Its zero value is one broker of the
// version in BROKERFAULT_KAFKA, tuned for tests.
type KafkaSpec struct {
	// Version is any from 0.8.2 on that Maven Central has; empty is
	// BROKERFAULT_KAFKA, else 3.9.2. Versions before 3.3 run with a ZooKeeper.
	Version string
	// Image is an image of yours that the brokers run from, laid out as apache/kafka: see docs/reference/brokers.md.
	// Version may then be empty. It needs containers; in processes the start is refused.
	Image string
	// Brokers is the number of brokers; zero is one. With three, topics have three replicas and
	// min.insync.replicas is 2.
	//
	// From 3.3 on every broker is also a controller, unless DedicatedController is set. Two brokers
	// then lose their quorum if one fails, so use three for a failover.
	Brokers int
	// Spares is the number of further brokers that [Kafka.AddBroker] and [Kafka.RotateBrokers] can
	// start. Their IDs follow those of Brokers. They imply DedicatedController.
	Spares int
	// DedicatedController runs one KRaft controller as a separate node, so that any broker can fail or
	// be removed. It has no effect before 3.3.
	DedicatedController bool
	// Config are settings of server.properties, on top of the test's own; a
	// setting with an empty value is left out. Topics are not created by
	// themselves unless auto.create.topics.enable says so. Kafka does not refuse a name that it does
	// not know, such as a misspelt one: it may be a plug-in's.
	Config map[string]string
	// BrokerConfig are further settings of single brokers, by their IDs, which count from 1:
	// {3: {"broker.rack": "b"}}.
	BrokerConfig map[int]map[string]string
	// Security is what brokers ask of clients: TLS, certificates, logins. Zero asks for nothing.
	Security KafkaSecurity
	// HostNames makes the brokers advertise host names, which only [Resolver] resolves, in place of 127.0.0.1.
	// [Kafka.MoveHosts] and [Kafka.FailLookups] need it. It needs Kafka 0.11, and a Concurrent case has the
	// cluster to itself.
	HostNames bool
	// Authorizer makes the brokers enforce ACLs, which [Kafka.Revoke] needs. Everything without an ACL is
	// allowed. It needs Kafka 2.4.
	// With several brokers, it implies DedicatedController.
	Authorizer bool
	// DataLimit gives each broker's log directory a file system of its own, of so many bytes, in
	// memory: what [Broker.FillDisk] needs. The data outlive Kill and Restart: a second
	// container, NAME-disk, keeps them. Zero means none. It needs containers; in processes the
	// start is refused. 256 MiB (256 << 20) is what the tests take.
	DataLimit int64
}

// Kafka is a running Kafka cluster.
type Kafka struct {
	*Broker
	control *kafka.Cluster
	other   *otherAddresses
	sent    *sentRequests
}

// Version returns the version that the brokers were started with first, or "attached".
func (k *Kafka) Version() string { return k.Broker.plan.version }

// Before reports whether that version is older than a release: Before(0, 11) is true for
// 0.10.2.2. Missing parts count as zero. For an attached broker, it is an estimate from the versions of its requests.
func (k *Kafka) Before(release ...int) bool { return k.control.Before(release...) }

// Addresses returns the client address of each broker, in the order of [Kafka.IDs]. Restarts do not
// change them.
func (k *Kafka) Addresses() (all []string) {
	for _, id := range k.IDs() {
		all = append(all, k.control.Topology.Advertised(k.control.Link(id).Address()))
	}
	return all
}

// Connections returns how many connections were opened to the brokers since their start, those of
// the harness's own probes included.
func (k *Kafka) Connections() int {
	n := 0
	for _, l := range k.current().links {
		n += int(l.Counts().Accepted)
	}
	return n
}

// Node returns one broker of the cluster, with faults that hit it alone. Its ID counts from 1, unless the cluster is attached.
func (k *Kafka) Node(id int) *Broker {
	k.env.t.Helper()
	if k.state.isAbsent(kafka.NodeName(id)) {
		k.env.endUnproven(evidence.BadScenario, "broker %d is a spare: inject AddBroker first", id)
	}
	return k.part(kafka.NodeName(id))
}

// InSync is the probe that every partition has a full ISR, including those of internal topics. Until
// then, losing one more broker may leave a partition without a leader. A single broker is always in sync.
func (k *Kafka) InSync(ctx context.Context) error { return k.control.InSync(ctx) }
