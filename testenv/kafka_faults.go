package testenv

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
)

// AddBroker returns a one-shot fault: one of [KafkaSpec.Spares], or a removed broker, joins the cluster. It takes
// effect once every broker lists the new one, which has no partitions until [Kafka.Reassign]. It needs Kafka 2.4.
func (k *Kafka) AddBroker(id int) Fault {
	k.requireOwn("AddBroker")
	return changeOfMembers(kafka.NodeName(id)+" is added", k.control.AddBroker(id)).gracefully()
}

// RemoveBroker returns a one-shot fault: a broker hands its replicas to the others, shuts down and becomes a spare. The
// fault takes effect once that broker is no longer in the metadata and refuses connections. It needs Kafka 2.4, and
// from 3.3 on [KafkaSpec.DedicatedController].
func (k *Kafka) RemoveBroker(id int) Fault {
	k.requireOwn("RemoveBroker")
	return changeOfMembers(kafka.NodeName(id)+" is removed", k.control.RemoveBroker(id)).gracefully()
}

// RotateBrokers returns a one-shot fault: as many spares join as there are brokers, all partitions
// move to them, and the former brokers are removed. No former ID or address remains valid, except
// [Kafka.Bootstrap]. It needs Kafka 2.4.
func (k *Kafka) RotateBrokers() Fault {
	k.requireOwn("RotateBrokers")
	return changeOfMembers("all brokers are rotated", k.control.RotateBrokers()).gracefully()
}

// ReplaceBroker returns a one-shot fault: a broker is killed and returns with an empty disk, under the same ID and
// address. It takes effect once the broker has started without logs and has rejoined every ISR. It needs Kafka 2.4, a
// second replica of each of the broker's partitions, and a controller quorum without that broker.
func (k *Kafka) ReplaceBroker(id int) Fault {
	k.requireOwn("ReplaceBroker")
	return changeOfMembers(kafka.NodeName(id)+" is replaced with an empty disk", k.control.ReplaceBroker(id))
}

func brokerNames(ids []int) string {
	if len(ids) == 0 {
		return "all brokers"
	}
	return strings.Join(kafka.NodeNames(ids), " and ")
}

func changeOfMembers(name string, steps fault.Steps) Fault {
	return Fault{Name: name, ofBroker: true, harms: true, BitesWithin: changeLimit}.with(steps)
}

// Reassign returns a one-shot fault: a topic's partitions move to other brokers, given as one list of IDs for each
// partition, from 0 on. It takes effect once every broker reports the new replicas with a full ISR, and the former
// leaders reject requests. A leader that remains a replica keeps leading until [Kafka.ElectPreferred]. It needs Kafka
// 2.4.
func (k *Kafka) Reassign(topic string, partitions ...[]int) Fault {
	k.requireOwn("Reassign")
	f := k.withErrors(fmt.Sprintf("%q is reassigned to %v", topic, partitions), k.control.Reassign(topic, partitions...)).gracefully()
	f.BitesWithin = kafka.PartitionLimit
	return f
}

// ElectPreferred returns a one-shot fault: the first replica of each of a topic's partitions becomes
// its leader, as it does some minutes after a restart. At least one leader must change. It needs
// Kafka 2.4.
func (k *Kafka) ElectPreferred(topic string) Fault {
	k.requireOwn("ElectPreferred")
	f := k.withErrors(fmt.Sprintf("the preferred leaders of %q are elected", topic), k.control.ElectPreferred(topic)).gracefully()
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
	name := fmt.Sprintf("%s-%d is truncated by an unclean election", topic, partition)
	return Fault{Name: name, ofBroker: true, BitesWithin: 2 * changeLimit}.with(k.control.ElectUnclean(topic, partition, write))
}

// ExpireRecords returns a one-shot fault: all records of a topic are deleted, as by retention. It takes effect if the
// start of a partition has moved. Only a consumer that is behind is affected, so block the consumer first, for example
// with [Broker.Cut]. A topic of package numbered then requires only the later messages. It needs Kafka 2.4.
func (k *Kafka) ExpireRecords(topic string) Fault {
	k.requireOwn("ExpireRecords")
	return k.withErrors(fmt.Sprintf("the records of %q expire", topic), k.control.ExpireRecords(topic))
}

