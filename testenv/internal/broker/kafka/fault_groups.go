package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// rejoinPause is the interval between requests of the group member that the harness adds.
const rejoinPause = 200 * time.Millisecond

// Describe describes a group, and remembers the group's assignor and topics for [Cluster.newMember].
func (c *Cluster) Describe(ctx context.Context, group string) (reference.Group, error) {
	g, err := c.Reference.Describe(ctx, group)
	if len(g.Topics) > 0 {
		c.groups.Store(group, g)
	}
	return g, err
}

// Backlog returns a group's lag in records, or zero if no client is a member.
func (c *Cluster) Backlog(ctx context.Context, group string) (int, error) {
	if g, err := c.Reference.Describe(ctx, group); err != nil || g.Clients == 0 {
		return 0, err
	}
	return c.Reference.Uncommitted(ctx, group)
}

// AddMember keeps an extra member in a group until the fault is healed. If restarts is true, the member keeps the group
// rebalancing, and may be its first member. mayBeOfClient reports whether the client under test may also be a member.
func (c *Cluster) AddMember(group string, restarts bool, mayBeOfClient func() bool) fault.Steps {
	leave := func(context.Context) error { return nil }
	var added atomic.Pointer[addedMember]
	added.Store(new(addedMember))
	return fault.Steps{
		Effect: func() string {
			seen := added.Load().progress()
			return fault.EffectIf(seen.hitClient() && mayBeOfClient(), "had to rebalance")
		},
		Apply: func(ctx context.Context) error {
			g, err := c.joinableGroup(ctx, group, restarts)
			if err != nil {
				return err
			}
			m := &addedMember{Member: c.newMember(group, g)}
			if m.Assignor == "stream" {
				return fmt.Errorf("group %q belongs to Kafka Streams, whose assignor fails on a foreign member: use EvictMembers", group)
			}
			m.Stalls = restarts
			m.seen = rebalancing{
				restarts: restarts, hadMembers: len(g.Members) > 0, sawClient: g.Clients > 0, group: g, changed: time.Now(),
			}
			added.Store(m)
			if len(g.Members) == 0 {
				err = m.Join(ctx) // The first member is the group leader.
			}
			active, stop := context.WithCancel(c.Context())
			done := make(chan struct{})
			go func() {
				defer close(done)
				for ; active.Err() == nil; poll.Sleep(c.Context(), rejoinPause) {
					m.step(active)
				}
			}()
			leave = func(ctx context.Context) error {
				stop()
				<-done
				return c.Reference.Remove(ctx, group, m.ID)
			}
			return err
		},
		Proof: func(ctx context.Context) error {
			g, err := c.Describe(ctx, group)
			if err != nil {
				return err
			}
			seen := added.Load().progress()
			return seen.proof(g, time.Since(seen.changed) >= c.Scaled(rebalanceLimit))
		},
		Heal: func(ctx context.Context) error { return leave(ctx) },
	}
}

// newMember returns a member with the group's assignor and its first topic. An empty or rebalancing group reports
// neither, so the last known values are used.
func (c *Cluster) newMember(group string, g reference.Group) *reference.Member {
	if earlier, known := c.groups.Load(group); known && len(g.Topics) == 0 {
		g = earlier.(reference.Group)
	}
	topic := append(g.Topics, "any")[0]
	return &reference.Member{Client: c.Reference, Group: group, Topic: topic, Assignor: cmp.Or(g.Assignor, "range")}
}

// joinableGroup waits until a group has a member with a subscription, which is not visible during a rebalance. If
// anyState is true, it does not wait for a subscription. A rebalance that outlasts the wait is no error, because the checks
// judge a group that does not settle. It rejects any group that is not a consumer group.
func (c *Cluster) joinableGroup(ctx context.Context, group string, anyState bool) (reference.Group, error) {
	noMember := fmt.Errorf("group %q has no member with a subscription: check its name, and start the consumer first", group)
	var waitsFor error
	hasClient := false
	for began := time.Now(); ; poll.Sleep(c.Context(), rejoinPause) {
		g, err := c.Describe(ctx, group)
		if err == nil {
			err = c.requireConsumerGroup(ctx, group)
		}
		hasClient = hasClient || g.Clients > 0
		limit := c.Scaled(2 * rebalanceLimit)
		isOverdue := time.Since(began) > limit
		switch {
		case ctx.Err() != nil:
			return g, cmp.Or(waitsFor, err, ctx.Err())
		case err != nil:
			return g, err
		case g.ServerSide && g.Owned == 0:
			waitsFor = fmt.Errorf("no member of group %q has a partition: create its topic first", group)
		case len(g.Topics) > 0, anyState, hasClient && isOverdue:
			return g, nil
		default:
			waitsFor = noMember
		}
		if isOverdue {
			return g, fmt.Errorf("after %v, %w", limit, waitsFor)
		}
	}
}

func (c *Cluster) requireConsumerGroup(ctx context.Context, group string) error {
	kind, err := c.Reference.ProtocolType(ctx, group)
	if err != nil || kind == "" || kind == "consumer" {
		return err
	}
	return fmt.Errorf("group %q is a %s group, and this fault needs a consumer group: use MoveCoordinator or a network fault", group, kind)
}

