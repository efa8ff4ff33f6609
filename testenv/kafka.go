package testenv

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/cluster/dist"
	"github.com/brokerfault/brokerfault/testenv/internal/evidence"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/frames"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/network/framing"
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
	version  string
	topology *kafka.Topology
	other    *otherAddresses
	wire     *framing.Rules
	sent     *sentRequests
	protocol kafka.Protocol // of clients
	security *kafka.Security
	// reference is the client for the faults of groups and leaders.
	reference *reference.Client
	// groups has the latest reference.Group of each group that was seen with a subscription.
	groups *sync.Map
	// sessions is nil in a suite, whose faults select no topic.
	sessions *frames.Sessions
	// hosts maps each link to its *hostnames.Host. It is nil without host names.
	hosts *sync.Map
	// inherited are the partitions that earlier tests have left on a reused cluster. The pointer keeps Kafka comparable.
	inherited *[]kafka.Partition
	// terminatesTLS means that the links decrypt what they forward.
	terminatesTLS bool
	// refusesLogins says that a fault has removed that user.
	refusesLogins atomic.Bool
}

// Version returns the version that the brokers were started with first, or "attached".
func (k *Kafka) Version() string { return k.Broker.plan.version }

// Before reports whether that version is older than a release: Before(0, 11) is true for
// 0.10.2.2. Missing parts count as zero. For an attached broker, it is an estimate from the versions of its requests.
func (k *Kafka) Before(release ...int) bool { return dist.Before(k.version, release...) }

// Addresses returns the client address of each broker, in the order of [Kafka.IDs]. Restarts do not
// change them.
func (k *Kafka) Addresses() (all []string) {
	for _, id := range k.IDs() {
		all = append(all, k.topology.Advertised(k.link(id)))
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
	return k.nodesOf(id)
}

func (k *Kafka) link(id int) string {
	return k.current().links[kafka.NodeName(id)+"/"+kafka.ClientPort].Address()
}

// runningBrokers returns the IDs of the brokers that no fault has taken down: these are queried,
// and have to know each other, when one of several comes back.
func (k *Kafka) runningBrokers() []int {
	if k.isAttached() {
		return slices.DeleteFunc(k.IDs(), func(id int) bool { return k.state.isDown(kafka.NodeName(id)) })
	}
	return k.running(k.topology.Size(), kafka.NodeName)
}

// lacksMajority returns what the cluster cannot do because half of its controllers or more are down,
// or "". From 3.3 on each broker is one.
func (k *Kafka) lacksMajority() string {
	running := len(k.runningBrokers())
	if !k.topology.Combined(k.version) || running == 0 || 2*running > k.topology.Brokers {
		return ""
	}
	return fmt.Sprintf("%d of %d brokers run, which is no majority of controllers: until another one is back, the cluster elects no leaders and creates no topics",
		running, k.topology.Brokers)
}

// admin returns the address for the harness's own requests to a broker.
func (k *Kafka) admin(id int) string { return k.probes().Admin(id) }

// anyAdmin is the same of a broker that is there, if one is.
func (k *Kafka) anyAdmin() string { return k.admin(append(k.runningBrokers(), 1)[0]) }

// InSync is the probe that every partition has a full ISR, including those of internal topics. Until
// then, losing one more broker may leave a partition without a leader. A single broker is always in sync.
func (k *Kafka) InSync(ctx context.Context) error { return k.probes().InSync(ctx) }

// verifyChange returns an error unless the brokers run with the changed version and settings.
func (k *Kafka) verifyChange(ctx context.Context, b *Broker, c Change, logs map[string]int64) error {
	for _, n := range b.present().nodes {
		id, isBroker := kafka.BrokerID(n.Name())
		if !isBroker {
			continue
		}
		if c.Version != "" {
			if err := loggedVersion(n.LogFile(), logs[n.LogFile()], kafka.LoggedVersion, c.Version); err != nil {
				return fmt.Errorf("%s: %w", n.Name(), err)
			}
		}
		if len(c.Config) == 0 {
			continue
		}
		if k.Before(0, 11) {
			return Permanent(errors.New("brokers before 0.11 do not return their settings"))
		}
		got, err := kafka.DescribeConfigs(ctx, k.admin(id), k.version, id)
		if err != nil {
			return fmt.Errorf("ask %s for its settings: %w", n.Name(), err)
		}
		if err := configured(c.Config, got); err != nil {
			return fmt.Errorf("%s: %w", n.Name(), err)
		}
	}
	return nil
}
