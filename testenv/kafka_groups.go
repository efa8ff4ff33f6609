package testenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
)

// rejoinPause is the time between two requests of the harness's member.
const rejoinPause = 200 * time.Millisecond

// Members returns the size of a consumer group, including the members that are still joining.
func (k *Kafka) Members(ctx context.Context, group string) (int, error) {
	g, err := k.describe(ctx, group)
	return len(g.Members), err
}

// describe also remembers the group's assignor and topics for [Kafka.newMember].
func (k *Kafka) describe(ctx context.Context, group string) (reference.Group, error) {
	g, err := k.reference.Describe(ctx, group)
	if len(g.Topics) > 0 {
		k.groups.Store(group, g)
	}
	return g, err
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

// withMember returns the fault of a further member in a group. A member that restarts may be the group's first one.
func (k *Kafka) withMember(name, group string, restarts bool) Fault {
	leave := func(context.Context) error { return nil }
	var added atomic.Pointer[addedMember]
	added.Store(new(addedMember))
	return Fault{
		Name: name + k.suffix, causesErrors: !k.opaque(), BitesWithin: time.Minute,
		effect: func() string {
			return effectIf(added.Load().progress().hitClient() && k.mayBeOfClient(group), "had to rebalance")
		},
		Apply: func(ctx context.Context) error {
			g, err := k.joinableGroup(ctx, group, restarts)
			if err != nil {
				return err
			}
			m := &addedMember{Member: k.newMember(group, g)}
			if m.Assignor == "stream" {
				return fmt.Errorf("group %q is of Kafka Streams, whose assignor fails on a foreign member: use EvictMembers", group)
			}
			m.Stalls = restarts
			m.seen = rebalancing{restarts: restarts, hadMembers: len(g.Members) > 0, group: g, changed: time.Now()}
			added.Store(m)
			if len(g.Members) == 0 {
				err = m.Join(ctx) // The first member leads.
			}
			active, stop := context.WithCancel(k.env.ctx)
			done := make(chan struct{})
			go func() {
				defer close(done)
				for ; active.Err() == nil; k.env.pause(rejoinPause) {
					m.step(active)
				}
			}()
			leave = func(ctx context.Context) error {
				stop()
				<-done
				return k.reference.Remove(ctx, group, m.ID)
			}
			return err
		},
		Bites: func(ctx context.Context) error {
			g, err := k.describe(ctx, group)
			if err != nil {
				return err
			}
			seen := added.Load().progress()
			return seen.proof(g, time.Since(seen.changed) >= k.env.scaled(rebalanceLimit))
		},
		Heal: func(ctx context.Context) error { return leave(ctx) },
	}
}

// mayBeOfClient reports whether a client has looked a group up through the links, or the links cannot tell.
func (k *Kafka) mayBeOfClient(group string) bool {
	return k.opaque() || k.env.c.Client.none || slices.Contains(k.env.Observed("group"), group)
}

// newMember returns a member with the group's assignor and its first topic. An empty or rebalancing group names
// neither, so the latest that it has named apply.
func (k *Kafka) newMember(group string, g reference.Group) *reference.Member {
	if earlier, known := k.groups.Load(group); known && len(g.Topics) == 0 {
		g = earlier.(reference.Group)
	}
	return &reference.Member{Client: k.reference, Group: group, Topic: append(g.Topics, "any")[0], Assignor: cmp.Or(g.Assignor, "range")}
}

// joinableGroup waits until a group has a member with a subscription, which is not visible during a rebalance. With
// anyState, it only rejects a group of another kind.
func (k *Kafka) joinableGroup(ctx context.Context, group string, anyState bool) (reference.Group, error) {
	noMember := fmt.Errorf("group %q has no member with a subscription: check its name, and start the consumer first", group)
	var waitsFor error
	for began := time.Now(); ; k.env.pause(rejoinPause) {
		g, err := k.describe(ctx, group)
		if err == nil {
			err = k.requireConsumerGroup(ctx, group)
		}
		switch {
		case ctx.Err() != nil:
			return g, cmp.Or(waitsFor, err, ctx.Err())
		case err != nil:
			return g, err
		case g.ServerSide && g.Owned == 0:
			waitsFor = fmt.Errorf("no member of group %q has a partition: create its topic first", group)
		case len(g.Topics) == 0 && !anyState:
			waitsFor = noMember
		default:
			return g, nil
		}
		if limit := k.env.scaled(2 * rebalanceLimit); time.Since(began) > limit {
			return g, fmt.Errorf("after %v, %w", limit, waitsFor)
		}
	}
}

// requireConsumerGroup returns an error that names the kind of any other group.
func (k *Kafka) requireConsumerGroup(ctx context.Context, group string) error {
	kind, err := k.reference.ProtocolType(ctx, group)
	if err != nil || kind == "" || kind == "consumer" {
		return err
	}
	return fmt.Errorf("group %q is a %s group, and this fault needs a consumer group: use MoveCoordinator or a network fault", group, kind)
}

// EvictMembers returns a one-shot fault: the coordinator removes every member of a consumer group, as it does after
// a session timeout. A member learns that from its next heartbeat or commit. The fault takes effect if the group had a
// member, and once none of those is left. Share groups (KIP-932) and streams groups (KIP-1071) are rejected.
func (k *Kafka) EvictMembers(group string) Fault {
	var evicted []string
	return Fault{
		Name: fmt.Sprintf("the members of group %q are evicted%s", group, k.suffix), causesErrors: !k.opaque(),
		Apply: func(ctx context.Context) error {
			g, err := k.describe(ctx, group)
			evicted = g.Members
			if err == nil && len(evicted) == 0 {
				return k.requireConsumerGroup(ctx, group)
			}
			for _, id := range evicted {
				err = errors.Join(err, k.reference.Remove(ctx, group, id))
			}
			return err
		},
		Bites: func(ctx context.Context) error {
			if len(evicted) == 0 {
				return Permanent(fmt.Errorf("group %q had no member: check its name, and start the consumer first", group))
			}
			g, err := k.describe(ctx, group)
			if i := slices.IndexFunc(g.Members, func(id string) bool { return slices.Contains(evicted, id) }); i >= 0 {
				return fmt.Errorf("%s is still a member", g.Members[i])
			}
			return err
		},
	}
}
