package testenv

import (
	"context"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// CreateTopic makes a topic, with as many replicas as the cluster's internal topics
// have, and returns once every broker names a leader of each partition and the leaders
// take requests for them.
func (k *Kafka) CreateTopic(ctx context.Context, topic string, partitions int) error {
	return k.control.CreateTopic(ctx, topic, partitions)
}

// CreateTopicOn is [Kafka.CreateTopic] with a placement: for each partition the IDs of the
// brokers that store it, as many for each. The first of them leads the partition, as long as it
// runs.
func (k *Kafka) CreateTopicOn(ctx context.Context, topic string, partitions ...[]int) error {
	return k.control.CreateTopicOn(ctx, topic, partitions...)
}

// Leader returns the ID of the broker that leads a partition, as a running broker knows it.
func (k *Kafka) Leader(ctx context.Context, topic string, partition int) (int, error) {
	return k.control.Leader(ctx, topic, partition)
}

// Leaderless is the probe that every running broker reports a partition without a leader. The
// brokers learn this one after the other.
func (k *Kafka) Leaderless(topic string, partition int) Probe {
	return k.control.Leaderless(topic, partition)
}

// GroupCoordinator returns the ID of the broker that coordinates a consumer group, as a running
// broker knows it. The tests' clusters have one coordinator for all groups, unless
// offsets.topic.num.partitions says otherwise.
func (k *Kafka) GroupCoordinator(ctx context.Context, group string) (int, error) {
	id, err := kafka.FindCoordinator(ctx, k.control.AnyAdmin(), kafka.GroupCoordinator, group)
	if err != nil {
		return 0, fmt.Errorf("find the coordinator of group %q: %w", group, err)
	}
	return id, nil
}

// TransactionCoordinator returns the ID of the broker that coordinates the transactions of a
// transactional ID, in the same way.
func (k *Kafka) TransactionCoordinator(ctx context.Context, id string) (int, error) {
	broker, err := kafka.FindCoordinator(ctx, k.control.AnyAdmin(), kafka.TransactionCoordinator, id)
	if err != nil {
		return 0, fmt.Errorf("find the coordinator of transactional ID %q: %w", id, err)
	}
	return broker, nil
}

// DeleteTopic deletes a topic and returns once no broker knows it. Brokers before
// 0.10.1 have no such request.
func (k *Kafka) DeleteTopic(ctx context.Context, topic string) error {
	return k.control.DeleteTopic(ctx, topic)
}