// EvictMembers removes every member of a consumer group.
func (c *Cluster) EvictMembers(group string) fault.Steps {
	var evicted []string
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			g, err := c.Describe(ctx, group)
			evicted = g.Members
			if err == nil && (len(evicted) == 0 || g.Share || g.Streams) {
				return c.requireConsumerGroup(ctx, group)
			}
			for _, id := range evicted {
				err = errors.Join(err, c.Reference.Remove(ctx, group, id))
			}
			return err
		},
		Proof: func(ctx context.Context) error {
			if len(evicted) == 0 {
				return poll.Stop(fmt.Errorf("group %q had no member: check its name, and start the consumer first", group))
			}
			g, err := c.Describe(ctx, group)
			if i := slices.IndexFunc(g.Members, func(id string) bool { return slices.Contains(evicted, id) }); i >= 0 {
				return fmt.Errorf("%s is still a member", g.Members[i])
			}
			return err
		},
	}
}

const (
	// secondRebalance is how long a member without partitions waits for a cooperative assignor's second rebalance.
	secondRebalance = 2 * time.Second
	// rebalanceLimit is how long the proof of a rebalance waits for it to finish. A member that never rejoins is the
	// client's bug, and must not count as a fault without effect.
	rebalanceLimit = 10 * time.Second
)

// rebalancing is what an addedMember has seen of its group.
type rebalancing struct {
	// restarts means that the member keeps the group rebalancing. hadMembers means that it was not the first member.
	restarts, hadMembers bool
	// sawClient means that the group had a client as a member when the member was added, or at any time since.
	sawClient bool
	group     reference.Group
	// settled means that the member's latest rebalance has finished.
	settled bool
	// changed is when the member was added, or when the clients of a KIP-848 group last got a new assignment.
	changed time.Time
	// revocations counts how often the clients of a KIP-848 group were told to revoke partitions.
	revocations int
	// movesNothing means that a KIP-848 rebalance ended without assigning the member a partition.
	movesNothing bool
}

// hitClient reports whether the added member has made another member rebalance.
func (r rebalancing) hitClient() bool {
	return r.revocations > 0 || r.hadMembers && !r.group.ServerSide
}

// proof returns nil once the fault has taken effect. now is the latest description of the group. overdue means that a
// rebalance has lasted for rebalanceLimit.
func (r rebalancing) proof(now reference.Group, overdue bool) error {
	isLeftAlone := r.sawClient && now.Clients == 0 && len(now.Members) > 0
	switch {
	case r.movesNothing:
		return poll.Stop(errors.New("the broker has moved no partition to the added member, so no client of this KIP-848 group " +
			"has rebalanced: give the topic more partitions than the group has members, or use EvictMembers"))
	case isLeftAlone && overdue: // The client did not survive the rebalance. The checks report that, not the proof.
		return nil
	case len(now.Members) < 2:
		return errors.New("the group has no second member")
	case now.ServerSide && r.revocations == 0:
		return errors.New("no member of this KIP-848 group has learned of the rebalance, which takes a heartbeat")
	case r.restarts && (!now.ServerSide || r.revocations > 1): // The group keeps rebalancing.
		return nil
	case !r.restarts && r.settled, overdue:
		return nil
	}
	return errors.New("the rebalance is not over")
}

// addedMember is the member of [Cluster.AddMember]. It uses the classic protocol, which KIP-848 groups also accept.
type addedMember struct {
	*reference.Member
	// synced is when the member received its assignment, or zero if it must join.
	synced     time.Time
	partitions []int32
	// hasLeft means that the member has left, and waits until the others have taken over its partitions.
	hasLeft bool

	mu   sync.Mutex
	seen rebalancing
}

func (m *addedMember) progress() rebalancing {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen
}

// step sends the member's next requests. It ignores errors, because the proof fails if they persist.
func (m *addedMember) step(ctx context.Context) {
	g, err := m.Client.Describe(ctx, m.Group)
	if err != nil {
		return
	}
	switch isCurrent := !m.synced.IsZero() && m.Heartbeat(ctx) == nil; {
	case m.hasLeft && g.ServerSide && !g.Stable:
		m.note(g, false)
	case !isCurrent || m.Stalls && !g.ServerSide:
		m.note(g, false)
		m.rejoin(ctx, g)
	case !g.ServerSide:
		m.note(g, len(m.partitions) > 0 || time.Since(m.synced) > secondRebalance)
	default:
		m.note(g, g.Stable)
		if m.Stalls && g.Stable && m.Client.Remove(ctx, m.Group, m.ID) == nil {
			m.ID = ""
			m.synced = time.Time{}
			m.hasLeft = true
		}
	}
}

func (m *addedMember) rejoin(ctx context.Context, g reference.Group) {
	m.synced = time.Time{}
	m.hasLeft = false
	if g.Owned > 0 && !slices.Contains(g.Topics, m.Topic) { // If the member joined first, it knew no topic.
		m.Topic = g.Topics[0]
	}
	if m.Join(ctx) != nil || m.Stalls && !g.ServerSide {
		return
	}
	if partitions, err := m.Sync(ctx); err == nil {
		m.partitions = partitions
		m.synced = time.Now()
	}
}

// note records the latest description of the group. settled means that the member's latest rebalance has finished.
func (m *addedMember) note(g reference.Group, settled bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := &m.seen
	if g.ServerSide && g.Owned != r.group.Owned {
		r.changed = time.Now()
	}
	if g.ServerSide && g.Owned < r.group.Owned {
		r.revocations++
	}
	if len(g.Members) > 0 {
		r.group = g
	}
	r.sawClient = r.sawClient || g.Clients > 0
	r.settled = settled
	gotNoPartition := settled && len(m.partitions) == 0 && slices.Contains(g.Topics, m.Topic)
	if g.ServerSide && gotNoPartition && r.revocations == 0 {
		r.movesNothing = true
	}
}
