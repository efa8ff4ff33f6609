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
	"github.com/brokerfault/brokerfault/testenv/internal/engine/store"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/seq"
)

// brokerKind says which broker has a topic.
type brokerKind int

const (
	onKafka brokerKind = iota + 1
	onPulsar
	onRocketMQ
)

// backend is a [store.Topic], with what only a numbered topic needs to know about it.
type backend struct {
	kind  brokerKind
	store store.Topic
	// promises are those at the creation of the topic.
	promises   store.Promises
	partitions int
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

func create(env *testenv.Env, broker any, spec Spec, form clientcall.Form, keys func(string) string) (b backend, err error) {
	if _, is := broker.(*testenv.RocketMQ); spec.FIFO && !is {
		return b, errors.New("only RocketMQ takes Spec.FIFO: on other brokers, order is checked unless Spec.AnyOrder is set")
	}
	s := store.Spec{Name: spec.Name, Group: spec.Group, Partitions: spec.Partitions, FIFO: spec.FIFO}
	s.Encoding = store.Encoding{Form: form, Headers: sortedHeaders(spec.Headers)}
	if spec.Keys > 0 {
		s.Keys = keys
	}
	b.partitions = max(1, spec.Partitions)
	switch broker := broker.(type) {
	case *testenv.Kafka:
		if spec.Headers != nil && broker.Before(0, 11) {
			return b, fmt.Errorf("Spec.Headers needs Kafka 0.11 or later, and the broker is %s", broker.Version())
		}
		b.kind = onKafka
		b.kafka, err = CreateKafka(env, broker, s)
		b.store = b.kafka
		b.hasReplicas = len(broker.IDs()) > 1
	case *testenv.Pulsar:
		b.kind = onPulsar
		b.pulsar, err = CreatePulsar(env, broker, s)
		b.store = b.pulsar
	case *testenv.RocketMQ:
		b.kind = onRocketMQ
		b.queues = b.partitions
		b.store, b.partitions, err = CreateRocketMQ(env, broker, s)
	}
	b.promises = b.store.Promises()
	return b, err
}

// sortedHeaders returns a function that lists the headers of [Spec.Headers] in the order of their names.
func sortedHeaders(headers func(number string) map[string]string) func(number string) [][2]string {
	if headers == nil {
		return nil
	}
	return func(number string) [][2]string {
		all := headers(number)
		return seq.Map(slices.Sorted(maps.Keys(all)), func(name string) [2]string { return [2]string{name, all[name]} })
	}
}

// CreateKafka creates a topic. If the broker has share groups, the group may be one.
func CreateKafka(env *testenv.Env, k *testenv.Kafka, spec store.Spec) (store.Kafka, error) {
	s := store.Kafka{Broker: k, Client: store.KafkaClient(env, k), Topic: spec.Name, Group: spec.Group, Encoding: spec.Encoding}
	if !k.Before(4, 1) {
		s.GroupType = new(atomic.Value)
		if !hooks.OfBroker(k).IsAttached() {
			// Only a share group needs this setting. A broker that rejects it has no share groups, so the error is
			// ignored.
			if kafka.ShareFromStart(env.Context(), slices.Collect(maps.Values(k.AdminAddresses()))[0], spec.Group) == nil {
				env.Note("if %q is a share group, the harness has made it begin with the first record", spec.Group)
			}
		}
	}
	if hooks.OfBroker(k).IsAttached() {
		if err := tryReference(env, k, s); err != nil {
			return s, fmt.Errorf("the attached broker rejects the harness's own client: %w", err)
		}
	}
	return s, k.CreateTopic(env.Context(), spec.Name, max(1, spec.Partitions))
}

// tryReference tests the reference client with two appends to a temporary topic, because a case might otherwise first use
// that client after its fault.
func tryReference(env *testenv.Env, k *testenv.Kafka, s store.Kafka) error {
	s.Topic = env.UniqueName(s.Topic + "-trial")
	if s.Keys != nil { // A broker that compacts its topics rejects records without keys.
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

// keeper is a subscription that acknowledges nothing, so that the broker keeps all messages for the checks.
const keeper = "brokerfault-keeper"

// CreatePulsar creates a topic that keeps all its messages. It does not create the subscription.
func CreatePulsar(env *testenv.Env, p *testenv.Pulsar, spec store.Spec) (store.Pulsar, error) {
	topic := spec.Name
	if !strings.Contains(topic, "/") {
		topic = "public/default/" + topic
	}
	if !strings.Contains(topic, "://") {
		topic = "persistent://" + topic
	}
	s := store.Pulsar{
		Broker: p, Client: store.PulsarClient(env, p), Topic: topic, Subscription: spec.Group,
		Partitioned: spec.Partitions > 0, Encoding: spec.Encoding,
	}
	if s.Partitioned {
		if err := p.CreatePartitionedTopic(env.Context(), topic, spec.Partitions); err != nil {
			return s, err
		}
	}
	env.Note("the harness subscribes to %q as %q, so that the broker keeps all messages", spec.Name, keeper)
	return s, p.CreateSubscription(env.Context(), topic, keeper)
}

// CreateRocketMQ creates a topic and its group on every master, and returns the number of queues on all of them.
func CreateRocketMQ(env *testenv.Env, r *testenv.RocketMQ, spec store.Spec) (s store.RocketMQ, partitions int, err error) {
	ctx := env.Context()
	topic := testenv.RocketMQTopic{Name: spec.Name, Queues: max(1, spec.Partitions)}
	if spec.FIFO {
		topic.Type = "FIFO"
	}
	env.Note("the harness creates the group %q, which retries a message after one second", spec.Group)
	err = errors.Join(r.CreateTopic(ctx, topic),
		r.CreateGroup(ctx, testenv.RocketMQGroup{Name: spec.Group, Orderly: spec.FIFO, Backoff: time.Second}))
	if err != nil {
		return s, 0, err
	}
	masters, err := store.RocketMQServer(r, r.NameServerAddress()).Route(ctx, spec.Name)
	// The proxy's connections may be those of other clients, so the group must also do more than pull.
	_, open := r.Proxy().ConnectionCounts()
	connected := hooks.OfBroker(r.Proxy()).ClientCounts().Connected
	usesProxy := func() bool {
		hasClients := open > 0 || hooks.OfBroker(r.Proxy()).ClientCounts().Connected > connected
		return hasClients && !hooks.Of(env).Leases.Tally().OnlyPulls(tally.Source{Group: spec.Group, Topic: spec.Name})
	}
	s = store.RocketMQ{
		Master: store.RocketMQMasters(env, r, len(masters)), Topic: spec.Name, Group: spec.Group, Queues: topic.Queues,
		FIFO: spec.FIFO, Encoding: spec.Encoding, IndexesKeys: true, UsesProxy: usesProxy,
	}
	return s, len(masters) * topic.Queues, err
}
