package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokerfault/brokerfault/testenv"
	"github.com/brokerfault/brokerfault/testenv/internal/claims"
)

var coordinatorPaused = claim{
	Claim: claims.Claim{
		Name: "coordinator-paused",
		Text: "after the coordinator of a consumer group has hung for 15 s, the same member reads and commits on within 45 s, and skips nothing",
	},
	needs: consumer,
	spec:  threeBrokers,
	test: func(s *scene) {
		coordinator := s.coordinatorOfGroups()
		orders := s.topic("orders", s.next(coordinator))
		s.judges(orders, true)
		st := s.sends(s.producer(s.at("producer", 1)), orders)
		m := s.joins(st, s.at("consumer", 1))
		paused := s.env.Inject(s.kafka.Node(coordinator).Pause())
		paused.Last(15 * time.Second)
		paused.Heal()
		s.readsOn(m, "the same member reads on", 45*time.Second)
		s.env.Named("consumer/commits").Recovers("its group commits", m.received.Load().Budget(s.env, 45*time.Second), s.committed(m.group, orders))
		s.storesAll(st)
		s.handlesAll(m)
	},
}

var coordinatorHangs = claim{
	Claim: claims.Claim{
		Name: "coordinator-hangs",
		Text: "while the coordinator of a consumer group hangs and another broker has taken over, the same member reads and commits on within 30 s, and skips nothing",
	},
	needs: consumer,
	spec:  threeBrokers,
	test: func(s *scene) {
		coordinator := s.coordinatorOfGroups()
		orders := s.topic("orders", s.next(coordinator))
		st := s.sends(s.producer(s.at("producer", 1)), orders)
		// A client that only ever asks its first address asks the broker that hangs.
		m := s.joins(st, s.at("consumer", coordinator))
		s.env.Inject(s.kafka.Node(coordinator).Pause().Lasting())
		s.hanging = coordinator
		s.judges(orders, true)
		s.env.Named("consumer/commits").Recovers("its group commits through the broker that takes over", 30*time.Second, s.committed(m.group, orders))
		s.readsOn(m, "the same member reads on", 30*time.Second)
		s.storesAll(st)
		s.handlesAll(m)
	},
}

var handlerHangs = claim{
	Claim: claims.Claim{
		Name:       "handler-hangs",
		Concurrent: true,
		Text:       "a record is committed after it was handled, not before: it would be lost if the service ended meanwhile",
	},
	needs: consumer,
	spec:  threeBrokers,
	test: func(s *scene) {
		orders := s.topic("orders", s.next(s.coordinatorOfGroups()))
		s.judges(orders, true)
		st := s.sends(s.producer(s.at("producer", 1)), orders)
		m := s.joins(st, s.at("consumer", 1))
		h := &hang{at: make(chan string, 1), release: make(chan struct{})}
		hung := int64(-1) // the offset of the record that is handled
		hangs := s.env.Inject(testenv.Fault{
			Name:  "the service hangs while it handles a record",
			Apply: func(context.Context) error { m.hang.Store(h); return nil },
			Bites: func(ctx context.Context) error {
				select {
				case value := <-h.at:
					values, err := s.stored(ctx, orders)
					if hung = int64(slices.Index(values, value)); err == nil && hung < 0 {
						err = fmt.Errorf("%q is not stored", value)
					}
					return testenv.NoRetry(func(context.Context) error { return err })(ctx)
				default:
					return errors.New("no record is being handled")
				}
			},
			Heal: func(context.Context) error {
				if m.hang.CompareAndSwap(h, nil) {
					close(h.release)
				}
				return nil
			},
		}.Lasting())
		// Clients commit every five seconds by default.
		s.env.Named("consumer/withholds-commit").Holds("neither this record nor a later one is committed", 7*time.Second, s.withOther(func(ctx context.Context, c *kgo.Client) error {
			at, err := committedOffset(ctx, c, m.group, orders)
			if err == nil && at > hung {
				err = fmt.Errorf("the group has committed up to offset %d, and offset %d is being handled", at, hung)
			}
			return err
		}))
		hangs.Heal()
		s.readsOn(m, "the same member reads on", 45*time.Second)
		s.storesAll(st)
		s.handlesAll(m)
	},
}
