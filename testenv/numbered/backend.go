package numbered

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/conformance/workload"
	"github.com/brokerfault/brokerfault/testenv/internal/engine/store"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
)

// brokerKind says which broker has a topic.
type brokerKind int

const (
	onKafka brokerKind = iota + 1
	onPulsar
	onRocketMQ
)

// backend gives access to a topic, and describes its broker's guarantees.
type backend struct {
	kind  brokerKind
	store interface {
		workload.Store
		Scan(ctx context.Context, partition int, last string, read func(store.Record)) error
		Committed(ctx context.Context, partitions int) ([]int64, error)
	}
	partitions int
	// anyOrder says that the broker promises no order.
	anyOrder bool
	// deduplicates says that the broker deduplicates an idempotent producer's retries by default.
	deduplicates bool
	// keepsCommits says that commits survive a fault of the broker's processes.
	keepsCommits bool
	// hidesDelivered reports whether the broker hides a delivered message, and delivers it again after a time unless it
	// is acknowledged. The group's position then does not follow the acknowledgements.
	hidesDelivered func() bool
	// withholds describes how the broker is withholding messages from a consumer that asks for them, or returns "". It is
	// nil on RocketMQ.
	withholds func(context.Context) (string, error)
	// members returns how many of the case's consumers are in the group, or zero after an error. It is nil except on
	// Kafka.
	members func(context.Context) int
	// retention returns the settings by which messages leave the topic, as far as the broker reports them.
	retention func(context.Context) map[string]string
	// failsOver says that another node can take over the writes to a partition.
	failsOver bool
	// hasReplicas says that a Kafka cluster has several brokers.
	hasReplicas bool
	// queues is the number of partitions on each RocketMQ master, and otherwise zero.
	queues int
	// kafka and pulsar are the store of a topic on that broker, and otherwise zero.
	kafka  store.Kafka
	pulsar store.Pulsar
}

// partitionOf returns the partition of a move, and reports whether that is known.
func (b backend) partitionOf(m tally.Move) (partition int, isKnown bool) {
	if b.queues == 0 || b.queues == b.partitions {
		return m.Partition, m.Partition >= 0 && m.Partition < b.partitions
	}
	for master := range b.partitions / b.queues {
		if m.Broker == rocketmq.BrokerName(master+1) {
			return master*b.queues + m.Partition, m.Partition < b.queues
		}
	}
	return 0, false
}

func create(env *testenv.Env, broker any, spec Spec, form clientcall.Form, keys store.Keys) (backend, error) {
	if _, is := broker.(*testenv.RocketMQ); spec.FIFO && !is {
		return backend{}, errors.New("only RocketMQ takes Spec.FIFO: on other brokers, order is checked unless Spec.AnyOrder is set")
	}
	switch b := broker.(type) {
	case *testenv.Kafka:
		return createOnKafka(env, b, spec, form, keys)
	case *testenv.Pulsar:
		return createOnPulsar(env, b, spec, form, keys)
	}
	return createOnRocketMQ(env, broker.(*testenv.RocketMQ), spec, form, keys)
}

