package testenv

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/kafka/reference"
)

const (
	// A member without partitions waits for secondRebalance, in which a cooperative assignor hands them over.
	secondRebalance = 2 * time.Second
	// rebalanceLimit is how long the proof of a rebalance waits for its end. A member that never joins again is the
	// client's bug, and must not count as a fault without effect.
	rebalanceLimit = 10 * time.Second
)

// rebalancing is what the harness's member has seen of its group.
type rebalancing struct {
	// restarts says that the member keeps the group rebalancing, and hadMembers that it was not the first one.
	restarts, hadMembers bool
	group                reference.Group
	// settled says that its latest rebalance is over.
	settled bool
	// changed is when the member was added, or when the clients of a KIP-848 group last got another assignment.
	changed time.Time
	// revocations counts how often the clients of a KIP-848 group were told to give up partitions.
	revocations int
	// movesNothing says that a rebalance of such a group has ended without a partition for the member.
	movesNothing bool
}

func (r rebalancing) hitClient() bool {
	return r.revocations > 0 || r.hadMembers && !r.group.ServerSide
}

// proof returns nil once the fault has taken effect. now is the latest description of the group. overdue says that a
// rebalance has lasted for rebalanceLimit.
func (r rebalancing) proof(now reference.Group, overdue bool) error {
	switch {
	case r.movesNothing:
		return Permanent(errors.New("the broker has moved no partition to the added member, so no client of this KIP-848 group " +
			"has rebalanced: give the topic more partitions than the group has members, or use EvictMembers"))
	case len(now.Members) < 2:
		return errors.New("the group has no second member")
	case now.ServerSide && r.revocations == 0:
		return errors.New("no member of this KIP-848 group has learned of the rebalance, which takes a heartbeat")
	case r.restarts && !now.ServerSide, r.restarts && r.revocations > 1, !r.restarts && r.settled, overdue:
		return nil
	}
	return errors.New("the rebalance is not over")
}

// addedMember is the member of [Kafka.Rebalance] and [Kafka.KeepRebalancing]. It speaks the classic protocol, which a
// group of KIP-848 accepts too.
type addedMember struct {
	*reference.Member
	// synced is when it got its partitions, or zero if it has to join.
	synced     time.Time
	partitions []int32
	// hasLeft says that it waits until the others have taken its partitions back.
	hasLeft bool

	mu   sync.Mutex
	seen rebalancing
}

func (m *addedMember) progress() rebalancing {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen
}

// step sends the member's next requests. It ignores their errors: the proof fails if they last.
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
			m.ID, m.synced, m.hasLeft = "", time.Time{}, true
		}
	}
}

func (m *addedMember) rejoin(ctx context.Context, g reference.Group) {
	m.synced, m.hasLeft = time.Time{}, false
	if g.Owned > 0 && !slices.Contains(g.Topics, m.Topic) { // The member may have been the first, and have known no topic.
		m.Topic = g.Topics[0]
	}
	if m.Join(ctx) != nil || m.Stalls && !g.ServerSide {
		return
	}
	if partitions, err := m.Sync(ctx); err == nil {
		m.partitions, m.synced = partitions, time.Now()
	}
}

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
	r.settled = settled
	isEmptyHanded := settled && len(m.partitions) == 0 && slices.Contains(g.Topics, m.Topic)
	if g.ServerSide && isEmptyHanded && r.revocations == 0 {
		r.movesNothing = true
	}
}
