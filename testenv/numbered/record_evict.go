package numbered

import (
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/client/waits"

	"github.com/brokerfault/brokerfault/testenv/internal/check"
	"github.com/brokerfault/brokerfault/testenv/internal/support/poll"
)

// eviction deals with what the broker keeps for an instance that has ended. It is safe for concurrent use.
type eviction struct {
	// endedAt is nil until an instance has ended.
	endedAt atomic.Pointer[time.Time]
}

func (rc *recorder) noteEnd() { rc.endedAt.Store(new(time.Now())) }

// timeHidden returns how much longer the broker may hide the unhandled messages of a read, because an instance that has ended had
// received them. It is zero if any of them could be handled now.
func (rc *recorder) timeHidden(topic *check.Topic) time.Duration {
	ended := rc.endedAt.Load()
	if ended == nil || !rc.hidesAcknowledgements() {
		return 0
	}
	delivered := rc.backend.Deliveries()
	hidden := countStored(topic, func(p check.Placed) bool {
		m := delivered.Of(p)
		return isUnhandled(p) && m.Deliveries > 0 && m.Acknowledged.IsZero() && m.Delivered.Before(*ended)
	})
	if hidden == 0 || hidden < countStored(topic, isUnhandled) && !rc.spec.FIFO { // In a FIFO topic, the others wait for those.
		return 0
	}
	return max(0, rc.scaled(waits.Hidden)-poll.Since(*ended))
}

// evictDead removes the members that a program's process has left in the group. Any goroutine may call it.
func (rc *recorder) evictDead() {
	rc.noteEnd()
	rc.backend.EvictDead()
}
