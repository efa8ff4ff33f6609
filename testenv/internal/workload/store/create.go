package store

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/tally"
	"github.com/brokerfault/brokerfault/testenv/internal/hooks"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// CreateKafka creates a topic. If the broker has share groups, the group may be one.
func CreateKafka(env *testenv.Env, k *testenv.Kafka, spec Spec) (Kafka, error) {
	s := Kafka{Broker: k, Client: KafkaClient(env, k), Topic: spec.Name, Group: spec.Group, Encoding: spec.Encoding}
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
func tryReference(env *testenv.Env, k *testenv.Kafka, s Kafka) error {
	s.Topic = env.UniqueName(s.Topic + "-trial")
	if s.Keys != nil { // A broker that compacts its topics rejects records without keys.
		s.Keys = func(number string) string { return number }
	}
	if k.CreateTopic(env.Context(), s.Topic, 1) != nil {
		return nil // The broker's ACLs may allow only the case's own topic.
	}
	defer func() { _ = k.DeleteTopic(env.Context(), s.Topic) }() // The clean-up tries again.
	ctx, cancel := poll.WithTimeout(env.Context(), hooks.Of(env).Settings.Scaled(10*time.Second))
	defer cancel()
	if err := s.Append(ctx, 0, []string{"1"}); err != nil {
		return err
	}
	return s.Append(ctx, 0, []string{"2"})
}

// keeper is a subscription that acknowledges nothing, so that the broker keeps all messages for the checks.
const keeper = "brokerfault-keeper"

// CreatePulsar creates a topic that keeps all its messages. It does not create the subscription.
func CreatePulsar(env *testenv.Env, p *testenv.Pulsar, spec Spec) (Pulsar, error) {
	topic := spec.Name
	if !strings.Contains(topic, "/") {
		topic = "public/default/" + topic
	}
	if !strings.Contains(topic, "://") {
		topic = "persistent://" + topic
	}
	s := Pulsar{
		Broker: p, Client: PulsarClient(env, p), Topic: topic, Subscription: spec.Group,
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
func CreateRocketMQ(env *testenv.Env, r *testenv.RocketMQ, spec Spec) (s RocketMQ, partitions int, err error) {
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
	masters, err := RocketMQServer(r, r.NameServerAddress()).Route(ctx, spec.Name)
	// The proxy's connections may be those of other clients, so the group must also do more than pull.
	_, open := r.Proxy().ConnectionCounts()
	connected := hooks.OfBroker(r.Proxy()).ClientCounts().Connected
	usesProxy := func() bool {
		hasClients := open > 0 || hooks.OfBroker(r.Proxy()).ClientCounts().Connected > connected
		return hasClients && !hooks.Of(env).Leases.Tally().OnlyPulls(tally.Source{Group: spec.Group, Topic: spec.Name})
	}
	s = RocketMQ{
		Master: RocketMQMasters(env, r, len(masters)), Topic: spec.Name, Group: spec.Group, Queues: topic.Queues,
		FIFO: spec.FIFO, Encoding: spec.Encoding, IndexesKeys: true, UsesProxy: usesProxy,
	}
	return s, len(masters) * topic.Queues, err
}
