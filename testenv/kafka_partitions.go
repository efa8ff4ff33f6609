package testenv

import (
	"context"
	"fmt"

	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/kafka"
)

// Reassign returns a one-shot fault: the partitions of a topic, from 0 on, move to these brokers. It
// takes effect once every broker reports the new replicas with a full ISR, and the former leaders reject requests.
// A leader that remains a replica keeps leading until [Kafka.ElectPreferred]. It needs Kafka 2.4.
func (k *Kafka) Reassign(topic string, partitions ...[]int) Fault {
	k.requireOwn("Reassign")
	f := k.withErrors(fmt.Sprintf("%q is reassigned to %v", topic, partitions), k.control.Reassign(topic, partitions...))
	f.BitesWithin = kafka.PartitionLimit
	return f
}

// ElectPreferred returns a one-shot fault: the first replica of each of a topic's partitions becomes
// its leader, as it does some minutes after a restart. At least one leader must change. It needs
// Kafka 2.4.
func (k *Kafka) ElectPreferred(topic string) Fault {
	k.requireOwn("ElectPreferred")
	f := k.withErrors(fmt.Sprintf("the preferred leaders of %q are elected", topic), k.control.ElectPreferred(topic))
	f.BitesWithin = kafka.PartitionLimit
	return f
}

// ElectUnclean returns a one-shot fault that loses acknowledged records of a partition with two
// replicas. It sets the topic's min.insync.replicas to 1, stops the follower, and calls write, which
// must append to the partition. Then it kills the leader, starts and elects the follower, and starts
// the former leader. It takes effect if the new leader's log was shorter than the old one's. A nil
// write waits for a running producer. It needs three brokers and Kafka 2.4.
func (k *Kafka) ElectUnclean(topic string, partition int, write func(ctx context.Context) error) Fault {
	k.requireOwn("ElectUnclean")
	f := Fault{Name: fmt.Sprintf("%s-%d is truncated by an unclean election", topic, partition), ofBroker: true, BitesWithin: 2 * changeLimit}
	return f.with(k.control.ElectUnclean(topic, partition, write))
}

// withErrors returns a fault that clients notice by an error response.
func (k *Kafka) withErrors(name string, steps fault.Steps) Fault {
	return Fault{Name: name + k.suffix, causesErrors: !k.control.Opaque()}.with(steps)
}
