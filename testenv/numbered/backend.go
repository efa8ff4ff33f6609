package numbered

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/rocketmq"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/clientcall"
	"github.com/brokerfault/brokerfault/testenv/internal/workload/store"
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
	store store.Log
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
		id := master + 1
		isAtNode := m.Node == rocketmq.NodeName(id) || m.Node == rocketmq.ReplicaName(id)
		if m.Broker == rocketmq.BrokerName(id) || m.Broker == "" && isAtNode {
			return master*b.queues + m.Partition, m.Partition < b.queues
		}
	}
	return 0, false
}

func create(env *testenv.Env, broker any, spec Spec, form clientcall.Form, keys func(string) string) (b backend, err error) {
	if _, is := broker.(*testenv.RocketMQ); spec.FIFO && !is {
		return b, errors.New("only RocketMQ takes Spec.FIFO: on other brokers, order is checked unless Spec.AnyOrder is set")
	}
	if strings.HasPrefix(spec.Name, "non-persistent://") {
		return b, fmt.Errorf("%q is not persistent, and the checks have to read its messages back: use a persistent topic", spec.Name)
	}
	s := store.Spec{Name: spec.Name, Group: spec.Group, Partitions: spec.Partitions, FIFO: spec.FIFO,
		Form: form, Headers: sortedHeaders(spec.Headers)}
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
		b.kafka, err = store.CreateKafka(env, broker, s)
		b.store = b.kafka
		b.hasReplicas = len(broker.IDs()) > 1
	case *testenv.Pulsar:
		b.kind = onPulsar
		b.pulsar, err = store.CreatePulsar(env, broker, s)
		// An entry has one key and one set of headers, and its messages are delivered again together.
		b.pulsar.PacksBacklogs = spec.Keys == 0 && spec.Headers == nil && spec.Poison == nil && !spec.ExactlyOnce
		b.store = b.pulsar
	case *testenv.RocketMQ:
		b.kind = onRocketMQ
		b.queues = b.partitions
		b.store, b.partitions, err = store.CreateRocketMQ(env, broker, s)
	}
	b.promises = b.store.Promises()
	return b, err
}

// backendOf returns the backend of a store that exists, with one RocketMQ master. Its kind is zero if the store is no broker's.
func backendOf(s store.Log, partitions int) backend {
	b := backend{store: s, promises: s.Promises(), partitions: partitions}
	switch s := s.(type) {
	case store.Kafka:
		b.kind = onKafka
		b.kafka = s
		b.hasReplicas = len(s.Broker.IDs()) > 1
	case store.Pulsar:
		b.kind = onPulsar
		b.pulsar = s
	case store.RocketMQ:
		b.kind = onRocketMQ
		b.queues = partitions
	}
	return b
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
