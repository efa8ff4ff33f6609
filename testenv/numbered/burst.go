package numbered

import (
	"context"
	"sync"

	"github.com/brokerfault/brokerfault/testenv/internal/check/history"
	"github.com/brokerfault/brokerfault/testenv/internal/client/service"
)

const (
	// A burst is about two seconds of the consumer's work, so that a correct service can finish it when it stops. Each
	// partition that it uses gets between minBurst and maxBurst messages.
	minBurst, maxBurst = 3, 20
	// slowBacklog is a backlog, in units of the consumer's speed, that leaves no time for a burst.
	slowBacklog = 4
)

// burst has the messages that a service gets before it is stopped. It is safe for concurrent use.
type burst struct {
	mu sync.Mutex
	// The messages from next to before precede the burst, which ends with last. next advances as they are handled.
	next, before, last history.ID
	// isBacklog says that the consumer's backlog serves as the burst.
	isBacklog bool
}

// Prime implements [service.Topic]. A backlog that is large enough serves as the burst, so that the fault does not outwait it.
func (d *deployments) Prime(ctx context.Context, everywhere bool) error {
	t := d.topic
	speed, backlog := t.pace.load()
	b := &d.burst
	b.mu.Lock()
	defer b.mu.Unlock()
	b.isBacklog = backlog > 2*maxBurst*t.backend.partitions || backlog > max(slowBacklog*speed, minBurst*slowBacklog)
	if b.isBacklog {
		b.next = 1
		b.before = 0
		b.last = history.ID(t.history.Len())
		return nil
	}
	b.next = history.ID(t.history.Len() + 1)
	err := t.supply.appendBurst(ctx, 1, 1, everywhere)
	b.last = history.ID(t.history.Len())
	b.before = b.last
	return err
}

// Burst implements [service.Topic].
func (d *deployments) Burst(ctx context.Context, everywhere bool) error {
	t := d.topic
	b := &d.burst
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.isBacklog {
		b.isBacklog = false // A further burst follows only once the backlog is handled.
		return nil
	}
	each, partitions := t.pace.burstSize()
	b.before = history.ID(t.history.Len())
	err := t.supply.appendBurst(ctx, each, partitions, everywhere)
	b.last = history.ID(t.history.Len())
	return err
}

// Progress implements [service.Topic].
func (d *deployments) Progress(ctx context.Context) (service.Progress, error) {
	t := d.topic
	if err := t.results.catchUp(ctx); err != nil {
		return service.Progress{}, err
	}
	b := &d.burst
	b.mu.Lock()
	defer b.mu.Unlock()
	return t.history.Query(func(s *history.State) service.Progress {
		for b.next <= b.last && !isWaiting(s, b.next) {
			b.next++
		}
		p := service.Progress{Handled: t.results.handlings.Load(), IsInBurst: b.next > b.before, IsDrained: b.next > b.last}
		p.IsCurrent = t.results.isDeclared()
		for id := b.before + 1; id <= b.last && !p.HasBegunBurst; id++ {
			p.HasBegunBurst = len(s.Record(id).Deliveries) > 0
		}
		return p
	}), nil
}

// isWaiting reports whether a message is stored, and the consumer still has to handle it.
func isWaiting(s *history.State, id history.ID) bool {
	outcome, _ := s.Outcome(id)
	return outcome == history.Acknowledged && s.Record(id).NeedsHandling()
}
