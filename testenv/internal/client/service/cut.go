package service

import (
	"cmp"
	"context"
	"sync/atomic"

	"github.com/brokerfault/brokerfault/testenv/internal/broker/lease"
	"github.com/brokerfault/brokerfault/testenv/internal/fault"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/aim"
	"github.com/brokerfault/brokerfault/testenv/internal/fault/network/stores"
)

// Cut returns the fault of a link that is cut as the service writes a message of one of the topics. It takes effect once a
// request or a dial has failed, because a client replaces an idle connection without an error.
func Cut(d *lease.Dependency, topics func() []Topic, handled func() int64) fault.Steps {
	cut := d.Cut(handled)
	var first atomic.Pointer[aim.Shot]
	var refused atomic.Int64
	hasHit := func() bool { return first.Load() != nil && first.Load().HasHit() }
	return fault.Steps{
		Apply: func(ctx context.Context) error {
			first.Store(interrupt(ctx, &d.Point, topics()))
			refused.Store(d.Link.Counts().Refused)
			return cut.Apply(ctx)
		},
		Proof: func(context.Context) error {
			if hasHit() || d.Link.Counts().Refused > refused.Load() {
				return nil
			}
			return d.NotHit()
		},
		Heal: func(ctx context.Context) error {
			if shot := first.Load(); shot != nil {
				// The later requests of its message show that the store may have it, so the shot keeps recording them.
				shot.Stop()
				if shot.IsBlind() {
					shot.End()
				}
			}
			return cut.Heal(ctx)
		},
		Effect: func() string { return cmp.Or(cut.Effect(), fault.EffectIf(hasHit(), "lost a request to "+d.Name)) },
	}
}

// interrupt loses the write of a new message, or else the next request of any kind. It returns soon if there is none.
func interrupt(ctx context.Context, store *aim.Point, topics []Topic) *aim.Shot {
	for _, t := range topics {
		steps, _ := t.StepsAt(ctx, store) // The checks report a consumer that does not work.
		if len(steps) == 0 {
			continue
		}
		shot, _ := t.Strike(ctx, aim.Interrupt(steps))
		if shot.HasHit() {
			return shot
		}
		shot.End()
	}
	shot := store.Fire(aim.Aim{Action: stores.LoseRequest})
	holdsWithin(ctx, timingOf(ctx).Traffic, shot.HasHit)
	return shot
}