// AddPartitions returns a one-shot fault: a topic gets n more partitions. It takes effect once every broker reports
// their leaders, and the leaders serve clients. A client gets no error, and learns of the partitions from its next
// metadata or assignment, so set [Fault.Met]. A topic of package numbered is rejected. It needs Kafka 2.4.
func (k *Kafka) AddPartitions(topic string, n int) Fault {
	k.requireOwn("AddPartitions")
	return Fault{Name: fmt.Sprintf("partitions are added to %q%s", topic, k.nodes.Suffix())}.with(k.control.AddPartitions(topic, n))
}

// withErrors returns a fault whose effect on a client is an error response.
func (k *Kafka) withErrors(name string, steps fault.Steps) Fault {
	return Fault{Name: name + k.nodes.Suffix(), causesErrors: !k.control.Opaque()}.with(steps)
}

// MoveLeaders returns a one-shot fault: every partition of a topic gets another leader, as before a broker's
// maintenance. Without placements, the next replica leads, or another broker if there is only one replica. Otherwise
// placements lists the replicas of each partition, from 0 on, with the leader first. The fault takes effect once the
// new leaders serve clients and the former ones reject them. It needs two brokers and Kafka 2.4.
func (k *Kafka) MoveLeaders(topic string, placements ...[]int) Fault {
	k.requireOwn("MoveLeaders")
	return k.withErrors("every partition gets another leader", k.control.MoveLeaders(topic, placements...)).gracefully()
}

// MoveCoordinator returns a one-shot fault: another broker becomes the coordinator of a group, and of the groups that
// share its partition of __consumer_offsets. It takes effect once the new coordinator has loaded the group and the former
// one rejects its requests. It needs two brokers and Kafka 2.4.
func (k *Kafka) MoveCoordinator(group string) Fault {
	k.requireOwn("MoveCoordinator")
	f := k.withErrors(fmt.Sprintf("the coordinator of group %q moves", group), k.control.MoveCoordinator(group)).gracefully()
	f.ofBroker = true
	return f
}

// Rebalance returns the fault of a second member that joins a consumer group, and takes its share of the partitions of
// the group's first topic. That member reads and commits nothing. The fault takes effect when the rebalance is over,
// or has lasted ten seconds, even if the client has left the group by then. Healing removes the member, so the group
// rebalances again.
//
// In a group of KIP-848, only a member that loses a partition rebalances. There, the topic needs more partitions than
// the group has members, and the fault takes effect only once a member has been told to give one up.
//
// Share groups and the groups of Kafka Streams and Kafka Connect are rejected.
func (k *Kafka) Rebalance(group string) Fault {
	const restarts = false
	return k.withMember(fmt.Sprintf("another member joins group %q", group), group, restarts)
}

// KeepRebalancing returns the fault of a member that keeps restarting: it starts the next rebalance of a consumer group
// as soon as all members have joined, so none finishes. Healing removes the member.
//
// In a group of KIP-848, no member can block a rebalance. There, the member repeatedly takes its partitions and leaves,
// and the fault takes effect when it has taken them twice. The limits of [Kafka.Rebalance] apply.
func (k *Kafka) KeepRebalancing(group string) Fault {
	const restarts = true
	return k.withMember("the group keeps rebalancing", group, restarts)
}

// EvictMembers returns a one-shot fault: the coordinator removes every member of a consumer group, as it does after a
// session timeout. A member learns that from its next heartbeat or commit. The fault takes effect if the group had a
// member, and once all of those members are gone. Share groups (KIP-932) and streams groups (KIP-1071) are rejected.
func (k *Kafka) EvictMembers(group string) Fault {
	return k.withErrors(fmt.Sprintf("the members of group %q are evicted", group), k.control.EvictMembers(group))
}

func (k *Kafka) withMember(name, group string, restarts bool) Fault {
	// A client in the group has looked it up through the links. The links do not record that request if it is encrypted,
	// or if the case has no client under test.
	mayBeOfClient := func() bool {
		return k.control.Opaque() || k.holder.Case.Client.IsNone || slices.Contains(k.holder.leases.Observed().Values("group"), group)
	}
	f := k.withErrors(name, k.control.AddMember(group, restarts, mayBeOfClient))
	f.joins = group
	f.BitesWithin = time.Minute
	return f
}
