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
	"github.com/brokerfault/brokerfault/testenv/internal/poll"
)

const (
	// rejoinPause is the time between two requests of the harness's member.
	rejoinPause = 200 * time.Millisecond
	// A member without partitions waits for secondRebalance, in which a cooperative assignor hands them over.
	secondRebalance = 2 * time.Second
	// rebalanceLimit is how long the proof of a rebalance waits for its end. A member that never joins again is the
	// client's bug, and must not count as a fault without effect.
	rebalanceLimit = 10 * time.Second
)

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
func (k *Kafka) Rebalance(group string) Fault {
	var settled atomic.Bool
	var began time.Time
	f := k.withMember(fmt.Sprintf("another member joins group %q", group), group, false, func(ctx context.Context, m *reference.Member) {
		var since time.Time // when the member got its current assignment
		var assigned []int32
		for ; ctx.Err() == nil; k.env.pause(rejoinPause) {
			if !since.IsZero() && m.Heartbeat(ctx) == nil {
				settled.Store(len(assigned) > 0 || time.Since(since) > secondRebalance)
				continue
			}
			since = time.Time{}
			err := m.Join(ctx)
			if err == nil {
				assigned, err = m.Sync(ctx)
			}
			if err == nil {
				since = time.Now()
			}
		}
	})
	join, hasJoined := f.Apply, f.Bites
	f.Apply = func(ctx context.Context) error {
		settled.Store(false)
		err := join(ctx)
		began = time.Now()
		return err
	}
	f.Bites = inOrder(hasJoined, func(context.Context) error {
		if !settled.Load() && time.Since(began) < k.env.scaled(rebalanceLimit) {
			return errors.New("the rebalance is not over")
		}
		return nil
	})
	f.BitesWithin = time.Minute
	return f
}

// KeepRebalancing returns the fault of a member that keeps restarting: it starts the next rebalance of a consumer group
// as soon as all members have joined, so none finishes. Healing removes the member.
func (k *Kafka) KeepRebalancing(group string) Fault {
	return k.withMember("the group keeps rebalancing", group, true, func(ctx context.Context, m *reference.Member) {
		for ; ctx.Err() == nil; k.env.pause(rejoinPause) {
			_ = m.Join(ctx) // The proof fails if it never joins.
		}
	})
}

// withMember returns the fault of a further member in a group, which act drives until its context ends. A member that
// stalls may be the group's first one.
func (k *Kafka) withMember(name, group string, stalls bool, act func(context.Context, *reference.Member)) Fault {
	leave := func(context.Context) error { return nil }
	var members int
	return Fault{
		Name: name + k.suffix, causesErrors: !k.opaque(),
		effect: func() string { return effectIf(members > 0 && k.mayBeOfClient(group), "had to rebalance") },
		Apply: func(ctx context.Context) error {
			g, err := k.describe(ctx, group)
			if err == nil && !stalls {
				g, err = k.settledGroup(ctx, group)
			}
			if err != nil {
				return err
			}
			members = len(g.Members)
			m := k.newMember(group, g)
			m.Stalls = stalls
			if members == 0 {
				err = m.Join(ctx) // The first member leads.
			}
			active, stop := context.WithCancel(k.env.ctx)
			done := make(chan struct{})
			go func() {
				defer close(done)
				act(active, m)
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
			if err == nil && len(g.Members) < 2 {
				err = errors.New("the group has no second member")
			}
			return err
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

// settledGroup waits until a group has a member with a subscription, which is not visible during a rebalance.
func (k *Kafka) settledGroup(ctx context.Context, group string) (reference.Group, error) {
	var g atomic.Pointer[reference.Group]
	g.Store(new(reference.Group))
	_, err := poll.Until(ctx, poll.Options{Budget: k.env.scaled(2 * rebalanceLimit), Every: rejoinPause}, func(ctx context.Context) error {
		described, err := k.describe(ctx, group)
		g.Store(&described)
		if err == nil && len(described.Topics) == 0 {
			err = fmt.Errorf("group %q has no member with a subscription: check its name, and start the consumer first", group)
		}
		return err
	})
	return *g.Load(), err
}

// EvictMembers returns a one-shot fault: the coordinator removes every member of a consumer group, as it does after
// a session timeout. A member learns that from its next heartbeat or commit. The fault takes effect if the group had a
// member, and once none of those is left.
func (k *Kafka) EvictMembers(group string) Fault {
	var evicted []string
	return Fault{
		Name: fmt.Sprintf("the members of group %q are evicted%s", group, k.suffix), causesErrors: !k.opaque(),
		Apply: func(ctx context.Context) error {
			g, err := k.describe(ctx, group)
			evicted = g.Members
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