func createOnKafka(env *testenv.Env, k *testenv.Kafka, spec Spec, form clientcall.Form, keys store.Keys) (backend, error) {
	if spec.Headers != nil && k.Before(0, 11) {
		return backend{}, fmt.Errorf("Spec.Headers needs Kafka 0.11 or later, and the broker is %s", k.Version())
	}
	b := backend{kind: onKafka, partitions: max(1, spec.Partitions), deduplicates: !k.Before(0, 11), keepsCommits: true, failsOver: true}
	client := store.KafkaClient(env, k)
	s := kafkaStore{Kafka: store.Kafka{Client: client, Topic: spec.Name, Group: spec.Group, Form: form, Keys: keys, Headers: spec.Headers}}
	b.store = s
	b.hidesDelivered = func() bool { return false }
	b.kafka = s.Kafka
	b.hasReplicas = len(k.IDs()) > 1
	if !k.Before(4, 1) {
		s.kind = new(atomic.Value)
		b.store = s
		b.hidesDelivered = s.isShared
		if !hooks.OfBroker(k).IsAttached() {
			// Only a share group needs this setting. A broker that rejects it has no share groups, so the error is
			// ignored.
			if kafka.ShareFromStart(env.Context(), slices.Collect(maps.Values(k.AdminAddresses()))[0], spec.Group) == nil {
				env.Note("if %q is a share group, the harness has made it begin with the first record", spec.Group)
			}
		}
	}
	b.withholds = func(ctx context.Context) (string, error) {
		g, err := client.Describe(ctx, spec.Group)
		isSubscribed := slices.Contains(g.Topics, spec.Name) && g.Clients > 0
		if g.ServerSide && isSubscribed && g.Owned == 0 {
			return "the consumer is a member of its group, and the broker has assigned it no partition", nil
		}
		return "", err
	}
	b.members = func(ctx context.Context) int {
		g, _ := client.Describe(ctx, spec.Group)
		return g.Clients
	}
	b.retention = func(ctx context.Context) map[string]string { return retentionOnKafka(ctx, k, spec.Name) }
	if hooks.OfBroker(k).IsAttached() {
		if err := tryReference(env, k, s.Kafka, spec.Keys > 0); err != nil {
			return b, fmt.Errorf("the attached broker rejects the harness's own client: %w", err)
		}
	}
	return b, k.CreateTopic(env.Context(), spec.Name, b.partitions)
}

// retentionOnKafka returns the settings by which records leave a topic, or nil if no broker reports them.
func retentionOnKafka(ctx context.Context, k *testenv.Kafka, topic string) map[string]string {
	for _, address := range k.AdminAddresses() {
		if config, err := kafka.DescribeTopicConfigs(ctx, address, k.Version(), topic); err == nil {
			deletes := strings.Contains(config["cleanup.policy"], "delete")
			maps.DeleteFunc(config, func(name, _ string) bool {
				isLimit := name == "retention.ms" || name == "retention.bytes"
				isRelevant := name == "cleanup.policy" || deletes && isLimit
				return !isRelevant
			})
			return config
		}
	}
	return nil
}

// tryReference tests the reference client with two appends to a temporary topic, because a case might otherwise first use
// that client after its fault.
func tryReference(env *testenv.Env, k *testenv.Kafka, s store.Kafka, withKeys bool) error {
	s.Topic = env.UniqueName(s.Topic + "-trial")
	s.Keys = nil
	if withKeys { // A broker that compacts its topics rejects records without keys.
		s.Keys = func(number string) string { return number }
	}
	if k.CreateTopic(env.Context(), s.Topic, 1) != nil {
		return nil // The broker's ACLs may allow only the case's own topic.
	}
	defer func() { _ = k.DeleteTopic(env.Context(), s.Topic) }() // The clean-up tries again.
	ctx, cancel := context.WithTimeout(env.Context(), hooks.Of(env).Settings.Scaled(10*time.Second))
	defer cancel()
	if err := s.Append(ctx, 0, []string{"1"}); err != nil {
		return err
	}
	return s.Append(ctx, 0, []string{"2"})
}

// kafkaStore also reads the position of a share group.
type kafkaStore struct {
	store.Kafka
	// kind caches the group's protocol type once the group has had a member. It is nil if the broker has no share
	// groups.
	kind *atomic.Value
}

func (s kafkaStore) isShared() bool { return s.kind.Load() == "share" }

func (s kafkaStore) Committed(ctx context.Context, partitions int) ([]int64, error) {
	if s.kind != nil && s.kind.Load() == nil {
		if kind, _ := s.Client.ProtocolType(ctx, s.Group); kind != "" { // After an error, the next call retries.
			s.kind.Store(kind)
		}
	}
	if s.kind != nil && s.isShared() {
		return s.Client.ShareStarts(ctx, s.Group, s.Topic, partitions)
	}
	return s.Kafka.Committed(ctx, partitions)
}

