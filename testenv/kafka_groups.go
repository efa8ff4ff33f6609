package testenv

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// Members returns the size of a consumer group, including the members that are still joining.
func (k *Kafka) Members(ctx context.Context, group string) (int, error) {
	g, err := k.control.Describe(ctx, group)
	return len(g.Members), err
}

// Rebalance returns the fault of a second member that joins a consumer group, and takes its share of the partitions of
// the group's first topic. That member reads and commits nothing. The fault takes effect when the rebalance is over,
// or has lasted ten seconds. Healing removes the member, so the group rebalances again.
//
// In a group of KIP-848, only a member that loses a partition rebalances. There, the topic needs more partitions than
// the group has members, and the fault takes effect only once a member has been told to give one up.
//
// Share groups and the groups of Kafka Streams and Kafka Connect are rejected.
func (k *Kafka) Rebalance(group string) Fault {
	return k.withMember(fmt.Sprintf("another member joins group %q", group), group, false)
}

// KeepRebalancing returns the fault of a member that keeps restarting: it starts the next rebalance of a consumer group
// as soon as all members have joined, so none finishes. Healing removes the member.
//
// In a group of KIP-848, no member can hold a rebalance up. There, the member takes its partitions and leaves, again
// and again, and the fault takes effect when it has them for the second time. The limits of [Kafka.Rebalance] apply.
func (k *Kafka) KeepRebalancing(group string) Fault {
	return k.withMember("the group keeps rebalancing", group, true)
}

// EvictMembers returns a one-shot fault: the coordinator removes every member of a consumer group, as it does after
// a session timeout. A member learns that from its next heartbeat or commit. The fault takes effect if the group had a
// member, and once none of those is left. Share groups (KIP-932) and streams groups (KIP-1071) are rejected.
func (k *Kafka) EvictMembers(group string) Fault {
	return k.withErrors(fmt.Sprintf("the members of group %q are evicted", group), k.control.EvictMembers(group))
}

func (k *Kafka) withMember(name, group string, restarts bool) Fault {
	// A client in the group has looked it up through the links, unless the links cannot tell.
	mayBeOfClient := func() bool {
		return k.control.Opaque() || k.env.c.Client.none || slices.Contains(k.env.Observed("group"), group)
	}
	f := k.withErrors(name, k.control.AddMember(group, restarts, mayBeOfClient))
	f.BitesWithin = time.Minute
	return f
}
