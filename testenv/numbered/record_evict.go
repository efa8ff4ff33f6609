package numbered

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/kafka/reference"
	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
	"github.com/brokerfault/brokerfault/testenv/internal/support/seq"
	"github.com/brokerfault/brokerfault/testenv/internal/verdict/evidence"
)

const (
	// disconnectLimit is how long the links get to notice that the connections of a process have ended.
	disconnectLimit = time.Second
	// evictionLimit is how long the next process waits for a broker that does not remove the members.
	evictionLimit = 2 * time.Second
	// hiddenLimit is how long RocketMQ may hide the messages of a push consumer that has ended. The proxy renews their invisible
	// time until it gives the client up, and the last renewal lasts for another minute.
	hiddenLimit = 150 * time.Second
)

// eviction deals with what the broker keeps for an instance that has ended. It is safe for concurrent use.
type eviction struct {
	// endedAt is nil until an instance has ended.
	endedAt atomic.Pointer[time.Time]
}

func (rc *recorder) noteEnd() { rc.endedAt.Store(new(time.Now())) }

// timeHidden returns how much longer RocketMQ may hide the unhandled messages of a read, because an instance that has ended had
// received them. It is zero if any of them could be handled now.
func (rc *recorder) timeHidden(topic *check.Topic) time.Duration {
	ended := rc.endedAt.Load()
	if ended == nil || !rc.hidesAcknowledgements() {
		return 0
	}
	delivered := rc.readDeliveries()
	hidden := countStored(topic, func(p check.Placed) bool {
		m := delivered.of(p)
		return isUnhandled(p) && m.Deliveries > 0 && m.Acknowledged.IsZero() && m.Delivered.Before(*ended)
	})
	if hidden == 0 || hidden < countStored(topic, isUnhandled) && !rc.spec.FIFO { // In a FIFO topic, the others wait for those.
		return 0
	}
	return max(0, rc.scaled(hiddenLimit)-poll.Since(*ended))
}

// evictDead removes the members that a program's process has left in a Kafka group. They would block the group for a
// session timeout. The other brokers drop a consumer with its connection. Any goroutine may call it.
func (rc *recorder) evictDead() {
	rc.noteEnd()
	ctx := rc.env.Context()
	if rc.backend.kind != onKafka || ctx.Err() != nil {
		return
	}
	counted := rc.owners.Leases.Tally()
	isAlone := rc.owners.Services.Count() == 1
	areGone := poll.That("a member is connected", func() bool { return len(counted.MembersOf(rc.groupName).Connected) == 0 })
	_, _ = poll.Until(ctx, poll.Options{Budget: disconnectLimit}, areGone) // The members of other instances stay connected.
	members := counted.MembersOf(rc.groupName)
	dead := members.Closed
	if isAlone { // Otherwise a member that has lost its connection may be about to reconnect.
		dead = append(dead, members.Lost...)
	}
	isDead := func(id string) bool { return slices.Contains(dead, id) }
	if isAlone && counted.Read().Unreadable {
		// TLS hides the members' IDs. This choice is right only until the next process has started.
		_ = rc.evict(func(id string) bool {
			return !strings.HasPrefix(id, reference.ID) && !slices.Contains(members.Connected, id)
		})
	}
	if len(dead) == 0 || rc.evict(isDead) == nil {
		return
	}
	// A broker that is down restores the members when it returns.
	rc.env.Go(func(ctx context.Context) {
		for poll.Sleep(ctx, time.Second) {
			if rc.evict(isDead) == nil {
				return
			}
		}
	})
}

// evict removes the group's members for which isDead is true.
func (rc *recorder) evict(isDead func(id string) bool) error {
	ctx, cancel := rc.limited(evictionLimit)
	defer cancel()
	client := rc.backend.kafka.Client
	g, err := client.Describe(ctx, rc.groupName)
	dead := seq.Filter(g.Members, isDead)
	if err != nil || len(dead) == 0 {
		return err
	}
	for _, id := range dead {
		if err := client.Evict(ctx, rc.groupName, g, id); err != nil {
			return err
		}
	}
	rc.owners.Record.Timeline().Add("service", "the reference client removes %s of an ended process from the group %q",
		evidence.Plural(len(dead), "member"), rc.groupName)
	return nil
}
