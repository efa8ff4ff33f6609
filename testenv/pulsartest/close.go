package pulsartest

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brokerfault/brokerfault/testenv/internal/claims"
	"github.com/brokerfault/brokerfault/testenv/internal/traffic"
)

var closedWhileReconnecting = claim{
	Claim: claims.Claim{
		Name:       "closed-while-reconnecting",
		Concurrent: true,
		Text:       "a producer that is closed while it reconnects leaves nothing behind on the broker, at whatever point of the reconnect",
		Issue:      "https://github.com/milvus-io/milvus/issues/53492",
	},
	test: func(s *scene) {
		const (
			producers = 12
			apart     = 200 * time.Millisecond
			latency   = 250 * time.Millisecond // a reconnect takes several round trips
		)
		topics := make([]string, producers)
		stops := make([]func(), producers)
		for i := range topics {
			topics[i] = s.topic(fmt.Sprintf("orders-%d", i+1))
			send, stop := s.ownProducer(topics[i])
			stops[i] = stop
			s.env.Within(fmt.Sprintf("producer %d sends before the fault", i+1), 10*time.Second,
				traffic.Reaches(s.broker, func(ctx context.Context) error { return send(ctx, "1") }))
		}
		none := func(ctx context.Context) error {
			for _, topic := range topics {
				stats, err := s.broker.TopicStats(ctx, topic)
				if err != nil {
					return err
				}
				if len(stats.Publishers) > 0 {
					return fmt.Errorf("%s still has a producer", topic)
				}
			}
			return nil
		}
		s.env.WitnessAfterClose("the broker has no producer once the client's connections are closed", none)

		slow := s.env.Inject(s.broker.Latency(latency))
		s.env.Inject(s.broker.ResetConnections())
		var closed atomic.Int32
		for i, stop := range stops {
			s.env.Go(func(ctx context.Context) {
				select {
				case <-time.After(time.Duration(i) * apart):
				case <-ctx.Done():
				}
				stop()
				closed.Add(1)
			})
		}
		s.env.Named("producer/closes").Within("each close returns", 60*time.Second, func(context.Context) error {
			if n := closed.Load(); n < producers {
				return fmt.Errorf("%d of %d have returned", n, producers)
			}
			return nil
		})
		slow.Heal()
		s.env.Named("broker/no-producer", "producer").Recovers("the broker has no producer", 10*time.Second, none)
		s.env.Named("broker/no-producer-later", "producer").Holds("none comes back", 2*time.Second, none)
	},
}

// ownProducer makes a producer of the client under test, which may be stopped before the test
// ends. A client without producers ends the test.
func (s *scene) ownProducer(topic string) (send Send, stop func()) {
	s.t.Helper()
	if s.client.Produce == nil {
		s.env.Unsupported("the client has no producer")
	}
	send, stop, err := s.client.Produce(s.at(), topic)
	traffic.Made(s.env, "a producer", err)
	stop = sync.OnceFunc(stop)
	s.env.CloseAtEnd("the producer", stop)
	return send, stop
}