// keeper is a subscription that acknowledges nothing, so that the broker keeps all messages for the checks.
const keeper = "brokerfault-keeper"

func createOnPulsar(env *testenv.Env, p *testenv.Pulsar, spec Spec, form clientcall.Form, keys store.Keys) (backend, error) {
	topic := spec.Name
	if !strings.Contains(topic, "/") {
		topic = "public/default/" + topic
	}
	if !strings.Contains(topic, "://") {
		topic = "persistent://" + topic
	}
	s := store.Pulsar{
		Broker: p, Client: store.PulsarClient(env, p), Topic: topic, Subscription: spec.Group,
		Partitioned: spec.Partitions > 0, Form: form, Keys: keys, Headers: spec.Headers,
	}
	b := backend{kind: onPulsar, store: s, pulsar: s, partitions: max(1, spec.Partitions), retention: s.Retention, failsOver: true}
	b.hidesDelivered = func() bool { return false }
	b.withholds = func(ctx context.Context) (string, error) { return s.Withholds(ctx, b.partitions) }
	if s.Partitioned {
		if err := p.CreatePartitionedTopic(env.Context(), topic, spec.Partitions); err != nil {
			return b, err
		}
	}
	env.Note("the harness subscribes to %q as %q, so that the broker keeps all messages", spec.Name, keeper)
	return b, p.CreateSubscription(env.Context(), topic, keeper)
}

func createOnRocketMQ(env *testenv.Env, r *testenv.RocketMQ, spec Spec, form clientcall.Form, keys store.Keys) (backend, error) {
	ctx := env.Context()
	topic := testenv.RocketMQTopic{Name: spec.Name, Queues: max(1, spec.Partitions)}
	if spec.FIFO {
		topic.Type = "FIFO"
	}
	env.Note("the harness creates the group %q, which retries a message after one second", spec.Group)
	err := errors.Join(r.CreateTopic(ctx, topic),
		r.CreateGroup(ctx, testenv.RocketMQGroup{Name: spec.Group, Orderly: spec.FIFO, Backoff: time.Second}))
	if err != nil {
		return backend{}, err
	}
	masters, err := store.RocketMQServer(r, r.NameServerAddress()).Route(ctx, spec.Name)
	pools := make([]rocketmq.Pool, len(masters))
	for i := range pools {
		env.CloseAtEnd("the reference client", pools[i].Close)
	}
	master := func(id int) rocketmq.Server {
		server := store.RocketMQServer(r, hooks.OfRocketMQ(r).NodeAddress(id))
		server.Pool = &pools[id-1]
		return server
	}
	// Messages are hidden only from the consumers of the proxy. Those of the remoting protocol keep their own position,
	// whichever other clients use the proxy.
	_, open := r.Proxy().ConnectionCounts()
	connected := hooks.OfBroker(r.Proxy()).ClientCounts().Connected
	usesProxy := func() bool { return open > 0 || hooks.OfBroker(r.Proxy()).ClientCounts().Connected > connected }
	hides := func() bool {
		return usesProxy() && !hooks.Of(env).Leases.Tally().OnlyPulls(tally.Source{Group: spec.Group, Topic: spec.Name})
	}
	s := store.RocketMQ{
		Master: master, Topic: spec.Name, Group: spec.Group, Queues: topic.Queues, FIFO: spec.FIFO,
		Form: form, Keys: keys, Headers: spec.Headers,
	}
	return backend{
		kind: onRocketMQ, store: s, retention: s.Retention,
		partitions: len(masters) * topic.Queues, queues: topic.Queues, anyOrder: !spec.FIFO, hidesDelivered: hides,
	}, err
}
